/* Time and memory of the search index: it is filled with names of made-up words, some of them
 * frequent, and asked as people type. Times are of the processor, as other programs may run.
 *
 *   search_index CHANNELS BROADCASTS */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text/strbuf.h"
#include "nodes/api/search/index.h"

#define WORDS    30000
#define QUERIES  300 /* of each kind */
#define START_MS 1700000000000ll
#define LETTERS  24

static char words[WORDS][LETTERS];
static uint64_t state = 88172645463325252u;

static uint64_t number(uint64_t below)
{
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    return state % below;
}

static double now_ms(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static void words_make(void)
{
    static const char *const parts[] = {"ka", "lo", "mir", "ten", "sa",  "ri", "no", "dal",
                                        "be", "vu", "pe",  "gos", "lan", "ti", "er", "qu"};
    for (unsigned i = 0; i < WORDS; i++) {
        struct strbuf b = strbuf_over(words[i], LETTERS);
        for (uint64_t n = 1 + number(4); n > 0; n--) {
            strbuf_put(&b, parts[number(16)]);
        }
    }
}

/* Few words are frequent, as in a language. */
static const char *word(void)
{
    return words[number(1 + number(1 + number(WORDS)))];
}

static void title_make(char *out, size_t size, unsigned n)
{
    struct strbuf b = strbuf_over(out, size);
    for (unsigned i = 0; i < n && strbuf_fits(&b); i++) {
        strbuf_printf(&b, i == 0 ? "%s" : " %s", word());
    }
}

static void check(int rc, const struct error *err)
{
    if (rc != 0) {
        fprintf(stderr, "search_index: %s\n", err->text);
        exit(1);
    }
}

static void add_channel(struct search_index *index, unsigned i)
{
    struct error err = {0};
    struct account_channel c = {.created_ms = START_MS + i * 100000ll, .n_tags = 2};
    (void)snprintf(c.name, sizeof(c.name), "%.12s%u", words[i % WORDS], i);
    (void)snprintf(c.owner, sizeof(c.owner), "%s", c.name);
    title_make(c.title, sizeof(c.title), 5);
    (void)snprintf(c.category, sizeof(c.category), "%s", words[i % 300]);
    title_make(c.tags[0], sizeof(c.tags[0]), 1);
    title_make(c.tags[1], sizeof(c.tags[1]), 1);
    title_make(c.description, sizeof(c.description), 30);
    check(search_index_channel(index, &c, c.name, "", i % 20 == 0, &err), &err);
}

static void add_broadcast(struct search_index *index, unsigned i, unsigned channels)
{
    struct error err = {0};
    struct search_broadcast b = {.id = i, .duration_ms = 3600000, .has_thumbnail = true};
    unsigned channel = (unsigned)number(channels);
    b.started_ms = START_MS + (int64_t)number(31536000000);
    (void)snprintf(b.channel, sizeof(b.channel), "%.12s%u", words[channel % WORDS], channel);
    title_make(b.title, sizeof(b.title), 6);
    (void)snprintf(b.category, sizeof(b.category), "%s", words[number(300)]);
    check(search_index_broadcast(index, &b, &err), &err);
}

static int by_size(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

enum kind { TYPING, TWO_WORDS, MISTAKE, BEGINNINGS, KINDS };
static const char *const kinds[KINDS] = {"typing", "two_words", "mistake", "beginnings"};

static void query_make(enum kind kind, char *out, size_t size)
{
    const char *a = word();
    size_t len = strlen(a);
    if (kind == TYPING) {
        (void)snprintf(out, size, "%.*s", (int)(1 + number(len)), a);
    } else if (kind == TWO_WORDS) {
        (void)snprintf(out, size, "%.60s %.3s", a, word());
    } else if (kind == MISTAKE) {
        (void)snprintf(out, size, "%.60sx%.60s", a, word());
    } else { /* the most work: each matches many texts, all together match few */
        struct strbuf b = strbuf_over(out, size);
        for (unsigned i = 0; i < 16; i++) {
            strbuf_printf(&b, "%.2s ", word());
        }
    }
}

static void measure(struct search_index *index, enum kind kind)
{
    static double took[QUERIES];
    char query[SEARCH_QUERY_MAX];
    struct error err = {0};
    for (unsigned i = 0; i < QUERIES; i++) {
        json_t *answer = NULL;
        query_make(kind, query, sizeof(query));
        double begin = now_ms();
        check(search_index_query(index, query, 10, &answer, &err), &err);
        took[i] = now_ms() - begin;
        json_decref(answer);
    }
    qsort(took, QUERIES, sizeof(took[0]), by_size);
    printf("search.%s.p50 %.2f ms\nsearch.%s.p99 %.2f ms\nsearch.%s.max %.2f ms\n", kinds[kind],
           took[QUERIES / 2], kinds[kind], took[QUERIES * 99 / 100], kinds[kind],
           took[QUERIES - 1]);
}

static long resident_kib(void)
{
    char line[128];
    long kib = 0;
    FILE *f = fopen("/proc/self/status", "r");
    while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
        if (strncmp(line, "VmRSS:", 6) == 0) {
            kib = strtol(line + 6, NULL, 10);
        }
    }
    if (f != NULL) {
        (void)fclose(f);
    }
    return kib;
}

int main(int argc, char **argv)
{
    struct search_index *index = NULL;
    struct error err = {0};
    if (argc != 3) {
        fprintf(stderr, "usage: search_index CHANNELS BROADCASTS\n");
        return 2;
    }
    unsigned channels = (unsigned)strtoul(argv[1], NULL, 10);
    unsigned broadcasts = (unsigned)strtoul(argv[2], NULL, 10);
    words_make();
    long before_kib = resident_kib();
    double begin = now_ms();
    check(search_index_open(NULL, &index, &err), &err);
    check(search_index_begin(index, &err), &err);
    for (unsigned i = 0; i < channels; i++) {
        add_channel(index, i);
    }
    for (unsigned i = 0; i < broadcasts; i++) {
        add_broadcast(index, i, channels);
    }
    check(search_index_commit(index, &err), &err);
    double stored = now_ms();
    check(search_index_complete(index, &err), &err);
    double completed = now_ms();
    printf("search.store %.0f ms\nsearch.complete %.0f ms\nsearch.memory %.1f MiB\n",
           stored - begin, completed - stored, (double)(resident_kib() - before_kib) / 1024);
    for (enum kind kind = 0; kind < KINDS; kind++) {
        measure(index, kind);
    }
    begin = now_ms();
    for (unsigned i = 0; i < 1000; i++) {
        add_channel(index, i);
    }
    printf("search.change %.3f ms\n", (now_ms() - begin) / 1000);
    search_index_close(index);
    return 0;
}
