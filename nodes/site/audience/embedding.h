/* The sites that may show a channel's player in a frame: the channel setting `embed_sites`. */
#ifndef NODES_SITE_AUDIENCE_EMBEDDING_H
#define NODES_SITE_AUDIENCE_EMBEDDING_H

#include "nodes/site/channel_settings.h"

#define EMBED_SITES_SETTING "embed_sites"
#define EMBED_SITES_MAX     1000 /* characters */

/* Takes host names and addresses between blanks, commas or semicolons. The result is a list of
 * sources for the directive `frame-ancestors`. */
int embed_sites_normalise(const struct node *node, struct setting_value *value, struct error *err);

#endif
