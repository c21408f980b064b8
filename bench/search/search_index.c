/* Time, memory and file size of the search index: it is filled with names of made-up words, some of them
 * frequent, and asked as people type. Times are of the processor, as other programs may run.
 *
 *   search_index FOLDER CHANNELS BROADCASTS */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>

#include <uv.h>

#include "base/env_uv.h"
#include "base/text/strbuf.h"
#include "nodes/api/search/index.h"

#define WORDS    30000
#define QUERIES  300 /* of each kind */
#define CHANGES  1000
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
    struct search_channel channel = {.account = c, .live = i % 20 == 0};
    memcpy(channel.display_name, c.name, sizeof(c.name));
    check(search_index_channel(index, &channel, &err), &err);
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
    struct error err = {0};
    for (unsigned i = 0; i < QUERIES; i++) {
        json_t *answer = NULL;
        struct search_query query = {.limit = 10, .suggests = true};
        query_make(kind, query.text, sizeof(query.text));
        double begin = now_ms();
        check(search_index_query(index, &query, &answer, &err), &err);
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

static double file_mib(const char *folder)
{
    char path[4096];
    struct stat st;
    bool is_known =
        str_format(path, sizeof(path), "%s/" SEARCH_FILE_NAME, folder) && stat(path, &st) == 0;
    return is_known ? (double)st.st_size / (1 << 20) : 0;
}

static void measure_changes(struct search_index *index, const char *name, unsigned in_commit)
{
    struct error err = {0};
    double begin = now_ms();
    for (unsigned i = 1; i <= CHANGES; i++) {
        add_channel(index, i);
        if (i % in_commit == 0) {
            check(search_index_commit(index, &err), &err);
        }
    }
    printf("search.%s %.3f ms\n", name, (now_ms() - begin) / CHANGES);
}

/* A search may wait for one step. */
static void measure_purge(struct search_index *index)
{
    struct error err = {0};
    double begin = now_ms(), longest = 0;
    check(search_index_begin_purge(index, START_MS, 1, &err), &err);
    while (search_index_is_purging(index)) {
        double before = now_ms();
        check(search_index_purge_step(index, &err), &err);
        longest = MAX(longest, now_ms() - before);
    }
    printf("search.purge %.0f ms\nsearch.purge_step.max %.1f ms\n", now_ms() - begin, longest);
}

int main(int argc, char **argv)
{
    struct search_index *index = NULL;
    struct error err = {0};
    if (argc != 4) {
        fprintf(stderr, "usage: search_index FOLDER CHANNELS BROADCASTS\n");
        return 2;
    }
    unsigned channels = (unsigned)strtoul(argv[2], NULL, 10);
    unsigned broadcasts = (unsigned)strtoul(argv[3], NULL, 10);
    if (channels == 0) {
        fprintf(stderr, "search_index: CHANNELS must be at least 1\n");
        return 2;
    }
    uv_loop_t loop;
    struct search_file file = {.kind = &search_index_kind, .folder = argv[1]};
    check(uv_loop_init(&loop), &err);
    check(env_uv_new(&loop, &file.env, &err), &err);
    words_make();
    long before_kib = resident_kib();
    double begin = now_ms();
    check(search_index_create(&file, NULL, &index, &err), &err);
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
    printf("search.file %.1f MiB\n", file_mib(file.folder));
    for (enum kind kind = 0; kind < KINDS; kind++) {
        measure(index, kind);
    }
    measure_changes(index, "change", 1);
    measure_changes(index, "change_among_many", 50);
    measure_purge(index);
    search_index_close(index);
    env_uv_free(file.env);
    return 0;
}
