#include "nodes/doctor/redact.h"

#include <string.h>

#define MARK_LEN 3

/* Replaces the text from `start` to `end` by dots, which never take more room. */
static void hide(char *start, const char *end)
{
    size_t len = (size_t)(end - start) < MARK_LEN ? (size_t)(end - start) : MARK_LEN;
    memset(start, '.', len);
    memmove(start + len, end, strlen(end) + 1);
}

/* The error also has the line's number. */
static void hide_malformed_line(char *text)
{
    const char *end = strstr(text, "': expected name = value");
    char *quote = strchr(text, '\'');
    if (end != NULL && quote < end) {
        hide(quote + 1, end);
    }
}

static void hide_login(char *text)
{
    char *start = strstr(text, "://");
    const char *at = start != NULL ? strrchr(start, '@') : NULL;
    if (at != NULL) {
        hide(start + strlen("://"), at);
    }
}

static void hide_keys(char *text)
{
    static const char *const prefixes[] = {"k_live_", "k_test_", "whsec_"};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        for (char *key = text; (key = strstr(key, prefixes[i])) != NULL;) {
            key += strlen(prefixes[i]);
            hide(key, key + strcspn(key, " ':"));
        }
    }
}

void doctor_redact(char *text)
{
    hide_malformed_line(text);
    hide_login(text);
    hide_keys(text);
}
