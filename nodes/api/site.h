/* The addresses of this site. */
#ifndef NODES_API_SITE_H
#define NODES_API_SITE_H

#include <jansson.h>

#include "nodes/common/role.h"

/* Of its pages, from the configuration: requests can lie about it. */
void site_url(const struct node *node, char ret_url[CONFIG_URL_MAX]);
/* For encoders, the encrypted one first. */
json_t *site_ingest_urls(const struct config_node *self);

#endif
