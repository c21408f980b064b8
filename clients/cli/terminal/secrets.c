#include "clients/cli/terminal/secrets.h"

#include <ctype.h>
#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/grow.h"
#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "config/redact.h"

#define LEN_MIN       6 /* shorter ones would match the words of messages */
#define BEGINNING_MIN 16
#define DOTS          3

static struct secret {
    const char *text;
    size_t len;
} *secrets;
static size_t n_secrets, cap_secrets;

/* --- Finding --- */

/* Messages are filtered line by line, and a key in PEM has several. */
static void note_lines(const char *text, size_t len)
{
    for (size_t at = 0; at < len;) {
        const char *end = memchr(text + at, '\n', len - at);
        size_t n = end != NULL ? (size_t)(end - text) - at : len - at;
        struct secret *all =
            n >= LEN_MIN ? grow(secrets, n_secrets, &cap_secrets, sizeof(*all)) : NULL;
        if (all != NULL) {
            secrets = all;
            secrets[n_secrets++] = (struct secret){text + at, n};
        }
        at += n + 1;
    }
}

/* Notes the part of `value` that config_redact replaces. */
static void note_redacted(const char *value)
{
    char *shown = strdup(value);
    if (shown == NULL) {
        return;
    }
    config_redact(shown);
    size_t start = 0;
    size_t end = strlen(value);
    while (start < end && shown[start] == value[start]) {
        start++;
    }
    for (size_t n = strlen(shown); n > start && shown[n - 1] == value[end - 1]; n--) {
        end--;
    }
    free(shown);
    note_lines(value + start, end - start);
}

/* It or its first folder exists, or it ends like the file of a secret. */
static bool is_path(const char *value)
{
    static const char *const endings[] = {".key", ".pem", ".txt", ".token", ".secret"};
    const char *dot = strrchr(value, '.');
    for (size_t i = 0; dot != NULL && i < sizeof(endings) / sizeof(endings[0]); i++) {
        if (strcmp(dot, endings[i]) == 0) {
            return true;
        }
    }
    char first[PATH_MAX];
    size_t root = strspn(value, "/");
    return str_copy_n(first, sizeof(first), value, root + strcspn(value + root, "/")) &&
           access(first, F_OK) == 0;
}

/* `name` ends at its '='. Options can be abbreviated. Not every --key is a secret. */
static bool names_secret(const char *name)
{
    static const char *const parts[] = {"secr", "tok", "pass", "accounts.key", "old_key"};
    if (strncmp(name, "--", 2) == 0 && strstr(name, "-tokens") != NULL) {
        return false; /* it takes no value */
    }
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        const char *found = strcasestr(name, parts[i]);
        if (found != NULL && found < name + strcspn(name, "=")) {
            return true;
        }
    }
    return false;
}

/* The address of a camera or a playlist, with more than its server. */
static bool is_source(const char *value)
{
    const char *rest = url_after_scheme(value);
    return rest != NULL && strpbrk(rest, "@/?") != NULL &&
           (strncasecmp(value, "rtsp", 4) == 0 || strncasecmp(value, "srt", 3) == 0 ||
            strstr(rest, ".m3u8") != NULL);
}

static void note_value(const char *value, bool is_named_secret)
{
    if (is_path(value)) {
        return;
    }
    if (is_named_secret || strstr(value, "PRIVATE KEY-----") != NULL ||
        config_looks_secret(value, strlen(value))) {
        note_lines(value, strlen(value));
    } else if (strncasecmp(value, "rtmp", strlen("rtmp")) == 0 && url_after_scheme(value) != NULL) {
        const char *path = strchrnul(url_after_scheme(value), '/'); /* has the key */
        note_lines(path, strlen(path));
    } else if (is_source(value)) {
        note_lines(url_after_scheme(value), strlen(url_after_scheme(value)));
    }
    note_redacted(value);
}

void terminal_secrets_find(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        const char *before = argv[i - 1];
        const char *equals = strchr(argv[i], '=');
        if (equals != NULL) {
            note_value(equals + 1, names_secret(argv[i]));
        }
        if (equals == NULL || argv[i][0] != '-' || strchr(argv[i], ' ') != NULL) {
            note_value(argv[i],
                       before[0] == '-' && strchr(before, '=') == NULL && names_secret(before));
        }
    }
    for (char **entry = environ; *entry != NULL; entry++) {
        if (strncmp(*entry, "WEIR_", strlen("WEIR_")) == 0 &&
            (strstr(*entry, "_KEY=") != NULL || strstr(*entry, "_FILE=") != NULL)) {
            note_value(strchr(*entry, '=') + 1, false);
        }
    }
}

/* --- Hiding --- */

static bool is_in_word(char c)
{
    return isalnum((unsigned char)c) || c == '-';
}

/* The length of the secret that begins at `text`, or 0. A short one must be a whole word. */
static size_t match(const char *text, size_t left, bool begins_word)
{
    size_t longest = 0;
    for (size_t i = 0; i < n_secrets; i++) {
        const struct secret *s = &secrets[i];
        size_t n = 0;
        while (n < left && n < s->len &&
               tolower((unsigned char)text[n]) == tolower((unsigned char)s->text[n])) {
            n++;
        }
        bool is_word = n == s->len && (begins_word || !is_in_word(text[0])) &&
                       (n == left || !is_in_word(text[n]));
        if ((is_word || n >= BEGINNING_MIN) && n > longest) {
            longest = n;
        }
    }
    return longest;
}

size_t terminal_secrets_hide(char *text, size_t len)
{
    size_t kept = 0;
    for (size_t at = 0; at < len;) {
        size_t n = match(text + at, len - at, kept == 0 || !is_in_word(text[kept - 1]));
        if (n == 0) {
            text[kept++] = text[at++];
            continue;
        }
        memset(text + kept, '.', DOTS);
        kept += DOTS;
        at += n;
    }
    return kept;
}
