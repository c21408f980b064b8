#include "nodes/upstream/regions.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "net/http/networks.h"

#define BLANKS   " \t,"
#define WORD_MAX 64

struct reader {
    const char *rest;
    char region[CONFIG_NAME_MAX]; /* "": none yet */
    char word[WORD_MAX];
};

static void write_region(char ret_region[CONFIG_NAME_MAX], const char *name, size_t n)
{
    (void)snprintf(ret_region, CONFIG_NAME_MAX, "%.*s", (int)n, name);
    for (char *c = ret_region; *c != '\0'; c++) {
        *c = (char)tolower((unsigned char)*c);
    }
}

/* A name before "=" starts a region, so the semicolons are optional. Returns 1 for a word, 0 at the
 * end, or WEIR_ECONFIG. */
static int read_word(struct reader *r, struct error *err)
{
    for (;;) {
        r->rest += strspn(r->rest, BLANKS ";");
        const char *word = r->rest;
        size_t n = strcspn(word, BLANKS ";=");
        if (*word == '\0') {
            return 0;
        }
        if (n == 0 || n >= WORD_MAX) {
            return error_set(err, WEIR_ECONFIG, "expected a name or a network at '%.40s'", word);
        }
        r->rest += n + strspn(word + n, " \t");
        if (*r->rest != '=') {
            (void)snprintf(r->word, sizeof(r->word), "%.*s", (int)n, word);
            break;
        }
        r->rest++;
        write_region(r->region, word, n);
    }
    if (r->region[0] == '\0') {
        return error_set(err, WEIR_ECONFIG, "'%s' has no region; write REGION = %s", r->word,
                         r->word);
    }
    return 1;
}

static bool is_network(const char *word)
{
    return strpbrk(word, ".:/") != NULL;
}

int regions_check(const char *text, struct error *err)
{
    struct reader r = {.rest = text};
    struct http_networks network;
    int rc = 0;
    while ((rc = read_word(&r, err)) > 0) {
        if (is_network(r.word) && http_networks_parse(r.word, &network, err) != 0) {
            return WEIR_ECONFIG;
        }
    }
    return rc;
}

static bool matches(const char *word, const char *peer, const char *header_value)
{
    struct http_networks network;
    if (!is_network(word)) {
        return header_value != NULL && strcasecmp(word, header_value) == 0;
    }
    return http_networks_parse(word, &network, NULL) == 0 && http_networks_have(&network, peer);
}

bool regions_find(const char *text, const char *peer, const char *header_value,
                  char ret_region[CONFIG_NAME_MAX])
{
    struct reader r = {.rest = text};
    while (read_word(&r, NULL) > 0) {
        if (matches(r.word, peer, header_value)) {
            memcpy(ret_region, r.region, sizeof(r.region));
            return true;
        }
    }
    if (header_value != NULL) {
        write_region(ret_region, header_value, strlen(header_value));
    }
    return header_value != NULL;
}
