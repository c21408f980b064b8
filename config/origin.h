/* The host and the port of an origin, such as https://live.example.org:8443. */
#ifndef CONFIG_ORIGIN_H
#define CONFIG_ORIGIN_H

#include "base/error.h"

/* `origin` is in lower case, and has a scheme and no path. WEIR_ECONFIG names the wrong part. */
int config_origin_check(const char *origin, struct error *err);

#endif
