#include "config/redact.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>
#include <strings.h>

#define MARK_LEN       3
#define SECRET_LEN_MIN 16
#define LOGIN_EXAMPLE  "user:password@" /* in messages that show the form of a URL */

/* Replaces the text from `start` to `end` by dots, which never take more room. */
static void hide(char *start, const char *end)
{
    size_t len = (size_t)(end - start) < MARK_LEN ? (size_t)(end - start) : MARK_LEN;
    memset(start, '.', len);
    memmove(start + len, end, strlen(end) + 1);
}

static void hide_logins(char *text)
{
    while ((text = strstr(text, "://")) != NULL) {
        text += strlen("://");
        const char *at = memrchr(text, '@', strcspn(text, " "));
        if (at != NULL && strncmp(text, LOGIN_EXAMPLE, strlen(LOGIN_EXAMPLE)) != 0) {
            hide(text, at);
        }
    }
}

static void hide_keys(char *text)
{
    static const char *const prefixes[] = {"sk_live_", "sk_test_", "rk_live_", "rk_test_",
                                           "whsec_"};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        for (char *key = text; (key = strstr(key, prefixes[i])) != NULL;) {
            bool begins_word = key == text || !isalnum((unsigned char)key[-1]);
            key += strlen(prefixes[i]);
            if (begins_word) {
                hide(key, key + strcspn(key, " '\":"));
            }
        }
    }
}

void config_redact(char *message)
{
    hide_logins(message);
    hide_keys(message);
}

/* Generated secrets are long, have no dots, and nearly always have digits. */
static bool looks_like_name(const char *word, size_t len)
{
    size_t i = strncasecmp(word, "s3", strlen("s3")) == 0 ? strlen("s3") : 0;
    for (; i < len; i++) {
        if (!isalpha((unsigned char)word[i]) && strchr("._-[]", word[i]) == NULL) {
            return false;
        }
    }
    return len < SECRET_LEN_MIN || memchr(word, '.', len) != NULL ||
           strncmp(word, "WEIR_", strlen("WEIR_")) == 0;
}

void config_redact_line(char *words)
{
    size_t len = strcspn(words, " \t:");
    char *rest = words;
    if (looks_like_name(words, len)) {
        rest += len + strspn(words + len, " \t:");
    }
    hide(rest, rest + strlen(rest));
}
