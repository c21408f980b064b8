#include "nodes/relay/command.h"

#include <argp.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "base/system/systemd.h"
#include "config/relay.h"
#include "nodes/relay/cores/certificate.h"
#include "nodes/relay/cores/child.h"
#include "nodes/relay/cores/parent.h"
#include "nodes/relay/cores/shared.h"
#include "nodes/relay/process.h"

#define EXIT_USAGE 2

enum { KEY_TOKEN_FILE = 0x1000, KEY_ACME, KEY_ACME_URL, KEY_ROW, KEY_OPTION };

/* Flags that set an option of the configuration. */
static const struct {
    const char *flag, *argument, *option, *help;
} option_flags[] = {
    {"--cluster", "URL", "relay.cluster", "Address of the site, or of several nodes with commas"},
    {"--ca", "FILE", "relay.ca", "Authorities of those addresses and of other relays (PEM)"},
    {"--http", "ADDRESS", "listen.http", "Address to listen on for HTTP (default: :80)"},
    {"--https", "ADDRESS", "listen.https", "Address to listen on for HTTPS, such as :443"},
    {"--irc", "ADDRESS", "listen.irc", "Address to listen on for IRC"},
    {"--ircs", "ADDRESS", "listen.ircs", "Address to listen on for IRC with TLS"},
    {"--processes", "N", "relay.processes", "Serving processes (default: one per core)"},
    {"--cert", "FILE", "https.cert", "Certificate for viewers, with its chain (PEM)"},
    {"--key", "FILE", "https.key", "Its private key (PEM)"},
    {"--data", "DIR", "node.data",
     "Folder for certificates (default: " CONFIG_RELAY_DATA_DEFAULT ")"},
};
#define N_OPTION_FLAGS (sizeof(option_flags) / sizeof(option_flags[0]))

static const struct argp_option own_options[] = {
    {"config", 'c', "FILE", 0,
     "Configuration of this relay (default: $WEIR_CONFIG, then " CONFIG_RELAY_PATH_DEFAULT ")", 0},
    {"token-file", KEY_TOKEN_FILE, "FILE", 0, "File with the token from `weir relays add`", 0},
    {"acme", KEY_ACME, "NAME", 0, "Get and renew a certificate for this host name, and serve HTTPS",
     0},
    {"acme-url", KEY_ACME_URL, "URL", 0,
     "Directory of the certificate authority (default: Let's Encrypt)", 0},
    {SHARED_OPTION, KEY_ROW, "ROW", OPTION_HIDDEN, NULL, 0},
};
#define N_OWN_OPTIONS (sizeof(own_options) / sizeof(own_options[0]))

struct arguments {
    const char *config_path, *token_path;
    const char *acme_name, *acme_url;
    const char *row; /* NULL: not a serving process of a parent */
    struct config_flag flags[N_OPTION_FLAGS];
};

static error_t parse(int key, char *arg, struct argp_state *state)
{
    struct arguments *a = state->input;
    if (key >= KEY_OPTION && key < KEY_OPTION + (int)N_OPTION_FLAGS) {
        unsigned i = (unsigned)(key - KEY_OPTION);
        a->flags[i] = (struct config_flag){option_flags[i].flag, option_flags[i].option, arg};
        return 0;
    }
    switch (key) {
    case 'c':
        a->config_path = arg;
        return 0;
    case KEY_ACME:
        a->acme_name = arg;
        return 0;
    case KEY_ACME_URL:
        a->acme_url = arg;
        return 0;
    case KEY_ROW:
        a->row = arg;
        return 0;
    case KEY_TOKEN_FILE:
        a->token_path = arg;
        return 0;
    case ARGP_KEY_ARG:
        argp_error(state, "unexpected argument '%s'; `weir relays` manages the relays of a site",
                   arg);
        return EINVAL;
    default:
        return ARGP_ERR_UNKNOWN;
    }
}

static bool parse_arguments(int argc, char **argv, struct arguments *a)
{
    struct argp_option options[N_OWN_OPTIONS + N_OPTION_FLAGS + 1] = {0};
    for (unsigned i = 0; i < N_OWN_OPTIONS; i++) {
        options[i] = own_options[i];
    }
    for (unsigned i = 0; i < N_OPTION_FLAGS; i++) {
        options[N_OWN_OPTIONS + i] = (struct argp_option){.name = option_flags[i].flag + 2,
                                                          .key = KEY_OPTION + (int)i,
                                                          .arg = option_flags[i].argument,
                                                          .doc = option_flags[i].help};
    }
    const struct argp argp = {
        .options = options,
        .parser = parse,
        .doc = "Serve the viewers of a site until SIGINT or SIGTERM. SIGHUP reloads the "
               "certificate. SIGUSR2 replaces the serving processes.\v"
               "Exit status: 0 stopped by a signal, 1 failed, 2 wrong usage or configuration.",
    };
    argp_err_exit_status = EXIT_USAGE;
    return argp_parse(&argp, argc, argv, 0, NULL, a) == 0;
}

static int load(const struct arguments *a, struct config *config, struct error *err)
{
    char token[sizeof(config->relay_token)];
    struct config_flag flags[N_OPTION_FLAGS + 1] = {0};
    struct error why = {0};
    memcpy(flags, a->flags, sizeof(a->flags));
    if (a->token_path != NULL) {
        if (config_relay_read_token(a->token_path, token, sizeof(token), &why) != 0) {
            return error_set(err, WEIR_ECONFIG, "--token-file: %.200s", why.text);
        }
        flags[N_OPTION_FLAGS] = (struct config_flag){"--token-file", "relay.token", token};
    }
    return config_load_relay(config_relay_path(a->config_path), flags, N_OPTION_FLAGS + 1, config,
                             err);
}

static int configure(const struct arguments *a, struct config *config, struct error *err)
{
    int rc = a->row != NULL ? child_open(a->row, err) : 0;
    if (rc == 0 && !child_copy_config(config)) {
        rc = load(a, config, err);
    }
    rc = rc == 0 ? certificate_configure(config, a->acme_name, a->acme_url, err) : rc;
    return rc == 0 && child_is_open() ? child_fit_config(config, err) : rc;
}

int relay_main(int argc, char **argv)
{
    struct arguments a = {0};
    struct error err = {0};
    if (!parse_arguments(argc, argv, &a)) {
        return EXIT_USAGE;
    }
    struct config *config = calloc(1, sizeof(*config));
    if (config == NULL) {
        fputs("weir relay: out of memory\n", stderr);
        return EXIT_FAILURE;
    }
    if (configure(&a, config, &err) != 0) {
        fprintf(stderr, "%sweir relay: %s\n", systemd_priority(LOG_ERROR), err.text);
        free(config);
        return EXIT_USAGE;
    }
    log_never_wait();
    log_set_level((enum log_level)config->log_level);
    for (uint32_t i = 0; i < config->n_warnings; i++) {
        log_warn("configuration", "what=\"%s\"", config->warnings[i]);
    }
    bool is_parent = !child_is_open() && config->relay_processes != 0;
    int status = is_parent ? parent_run(config, argv + 1) : relay_process_run(config);
    free(config);
    return status;
}
