#include "nodes/commands/backup/backup.h"

#include <inttypes.h>
#include <string.h>

#include "config/path.h"

const struct cli_command *const cli_backup_commands[] = {
    &backup_keygen_command, &backup_run_command, &backup_verify_command, &backup_list_command, NULL,
};

void backup_public_key_path(const char *given, const struct config *config, const char *config_file,
                            char ret_path[CONFIG_PATH_MAX])
{
    if (given != NULL || config->backup_public_key[0] != '\0') {
        (void)snprintf(ret_path, CONFIG_PATH_MAX, "%s",
                       given != NULL ? given : config->backup_public_key);
        return;
    }
    (void)config_path_beside(config_file, "backup.pub", ret_path, CONFIG_PATH_MAX);
}

int backup_source_open(const struct cli_cluster *c, const struct config *config,
                       struct env *sockets, struct source **ret_source, struct error *err)
{
    const struct source_options source = {.sockets = sockets,
                                          .config = config,
                                          .brokers = c->brokers,
                                          .n_brokers = c->n_brokers,
                                          .http = c->internal,
                                          .n_http = c->n_http,
                                          .secret = c->secret,
                                          .timeout_ms = c->timeout_ms};
    return source_open(&source, ret_source, err);
}

struct cli_text backup_time_text(int64_t ms)
{
    struct cli_text t = cli_utc_text(ms, "%Y-%m-%dT%H:%M:%S");
    size_t len = strlen(t.text);
    (void)snprintf(t.text + len, sizeof(t.text) - len, ".%03dZ", (int)(ms % 1000));
    return t;
}

struct cli_text backup_size_text(uint64_t bytes)
{
    static const char *const units[] = {"KiB", "MiB", "GiB", "TiB"};
    struct cli_text t;
    size_t unit = 0;
    uint64_t tenths = bytes * 10 / 1024;
    while (tenths >= 10240 && unit + 1 < sizeof(units) / sizeof(units[0])) {
        tenths /= 1024;
        unit++;
    }
    (void)snprintf(t.text, sizeof(t.text), "%" PRIu64 ".%u %s", tenths / 10,
                   (unsigned)(tenths % 10), units[unit]);
    return t;
}
