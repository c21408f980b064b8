#include "config/redact.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>
#include <strings.h>

#define MARK_LEN       3
#define SECRET_LEN_MIN 16
#define RANDOM_LEN_MIN 20
#define TOKEN_LEN_MIN  32
#define BASE64URL      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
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
        /* A message may have shortened the URL before its @. No port is that long. */
        char *colon = text + strcspn(text, ":[/ '");
        if (at == NULL && *colon == ':' && strcspn(colon, "/ ,'") > SECRET_LEN_MIN) {
            hide(text, colon + strcspn(colon, " '"));
        }
    }
}

static void hide_keys(char *text)
{
    static const char *const prefixes[] = {"sk_live_", "sk_test_", "rk_live_",
                                           "rk_test_", "whsec_",   "weir-backup-private-1:"};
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

/* Names can have these prefixes too, but those of users and channels are shorter. */
static void hide_tokens(char *text)
{
    static const char *const prefixes[] = {"live_", "wt_", "wr_", "wp_", "wn_", "sk-"};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        for (char *token = text; (token = strstr(token, prefixes[i])) != NULL;) {
            bool begins_word = token == text || !isalnum((unsigned char)token[-1]);
            token += strlen(prefixes[i]);
            size_t len = strspn(token, BASE64URL);
            if (begins_word && len >= TOKEN_LEN_MIN) {
                hide(token, token + len);
            }
        }
    }
}

static bool differ_in_kind(unsigned char a, unsigned char b)
{
    return isalnum(a) && isalnum(b) && (!isdigit(a) != !isdigit(b) || !isupper(a) != !isupper(b));
}

/* Hexadecimal, or base64 that changes between digits, capitals and small letters more often than
 * names do. */
static bool looks_random(const char *word, size_t len)
{
    if (len < RANDOM_LEN_MIN || strspn(word, BASE64URL "+/=") < len ||
        strspn(word, "0123456789") >= len) {
        return false;
    }
    size_t changes = 0;
    for (size_t i = 1; i < len; i++) {
        changes += differ_in_kind((unsigned char)word[i - 1], (unsigned char)word[i]);
    }
    size_t prefix = word[0] == 'w'; /* of an invitation to the cluster */
    return 3 * changes >= len || prefix + strspn(word + prefix, "0123456789abcdefABCDEF") >= len;
}

bool config_looks_secret(const char *word, size_t len)
{
    size_t user_len = strcspn(word, ":@/ ");
    bool has_login = user_len < len && word[user_len] == ':' && word[user_len + 1] != '/' &&
                     memchr(word, '@', len) != NULL;
    return has_login || looks_random(word, len);
}

static void hide_quoted(char *text)
{
    while ((text = strchr(text, '\'')) != NULL) {
        size_t len = strcspn(++text, "' ");
        if (text[len] == '\'' && config_looks_secret(text, len)) {
            hide(text, text + len);
        }
    }
}

void config_redact(char *message)
{
    hide_logins(message);
    hide_keys(message);
    hide_tokens(message);
    hide_quoted(message);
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
