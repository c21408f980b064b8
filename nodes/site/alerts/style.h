/* What a channel's alerts look and sound like. Each kind has two settings
 * (nodes/site/channel_settings.h): `alert_KIND_text`, and its style `alert_KIND`, such as
 * "seconds=8 color=#ffffff sound=chime volume=60". Pure. */
#ifndef NODES_SITE_ALERTS_STYLE_H
#define NODES_SITE_ALERTS_STYLE_H

#include <jansson.h>

#include "base/error.h"

#define ALERT_KINDS     5
#define ALERT_STYLE_MAX 200
#define ALERT_TEXT_MAX  200 /* characters */

extern const char *const alert_kinds[ALERT_KINDS];

/* Gives the caller an object with a member for each word. WEIR_EINVAL with the reason,
 * WEIR_ENOMEM. */
int alert_style_parse(const char *text, json_t **ret_style, struct error *err);
/* `placeholders` are the permitted ones, such as "{name} {viewers}". WEIR_EINVAL with the
 * reason. */
int alert_text_check(const char *text, const char *placeholders, struct error *err);

#endif
