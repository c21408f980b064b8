/* Shared by the commands for users, channels and subscriptions: arguments and API requests. */
#ifndef CLIENTS_CLI_ADMIN_H
#define CLIENTS_CLI_ADMIN_H

#include "clients/cli/web.h"

enum admin_option {
    ADMIN_DISPLAY_NAME = 1,
    ADMIN_OWNER = 2,
    ADMIN_TITLE = 4,
    ADMIN_TIER = 8,
    ADMIN_KEY = 16,
    ADMIN_MONTHS = 32,
    ADMIN_CHANNEL = 64,
    ADMIN_USER = 128,
    ADMIN_BY = 256,
    ADMIN_DAYS = 512,
    ADMIN_REASON = 1024,
    ADMIN_NOW = 2048,
    ADMIN_PUBLIC = 4096,
    ADMIN_REGION = 8192,
    ADMIN_UPSTREAM_REGION = 16384,
    ADMIN_TRUSTED = 32768,
    ADMIN_END_TOKENS = 65536,
};

struct admin_args {
    struct cli_cluster cluster;
    const char *words[3];
    unsigned n_words;
    const char *display_name, *owner, *title, *key, *channel, *user, *by, *reason;
    const char *public_url, *region, *upstream_region;
    uint32_t tier, months, days;
    bool now, is_trusted, ends_tokens;
    /* Set by the command. */
    unsigned options, required; /* admin_option */
    unsigned n_words_wanted, n_words_optional;
};

/* Parses the arguments and resolves the cluster. `args` has options, required and n_words_wanted
 * set. Wrong usage ends the process, as argp does. */
enum cli_exit admin_parse(struct admin_args *args, const char *words_doc, const char *doc, int argc,
                          char **argv);
/* Sends the request; with --json prints the answer. *ret_answer NULL: nothing is left to print. */
enum cli_exit admin_ask(const struct admin_args *args, const char *method, const char *path,
                        json_t *body, bool repeatable, json_t **ret_answer);
/* POSTs `body` (ownership passes) and prints the answer's `member`, a secret that the cluster shows
 * only once; with --json the whole answer. Sends nothing when standard output is unusable. If the
 * output is lost anyway, the secret goes to stderr. */
enum cli_exit admin_ask_secret(const struct admin_args *args, const char *path, json_t *body,
                               const char *member);
/* The same; without --json, `explain` then gets the answer. */
enum cli_exit admin_ask_secret_with(const struct admin_args *args, const char *path, json_t *body,
                                    const char *member, void (*explain)(const json_t *answer));
/* A string member, "" when absent. */
const char *admin_text(const json_t *object, const char *name);
json_int_t admin_number(const json_t *object, const char *name);
/* Unix time in ms as a UTC day, "2026-01-31". */
void admin_day(json_int_t ms, char out[16]);

/* The same with its minute, "2026-01-31 18:05 UTC". */
void admin_minute(json_int_t ms, char out[32]);

/* "/api/admin/users/NAME" and `rest`. False: the name is too long. */
bool admin_user_path(char path[256], const char *name, const char *rest);

#endif
