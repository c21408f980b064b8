#include "clients/cli/admin.h"
#include "base/text/strbuf.h"
#include "clients/cli/json.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define OPTIONS_MAX 12
#define KEY_OF(bit) (0x2000 + (int)(bit))

static const struct {
    unsigned bit;
    const char *name, *arg, *doc;
} options[] = {
    {ADMIN_DISPLAY_NAME, "display-name", "NAME", "Capitalization of the name (same letters)"},
    {ADMIN_OWNER, "owner", "USER", "Owner of the channel"},
    {ADMIN_TITLE, "title", "TEXT", "Title of the channel"},
    {ADMIN_TIER, "tier", "1..3", "Tier of the subscription"},
    {ADMIN_KEY, "key", "KEY", "Idempotency key: the same key books once"},
    {ADMIN_MONTHS, "months", "1..12", "Months of 30 days (default 1)"},
    {ADMIN_BY, "by", "USER", "User who gives the subscription as a gift"},
    {ADMIN_CHANNEL, "channel", "CHANNEL", "Only of this channel"},
    {ADMIN_DAYS, "days", "N", "Days until it expires (default: never; invitations: 7)"},
    {ADMIN_USER, "user", "USER", "Only of this user"},
    {ADMIN_REASON, "reason", "TEXT", "Why; it is recorded with the action"},
    {ADMIN_NOW, "now", NULL, "Erase at once, without the trash. Nobody can undo this"},
    {ADMIN_PUBLIC, "public", "URL", "Address at which viewers and other relays reach it"},
    {ADMIN_REGION, "region", "NAME", "Relays of one region fetch from each other"},
    {ADMIN_UPSTREAM_REGION, "upstream-region", "NAME",
     "Region from which its region fetches (default: the nodes)"},
    {ADMIN_TRUSTED, "trusted", NULL, "Let it carry protected channels"},
    {ADMIN_END_TOKENS, "end-tokens", NULL, "Also end the tokens of the user's programs"},
};
#define N_OPTIONS (sizeof(options) / sizeof(options[0]))

static const char **text_of(struct admin_args *a, unsigned bit)
{
    switch (bit) {
    case ADMIN_DISPLAY_NAME:
        return &a->display_name;
    case ADMIN_OWNER:
        return &a->owner;
    case ADMIN_TITLE:
        return &a->title;
    case ADMIN_KEY:
        return &a->key;
    case ADMIN_CHANNEL:
        return &a->channel;
    case ADMIN_USER:
        return &a->user;
    case ADMIN_REASON:
        return &a->reason;
    case ADMIN_BY:
        return &a->by;
    case ADMIN_PUBLIC:
        return &a->public_url;
    case ADMIN_REGION:
        return &a->region;
    case ADMIN_UPSTREAM_REGION:
        return &a->upstream_region;
    default:
        return NULL;
    }
}

static uint32_t number_of(struct argp_state *state, const char *name, const char *arg, uint64_t max)
{
    uint64_t v = 0;
    if (!cli_parse_u64(arg, 1, max, &v)) {
        argp_error(state, "--%s: '%s' is not a number from 1 to %llu", name, arg,
                   (unsigned long long)max);
    }
    return (uint32_t)v;
}

static void option_set(struct admin_args *a, struct argp_state *state, unsigned bit,
                       const char *arg)
{
    assert(a != NULL);
    const char **text = text_of(a, bit);
    if (text != NULL) {
        *text = arg;
    } else if (bit == ADMIN_NOW) {
        a->now = true;
    } else if (bit == ADMIN_TRUSTED) {
        a->is_trusted = true;
    } else if (bit == ADMIN_END_TOKENS) {
        a->ends_tokens = true;
    } else if (bit == ADMIN_TIER) {
        a->tier = number_of(state, "tier", arg, 3);
    } else if (bit == ADMIN_DAYS) {
        a->days = number_of(state, "days", arg, 36500);
    } else {
        a->months = number_of(state, "months", arg, 12);
    }
}

static bool option_given(struct admin_args *a, unsigned bit)
{
    const char **text = text_of(a, bit);
    return text != NULL        ? *text != NULL
           : bit == ADMIN_TIER ? a->tier != 0
           : bit == ADMIN_DAYS ? a->days != 0
                               : a->months != 0;
}

static void check(struct admin_args *a, struct argp_state *state)
{
    if (a->n_words < a->n_words_wanted) {
        argp_error(state, "too few arguments");
    }
    for (size_t i = 0; i < N_OPTIONS; i++) {
        if ((a->required & options[i].bit) != 0 && !option_given(a, options[i].bit)) {
            argp_error(state, "--%s is missing", options[i].name);
        }
    }
}

static error_t parse(int key, char *arg, struct argp_state *state)
{
    struct admin_args *a = state->input;
    switch (key) {
    case ARGP_KEY_INIT:
        state->child_inputs[0] = &a->cluster;
        return 0;
    case ARGP_KEY_ARG:
        if (a->n_words == a->n_words_wanted + a->n_words_optional) {
            bool may_be_password = strstr(state->name, "password") != NULL;
            argp_error(state, "unexpected argument '%s'", may_be_password ? "..." : arg);
            return EINVAL;
        }
        a->words[a->n_words++] = arg;
        return 0;
    case ARGP_KEY_END:
        check(a, state);
        return 0;
    default:
        break;
    }
    for (size_t i = 0; i < N_OPTIONS; i++) {
        if (key == KEY_OF(options[i].bit)) {
            option_set(a, state, options[i].bit, arg);
            return 0;
        }
    }
    return ARGP_ERR_UNKNOWN;
}

enum cli_exit admin_parse(struct admin_args *args, const char *words_doc, const char *doc, int argc,
                          char **argv)
{
    struct argp_option list[OPTIONS_MAX] = {{0}};
    char text[1024];
    size_t n = 0;
    (void)snprintf(text, sizeof(text), "%s\v" CLI_EXIT_HELP, doc);
    for (size_t i = 0; i < N_OPTIONS; i++) {
        if ((args->options & options[i].bit) != 0) {
            list[n++] = (struct argp_option){.name = options[i].name,
                                             .key = KEY_OF(options[i].bit),
                                             .arg = options[i].arg,
                                             .doc = options[i].doc};
        }
    }
    const struct argp argp = {.options = n > 0 ? list : NULL,
                              .parser = parse,
                              .args_doc = words_doc,
                              .doc = text,
                              .children = cli_cluster_children};
    if (argp_parse(&argp, argc, argv, 0, NULL, args) != 0) {
        return CLI_USAGE;
    }
    return cli_cluster_resolve(&args->cluster);
}

enum cli_exit admin_ask(const struct admin_args *args, const char *method, const char *path,
                        json_t *body, bool repeatable, json_t **ret_answer)
{
    const struct web_ask ask = {
        .method = method, .path = path, .body = body, .repeatable = repeatable, .node = -1};
    json_t *answer = NULL;
    enum cli_exit rv = web_ask(&args->cluster, &ask, &answer);
    json_decref(body);
    *ret_answer = NULL;
    if (rv != CLI_OK) {
        return rv;
    }
    if (args->cluster.json) {
        return cli_print_json(answer);
    }
    *ret_answer = answer;
    return CLI_OK;
}

enum cli_exit admin_ask_secret(const struct admin_args *args, const char *path, json_t *body,
                               const char *member)
{
    return admin_ask_secret_with(args, path, body, member, NULL);
}

enum cli_exit admin_ask_secret_with(const struct admin_args *args, const char *path, json_t *body,
                                    const char *member, void (*explain)(const json_t *answer))
{
    const struct web_ask ask = {.method = "POST", .path = path, .body = body, .node = -1};
    json_t *answer = NULL;
    enum cli_exit rv = cli_output_ready() ? web_ask(&args->cluster, &ask, &answer)
                                          : cli_fail(CLI_FAILED, "nothing was changed");
    json_decref(body);
    if (rv != CLI_OK) {
        return rv;
    }
    const char *secret = admin_text(answer, member);
    if (args->cluster.json) {
        (void)cli_print_json(json_incref(answer));
    } else {
        printf("%s\n", secret);
    }
    if (!cli_output_flush()) {
        rv =
            cli_fail(CLI_FAILED,
                     "can't write to standard output; this is the %s, which is shown only once: %s",
                     member, secret);
    }
    if (explain != NULL && !args->cluster.json) {
        explain(answer);
    }
    json_decref(answer);
    return rv;
}

const char *admin_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text == NULL ? "" : text;
}

json_int_t admin_number(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

void admin_day(json_int_t ms, char out[16])
{
    struct tm tm = {0};
    time_t seconds = (time_t)(ms / 1000);
    if (gmtime_r(&seconds, &tm) == NULL || strftime(out, 16, "%Y-%m-%d", &tm) == 0) {
        out[0] = '\0';
    }
}

bool admin_user_path(char path[256], const char *name, const char *rest)
{
    (void)snprintf(path, 256, "/api/admin/users/");
    if (!web_put_value(path, 200, name)) {
        return false;
    }
    size_t n = strlen(path);
    return str_copy(path + n, 256 - n, rest);
}

void admin_minute(json_int_t ms, char out[32])
{
    time_t s = (time_t)(ms / 1000);
    struct tm tm;
    if (gmtime_r(&s, &tm) == NULL || strftime(out, 32, "%Y-%m-%d %H:%M UTC", &tm) == 0) {
        out[0] = '\0';
    }
}
