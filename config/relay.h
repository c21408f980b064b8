/* The options of `weir relay`. It has the table of options of a node, but needs no node.* and no
 * cluster.*. Any thread. */
#ifndef CONFIG_RELAY_H
#define CONFIG_RELAY_H

#include "config/config.h"

#define CONFIG_RELAY_URLS_MAX 16
/* Read when it exists, and neither --config nor WEIR_CONFIG names a file. */
#define CONFIG_RELAY_PATH_DEFAULT "/etc/weir/relay.conf"

/* The folder for certificates, without node.data. */
#define CONFIG_RELAY_DATA_DEFAULT "/var/lib/weir/relay"

#define CONFIG_PROCESSES_MAX  128
#define CONFIG_PROCESSES_AUTO UINT32_MAX
/* A value of relay.processes; "none" is 0. WEIR_ECONFIG. */
int config_processes_parse(const char *text, uint32_t *ret_n, struct error *err);
/* The number of serving processes on this machine; 0: the command's own process serves. */
unsigned config_processes(const struct config *config);

#define CONFIG_UPLINK_MBIT_MAX 10000000

/* An origin, as the address to connect to. */
struct config_url {
    struct config_address at;
    bool secure;
};
/* "https://host[:port]"; without a scheme it is https. WEIR_ECONFIG. */
int config_url_parse(const char *text, struct config_url *ret_url, struct error *err);
/* At least one, between spaces or commas. WEIR_ECONFIG. */
int config_urls_parse(const char *text, struct config_url ret_urls[CONFIG_RELAY_URLS_MAX],
                      unsigned *ret_n, struct error *err);

/* A value from the command line. It wins against the file and the environment. NULL: not given. */
struct config_flag {
    const char *flag, *option, *value;
};
/* The file to read: `given` (may be NULL), else WEIR_CONFIG, else the default. NULL: none. */
const char *config_relay_path(const char *given);
/* Reads the token from a file as people save it, also in quotes. Errors never contain a token. */
int config_relay_read_token(const char *path, char *ret_token, size_t size, struct error *err);
/* Like config_load. `path` may be NULL: no file. */
int config_load_relay(const char *path, const struct config_flag *flags, unsigned n_flags,
                      struct config *ret_config, struct error *err);

/* For config_load_relay: checks across options. */
int config_check_relay(struct config *config, struct error *err);

#endif
