/* A user's name in any script. People know it as the display name; the JSON member `display_name`
 * is the account's name with capitals. A shown name is not unique, so whoever shows it also shows
 * the account's name where that matters. Loop thread. */
#ifndef NODES_SITE_SHOWN_NAME_H
#define NODES_SITE_SHOWN_NAME_H

#include <jansson.h>

#include "base/error.h"
#include "views/accounts/accounts.h"

#define SHOWN_NAME_RULES          VIEW_RULES_10
#define SHOWN_NAME_CHARACTERS_MAX 32
#define SHOWN_NAME_BYTES_MAX      (4 * SHOWN_NAME_CHARACTERS_MAX)
#define SHOWN_NAME_LABEL_SIZE     (SHOWN_NAME_BYTES_MAX + NAME_LEN_MAX + sizeof(" (@)"))

struct shown_name {
    char text[SHOWN_NAME_BYTES_MAX + 1];
    uint32_t version; /* differs after each change */
};

/* Takes valid UTF-8 as people type it, and gives it in NFC with single blanks; "" for only blanks.
 * WEIR_EINVAL, with the reason; WEIR_ENOMEM. Pure. */
int shown_name_parse(const char *given, char ret_text[SHOWN_NAME_BYTES_MAX + 1], struct error *err);
/* For plain text: "Noor Ali (@noor)", or "noor" if `shown` is "". Pure. */
void shown_name_label(const char *shown, const char *account,
                      char ret_label[SHOWN_NAME_LABEL_SIZE]);

/* WEIR_ENOTFOUND: the user has none. Else errors of the views. */
int shown_name_get(struct views *views, const struct account_user *user,
                   struct shown_name *ret_name);
/* What others see. False: there is none, or the user is suspended or deleted. */
bool shown_name_of(struct views *views, const char *user, struct shown_name *ret_name);
/* The label of that and the user's name. */
void shown_name_label_of(struct views *views, const char *user,
                         char ret_label[SHOWN_NAME_LABEL_SIZE]);
/* Adds the shown name as `member`, if there is one. Takes `object`, and returns it or NULL. */
json_t *shown_name_add(struct views *views, const char *user, json_t *object, const char *member);
/* For listeners of VIEW_PRIVATE. True: the record changes the name of this user. */
bool shown_name_changes(const struct view_event *event, char ret_user[NAME_LEN_MAX + 1]);

#endif
