#include "config/stage.h"

#include <string.h>

#include "base/text/strbuf.h"
#include "base/text/url.h"

#define SEPARATORS      " \t,"
#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:"
#define URL_EXPECTED    "expected a URL like turns:turn.example.org:443?transport=tcp"

/* NULL: it has another scheme. */
static const char *after_scheme(const char *url)
{
    if (strncmp(url, "turn:", strlen("turn:")) != 0 &&
        strncmp(url, "turns:", strlen("turns:")) != 0) {
        return NULL;
    }
    return strchr(url, ':') + 1;
}

/* `server` is HOST or HOST:PORT. */
static bool is_server(const char *server)
{
    const struct url_host host = url_host(server);
    struct config_address address;
    if (host.len == 0 || strspn(host.name, HOST_CHARACTERS) < host.len ||
        strchr(server, '/') != NULL) {
        return false;
    }
    return host.port == NULL || config_address_parse(server, &address, NULL) == 0;
}

/* One wrong URL makes a browser refuse every connection of the stage. Messages don't repeat the
 * URL, which may have a password. */
static int check_url(const char *url, struct error *err)
{
    char server[CONFIG_URL_MAX];
    const char *rest = after_scheme(url);
    if (strchr(url, '@') != NULL) {
        return error_set(err, WEIR_ECONFIG,
                         "it has a log-in; expected that in stage.turn_user and "
                         "stage.turn_password");
    }
    if (rest == NULL) {
        return error_set(err, WEIR_ECONFIG,
                         "it does not begin with turn: or turns:; " URL_EXPECTED);
    }
    const char *query = rest + strcspn(rest, "?");
    if (!str_copy_n(server, sizeof(server), rest, (size_t)(query - rest)) || !is_server(server)) {
        return error_set(err, WEIR_ECONFIG, "it has no valid host and port; " URL_EXPECTED);
    }
    if (query[0] != '\0' && strcmp(query, "?transport=udp") != 0 &&
        strcmp(query, "?transport=tcp") != 0) {
        return error_set(err, WEIR_ECONFIG, "expected only transport=udp or transport=tcp after ?");
    }
    return 0;
}

int turn_urls_parse(const char *given, struct turn_urls *ret_urls, struct error *err)
{
    struct turn_urls urls = {0};
    const char *word = given + strspn(given, SEPARATORS);
    while (*word != '\0') {
        const size_t len = strcspn(word, SEPARATORS);
        if (urls.n == TURN_URLS_MAX || !str_copy_n(urls.at[urls.n], CONFIG_URL_MAX, word, len)) {
            return error_set(err, WEIR_ECONFIG, "expected at most %d URLs of up to %d characters",
                             TURN_URLS_MAX, CONFIG_URL_MAX - 1);
        }
        if (check_url(urls.at[urls.n++], err) != 0) {
            return WEIR_ECONFIG;
        }
        word += len + strspn(word + len, SEPARATORS);
    }
    *ret_urls = urls;
    return 0;
}

static bool is_printable(const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text < ' ' || *text > '~') {
            return false;
        }
    }
    return true;
}

int config_stage_check(const struct config *config, struct error *err)
{
    const bool has_secret = config->stage_turn_secret[0] != '\0';
    const bool has_user = config->stage_turn_user[0] != '\0';
    const bool has_password = config->stage_turn_password[0] != '\0';
    struct turn_urls urls = {0};
    struct error why;
    if (turn_urls_parse(config->stage_turn, &urls, &why) != 0) {
        return error_set(err, WEIR_ECONFIG, "stage.turn: %s", why.text);
    }
    if (urls.n > 0 && (has_user != has_password || has_user == has_secret)) {
        return error_set(err, WEIR_ECONFIG,
                         "stage.turn: expected either stage.turn_secret, or stage.turn_user and "
                         "stage.turn_password");
    }
    if (!is_printable(config->stage_turn_user) || !is_printable(config->stage_turn_password)) {
        return error_set(err, WEIR_ECONFIG,
                         "stage.turn_user and stage.turn_password: expected ASCII characters");
    }
    return 0;
}
