/* Whether the number of a node's WHIP port is for TCP too (whip.tcp). Pure; any thread. */
#ifndef CONFIG_WHIP_TCP_H
#define CONFIG_WHIP_TCP_H

#include "config/config.h"

/* With `auto`, Weir leaves alone a port that it or a web server may open later: the first to start
 * would win. Returns the reason as the rest of "the port ...", or NULL if the node tries it. */
const char *config_whip_tcp_obstacle(const struct config *config);
/* The same for the WHIP port of any node's line, whose own options are unknown. */
const char *config_whip_tcp_obstacle_of(const struct config *config,
                                        const struct config_node *node);

#endif
