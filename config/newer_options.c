#include "config/newer_options.h"

#include <string.h>
#include <strings.h>

#define BLANKS " \t"

/* A test compares this list with the options of the releases. */
static const struct newer_option options[] = {
    {"accounts.watch_history", RELEASE_0_6},
    {"accounts.watch_history_days", RELEASE_0_6},
    {"cluster.finalize_after_ms", RELEASE_0_5},
    {"http.metrics_from", RELEASE_0_5},
    {"http.proxy_only", RELEASE_0_6},
    {"kafka.group_heartbeat_ms", RELEASE_0_5},
    {"kafka.group_members_max", RELEASE_0_5},
    {"kafka.group_session_ms", RELEASE_0_5},
    {"kafka.group_session_ms_max", RELEASE_0_5},
    {"kafka.offset_metadata_bytes_max", RELEASE_0_5},
    {"log.transaction_id_retain_ms", RELEASE_0_5},
    {"log.transaction_ids_max", RELEASE_0_5},
    {"log.transaction_ms_max", RELEASE_0_5},
    {"media.encode_budget", RELEASE_0_6},
    {"media.encode_recordings", RELEASE_0_5},
    {"media.encoder_device", RELEASE_0_5},
    {"media.live_reserve_mib", RELEASE_0_5},
    {"media.no_quorum_ms", RELEASE_0_5},
    {"media.qualities_idle_ms", RELEASE_0_6},
    {"media.unrecorded_mib", RELEASE_0_5},
    {"oidc.ask_consent", RELEASE_0_6},
    {"oidc.claims", RELEASE_0_6},
    {"oidc.confirm_ms", RELEASE_0_6},
    {"oidc.first_issuer", RELEASE_0_6},
    {"oidc.roles", RELEASE_0_6},
    {"oidc.scopes", RELEASE_0_6},
    {"oidc.unconfirmed_ms", RELEASE_0_6},
    {"s3.credentials", RELEASE_0_5},
    {"s3.scrub_ms", RELEASE_0_6},
    {"speech.ca", RELEASE_0_6},
    {"speech.fields", RELEASE_0_6},
    {"speech.key", RELEASE_0_6},
    {"speech.model", RELEASE_0_6},
    {"speech.requests_max", RELEASE_0_6},
    {"speech.send_protected", RELEASE_0_6},
    {"speech.timeout_ms", RELEASE_0_6},
    {"speech.url", RELEASE_0_6},
    {"stage.per_account", RELEASE_0_6},
    {"stage.per_node", RELEASE_0_6},
    {"stage.turn", RELEASE_0_6},
    {"stage.turn_password", RELEASE_0_6},
    {"stage.turn_secret", RELEASE_0_6},
    {"stage.turn_user", RELEASE_0_6},
    {"whip.tcp", RELEASE_0_6},
};

/* With its line end. */
static size_t line_len(const char *line)
{
    size_t len = strcspn(line, "\n");
    return len + (line[len] == '\n');
}

static const char *skip_blanks(const char *text)
{
    return text + strspn(text, BLANKS);
}

/* NULL: the line sets no such option. */
static const struct newer_option *newer_option_of(const char *line)
{
    const char *name = skip_blanks(line);
    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        size_t len = strlen(options[i].name);
        if (strncmp(name, options[i].name, len) == 0 && *skip_blanks(name + len) == '=') {
            return &options[i];
        }
    }
    return NULL;
}

const struct newer_option *newer_options_find(const char *text, enum release_id release)
{
    const struct newer_option *restricting = NULL;
    for (const char *line = text; *line != '\0'; line += line_len(line)) {
        const struct newer_option *option = newer_option_of(line);
        if (option == NULL || option->since <= release) {
            continue;
        }
        if (!newer_option_restricts_access(option)) {
            return option;
        }
        restricting = option;
    }
    return restricting;
}

bool newer_option_restricts_access(const struct newer_option *option)
{
    return strcmp(option->name, "http.proxy_only") == 0;
}

static void mark(const char *text, bool marks_all, struct bytes *out)
{
    for (const char *line = text; *line != '\0'; line += line_len(line)) {
        const struct newer_option *option = newer_option_of(line);
        if (option != NULL && (marks_all || !newer_option_restricts_access(option))) {
            bytes_printf(out, "%s ", releases[option->since].option_mark);
        }
        bytes_put(out, line, line_len(line));
    }
}

void newer_options_mark(const char *text, struct bytes *out)
{
    mark(text, false, out);
}

void newer_options_mark_all(const char *text, struct bytes *out)
{
    mark(text, true, out);
}

/* A misspelt name loses its mark too, so that the parser reports it. */
static bool is_assignment(const char *text)
{
    return *skip_blanks(text + strcspn(text, BLANKS "=\n")) == '=';
}

static const char *skip_mark(const char *line)
{
    const char *at = skip_blanks(line);
    if (*at != '#') {
        return line;
    }
    at = skip_blanks(at + 1);
    for (enum release_id id = RELEASE_OLDEST + 1; id <= RELEASE_THIS; id++) {
        const char *words = releases[id].option_mark + 1;
        if (strncasecmp(at, words, strlen(words)) == 0) {
            at = skip_blanks(at + strlen(words));
            return is_assignment(at) ? at : line;
        }
    }
    return line;
}

void newer_options_unmark(char *text)
{
    char *to = text;
    for (const char *from = text; *from != '\0';) {
        from = skip_mark(from);
        size_t len = line_len(from);
        memmove(to, from, len);
        to += len;
        from += len;
    }
    *to = '\0';
}
