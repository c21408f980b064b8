#include "config/speech.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "base/text/url.h"

#define LETTERS_AND_DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define FIELD_SEPARATORS   " \t,&"
#define URL_EXAMPLE        "http://127.0.0.1:8178"

static bool is_printable_word(const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text <= ' ' || *text > '~') {
            return false;
        }
    }
    return true;
}

/* --- The URL --- */

static bool path_ends_with(const char *path, size_t len, const char *end)
{
    return len >= strlen(end) && memcmp(path + len - strlen(end), end, strlen(end)) == 0;
}

/* Such as /v1, /v2 and /v1beta. */
static bool ends_with_version(const char *path, size_t len)
{
    const char *slash = memrchr(path, '/', len);
    return slash != NULL && slash[1] == 'v' && isdigit((unsigned char)slash[2]);
}

/* /inference is the route of whisper.cpp's server, unless it was started with another one. */
static const char *missing_path(const char *path, size_t len)
{
    if (path_ends_with(path, len, "/transcriptions") || path_ends_with(path, len, "/inference")) {
        return "";
    }
    if (path_ends_with(path, len, "/audio")) {
        return "/transcriptions";
    }
    return ends_with_version(path, len) ? "/audio/transcriptions" : SPEECH_PATH;
}

/* `server` is HOST or HOST:PORT. */
static int take_host(const char *server, struct speech_url *url, struct error *err)
{
    const struct url_host host = url_host(server);
    struct config_address address;
    if (strchr(server, '@') != NULL) {
        return error_set(err, WEIR_ECONFIG, "it has a log-in; expected the key in speech.key");
    }
    if (host.len == 0 || strspn(host.name, LETTERS_AND_DIGITS ".-_:") < host.len ||
        !str_copy_n(url->host, sizeof(url->host), host.name, host.len)) {
        return error_set(err, WEIR_ECONFIG,
                         "it has no valid host; expected a URL like " URL_EXAMPLE);
    }
    if (host.port != NULL && config_address_parse(server, &address, err) != 0) {
        return WEIR_ECONFIG;
    }
    url->is_loopback = config_is_loopback(url->host);
    return 0;
}

int speech_url_parse(const char *given, struct speech_url *ret_url, struct error *err)
{
    struct speech_url url;
    char server[CONFIG_URL_MAX];
    const char *rest = url_after_http(given);
    if (rest == NULL) {
        return error_set(err, WEIR_ECONFIG,
                         "it does not begin with http:// or https://; expected a URL like %s",
                         URL_EXAMPLE);
    }
    const char *path = rest + strcspn(rest, "/?#");
    if (!is_printable_word(given) || strlen(given) >= CONFIG_URL_MAX ||
        !str_copy_n(server, sizeof(server), rest, (size_t)(path - rest))) {
        return error_set(err, WEIR_ECONFIG, "expected one URL of ASCII characters, without blanks");
    }
    if (take_host(server, &url, err) != 0) {
        return WEIR_ECONFIG;
    }
    size_t path_len = strcspn(path, "?#");
    const char *query = path + path_len;
    while (path_len > 0 && path[path_len - 1] == '/') {
        path_len--;
    }
    if (path_ends_with(path, path_len, "/translations")) {
        return error_set(err, WEIR_ECONFIG, "this route translates; expected " SPEECH_PATH);
    }
    (void)str_print(url.text, sizeof(url.text), "%s://%s%.*s%s%.*s",
                    tolower((unsigned char)given[4]) == 's' ? "https" : "http", server,
                    (int)path_len, path, missing_path(path, path_len), (int)strcspn(query, "#"),
                    query);
    *ret_url = url;
    return 0;
}

/* --- Fields --- */

/* NULL: the operator may set it. */
static const char *why_reserved(const struct speech_field *field)
{
    static const struct {
        const char *name, *why;
    } reserved[] = {
        {"file", "Weir sends the audio in it"},
        {"model", "set speech.model instead"},
        {"language", "Weir sends each channel's language"},
        {"prompt", "Weir sends each video's title in it"},
        {"response_format", "Weir needs verbose_json"},
        {"stream", "Weir needs the whole response at once"},
    };
    for (size_t i = 0; i < sizeof(reserved) / sizeof(reserved[0]); i++) {
        if (strlen(reserved[i].name) == (size_t)field->name_len &&
            strncasecmp(field->name, reserved[i].name, (size_t)field->name_len) == 0) {
            return reserved[i].why;
        }
    }
    return NULL;
}

static int take_field(const char *word, size_t len, struct speech_field *field, struct error *err)
{
    const size_t name_len = strspn(word, LETTERS_AND_DIGITS "_-.[]");
    if (name_len == 0 || word[name_len] != '=') {
        return error_set(err, WEIR_ECONFIG,
                         "'%.*s' is not NAME=VALUE; expected words like temperature=0, without "
                         "blanks around the =",
                         len < 60 ? (int)len : 60, word);
    }
    *field = (struct speech_field){.name = word,
                                   .name_len = (int)name_len,
                                   .value = word + name_len + 1,
                                   .value_len = (int)(len - name_len - 1)};
    if (strcspn(word, "\"'") < len) {
        return error_set(err, WEIR_ECONFIG, "%.*s: expected a value without quotes and blanks",
                         field->name_len, word);
    }
    const char *why = why_reserved(field);
    if (why != NULL) {
        return error_set(err, WEIR_ECONFIG, "%.*s can't be set here: %s", field->name_len, word,
                         why);
    }
    return 0;
}

int speech_fields_parse(const char *given, struct speech_fields *ret_fields, struct error *err)
{
    struct speech_fields fields = {0};
    const char *word = given + strspn(given, FIELD_SEPARATORS);
    while (*word != '\0') {
        const size_t len = strcspn(word, FIELD_SEPARATORS);
        if (fields.n == SPEECH_FIELDS_MAX) {
            return error_set(err, WEIR_ECONFIG, "expected at most %d fields", SPEECH_FIELDS_MAX);
        }
        if (take_field(word, len, &fields.at[fields.n++], err) != 0) {
            return WEIR_ECONFIG;
        }
        word += len + strspn(word + len, FIELD_SEPARATORS);
    }
    *ret_fields = fields;
    return 0;
}

/* --- All options --- */

const char *config_speech_key(const struct config *config)
{
    static const char scheme[] = "Bearer ";
    const char *key = config->speech_key;
    return strncasecmp(key, scheme, strlen(scheme)) == 0 ? key + strlen(scheme) : key;
}

int config_speech_check(const struct config *config, struct error *err)
{
    struct speech_url url;
    struct speech_fields fields;
    struct error why;
    if (config->speech_url[0] != '\0' && speech_url_parse(config->speech_url, &url, &why) != 0) {
        return error_set(err, WEIR_ECONFIG, "speech.url: %s", why.text);
    }
    if (speech_fields_parse(config->speech_fields, &fields, &why) != 0) {
        return error_set(err, WEIR_ECONFIG, "speech.fields: %s", why.text);
    }
    if (!is_printable_word(config_speech_key(config))) {
        return error_set(err, WEIR_ECONFIG, "speech.key: expected ASCII characters without blanks");
    }
    return 0;
}
