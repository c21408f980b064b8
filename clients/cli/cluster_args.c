/* Locates the cluster: from a node's configuration, or from lists on the command line. */
#include <errno.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "clients/cli/cli.h"
#include "clients/cli/login.h"

#define TIMEOUT_MS_DEFAULT 10000
#define TLS_REFUSAL        "--tls: expected three files, CA,CERT,KEY, not '%s'"

static void take_tls(struct cli_parser *p, char *list)
{
    struct cli_cluster *c = p->args;
    const char *text = list;
    char *const files[] = {c->tls_ca, c->tls_cert, c->tls_key};
    unsigned n_files = strchr(text, ',') != NULL ? 3 : 1;
    for (unsigned i = 0; i < n_files; i++) {
        size_t n = strcspn(text, ",");
        if (n == 0 || !str_copy_n(files[i], CONFIG_PATH_MAX, text, n) ||
            (text[n] == ',') != (i + 1 < n_files)) {
            cli_refuse(p, TLS_REFUSAL, list);
        }
        text += n + 1;
    }
}

static void check_tls(struct cli_parser *p)
{
    const struct cli_cluster *c = p->args;
    if (c->tls_ca[0] != '\0' && c->tls_cert[0] == '\0' && c->login == NULL) {
        cli_refuse(p, TLS_REFUSAL, c->tls_ca);
    }
}

#define CLI_ARGS struct cli_cluster
const struct cli_option cli_cluster_options[] = {
    {.help = "The cluster:"},
    {"--config", "FILE",
     "Configuration of any of its nodes (default: $WEIR_CONFIG, then " CONFIG_PATH_DEFAULT ")",
     CLI_TEXT(config_path)},
    {"--brokers", "HOST:PORT,...", "Instead of --config: broker addresses", CLI_TEXT(brokers_text)},
    {"--http", "HOST:PORT,...",
     "Instead of --config: HTTP addresses; with --tls those of internal=", CLI_TEXT(http_text)},
    {"--secret-file", "FILE", "Instead of --config: holds cluster.secret", CLI_TEXT(secret_path)},
    {"--tls", "CA,CERT,KEY", "Instead of --config: PEM files, when the nodes use TLS",
     .take = take_tls},
    {"--timeout", "MS", "Timeout for a response, in milliseconds (default: 10000)",
     CLI_NUMBER(timeout_ms, 1, 3600000)},
    {"--json", NULL, "Print JSON", CLI_FLAG(json)},
    {.check = check_tls},
    {0},
};

static enum cli_exit parse_list(const char *what, const char *text, struct config_address *out,
                                unsigned *ret_n)
{
    unsigned n = 0;
    for (const char *at = text; *at != '\0';) {
        char one[160];
        size_t len = strcspn(at, ",");
        struct error err = {0};
        if (!str_copy_n(one, sizeof(one), at, len)) {
            return cli_fail(CLI_USAGE, "%s: an address is too long", what);
        }
        if (n == CONFIG_NODES_MAX) {
            return cli_fail(CLI_USAGE, "%s: more than %d addresses", what, CONFIG_NODES_MAX);
        }
        if (config_address_parse(one, &out[n], &err) != 0) {
            return cli_fail(CLI_USAGE, "%s: %s", what, err.text);
        }
        n++;
        at += len + (at[len] == ',' ? 1 : 0);
    }
    *ret_n = n;
    return CLI_OK;
}

static enum cli_exit read_secret(const char *path, char *ret_secret, size_t size)
{
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return cli_fail(CLI_USAGE, "--secret-file %s: %m", path);
    }
    size_t n = fread(ret_secret, 1, size - 1, f);
    bool whole = feof(f) != 0 && ferror(f) == 0;
    (void)fclose(f);
    if (!whole) {
        return cli_fail(CLI_USAGE, "--secret-file %s: unreadable or longer than %zu bytes", path,
                        size - 1);
    }
    ret_secret[n] = '\0';
    ret_secret[strcspn(ret_secret, "\r\n")] = '\0';
    if (ret_secret[0] == '\0') {
        return cli_fail(CLI_USAGE, "--secret-file %s: its first line is empty", path);
    }
    return CLI_OK;
}

enum cli_exit cli_config_failed(const char *given, const char *path, const struct error *err)
{
    bool guessed = given == NULL && strcmp(path, CONFIG_PATH_DEFAULT) == 0;
    if (guessed && err->code == -ENOENT) {
        return cli_fail(CLI_USAGE,
                        "no cluster given, and there is no " CONFIG_PATH_DEFAULT
                        ": use --config FILE, set WEIR_CONFIG, or use --brokers and --http with "
                        "--secret-file");
    }
    return cli_fail(CLI_USAGE, "%s%s", err->text,
                    err->code == -EACCES ? "; run this as root or as the user weir" : "");
}

static enum cli_exit from_config(struct cli_cluster *c, const char *path)
{
    struct error err = {0};
    struct config config;
    if (config_load(path, &config, &err) != 0) {
        return cli_config_failed(c->config_path, path, &err);
    }
    cli_program()->locate_cluster(c, &config);
    return CLI_OK;
}

enum cli_exit cli_cluster_resolve(struct cli_cluster *c)
{
    enum cli_exit rv = CLI_OK;
    bool lists = c->brokers_text != NULL || c->http_text != NULL;
    const char *path = c->config_path;
    if (c->timeout_ms == 0) {
        c->timeout_ms = TIMEOUT_MS_DEFAULT;
    }
    if (path == NULL && !lists) {
        path = config_path(NULL);
    }
    if (path != NULL) {
        rv = from_config(c, path);
    } else if (c->secret_path == NULL && c->login == NULL) {
        rv = cli_fail(CLI_USAGE, "--brokers and --http need --secret-file");
    }
    if (rv == CLI_OK && c->brokers_text != NULL) {
        rv = parse_list("--brokers", c->brokers_text, c->brokers, &c->n_brokers);
    }
    if (rv == CLI_OK && c->http_text != NULL) {
        rv = parse_list("--http", c->http_text, c->http, &c->n_http);
        memcpy(c->internal, c->http, sizeof(c->internal));
    }
    if (rv == CLI_OK && c->secret_path != NULL) {
        rv = read_secret(c->secret_path, c->secret, sizeof(c->secret));
    }
    return rv == CLI_OK && c->login != NULL ? cli_login_resolve(c) : rv;
}
