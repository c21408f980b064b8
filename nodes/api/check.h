/* The options that the role `api` parses when it starts. */
#ifndef NODES_API_CHECK_H
#define NODES_API_CHECK_H

#include "config/config.h"

/* The errors of that start; adds warnings to `config`. Reads the files that the options name, and
 * keeps nothing. */
int api_check_options(struct config *config, struct error *err);

#endif
