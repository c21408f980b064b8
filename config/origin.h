/* Hosts and ports: of an address, and of an origin such as https://live.example.org:8443. */
#ifndef CONFIG_ORIGIN_H
#define CONFIG_ORIGIN_H

#include "base/error.h"
#include "config/config.h"

/* "https://host[:port]", with or without a slash at the end. Stored in lower case, as browsers
 * write an origin. */
bool config_origin_copy(const char *value, char out[CONFIG_URL_MAX]);

/* `origin` is in lower case, and has a scheme and no path. WEIR_ECONFIG names the wrong part. */
int config_origin_check(const char *origin, struct error *err);

/* "", 0.0.0.0 or :: stand for every address of the machine. */
bool config_host_is_any(const char *host);
bool config_address_equals(const struct config_address *a, const struct config_address *b);

#endif
