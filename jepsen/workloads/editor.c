#include "jepsen/workloads/editor.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/http.h"

#define PAUSE_NS     1000000000ull
#define ASK_MS       2000
#define CACHE_MS     500
#define CLEARS       8 /* attempts to delete after the final reads */
#define SAMPLES_MAX  4096
#define SAMPLE_BYTES 256 /* a segment's start has its times and the sizes of its frames */
#define CHUNK_BYTES  (1u << 20)

struct sample {
    struct editor_removal of;
    uint8_t bytes[SAMPLE_BYTES];
};

struct editor {
    struct stage *stage;
    struct process *p; /* NULL: no operation is open */
    uint64_t due_ns;
    bool deletes;
    unsigned clears;
    unsigned n_caching; /* open requests to relays */
    json_int_t from_ms, to_ms;
    bool is_to_now, is_exact;
    struct hls_part live; /* the newest part before a cut up to now */
    int live_status;
    struct hls_playlist playlist;
    struct sample now, samples[SAMPLES_MAX];
    unsigned n;
};

struct editor *editor_new(struct stage *s)
{
    struct editor *e = calloc(1, sizeof(*e));
    if (e != NULL) {
        e->stage = s;
    }
    return e;
}

unsigned editor_n_removals(const struct editor *e)
{
    return e->n;
}

const struct editor_removal *editor_removal(const struct editor *e, unsigned index)
{
    return &e->samples[index].of;
}

static const struct host *edge_of(const struct editor *e)
{
    return stage_host(e->stage, e->p->slot);
}

static const char *name_of(const struct editor *e)
{
    return e->stage->channels[e->now.of.channel].name;
}

static void end(struct editor *e, enum history_type type, const char *error)
{
    struct process *p = e->p;
    const char *edge = edge_of(e)->name;
    char live[64] = "";
    if (e->is_to_now) {
        (void)snprintf(live, sizeof(live), ", :live-msn %" PRIu64 ", :live-status %d", e->live.msn,
                       e->live_status);
    }
    e->is_to_now = false;
    e->live_status = 0;
    e->p = NULL;
    e->due_ns = stage_now_ns(e->stage) + PAUSE_NS / (type == HISTORY_FAIL ? 4 : 1);
    process_end(p, type, error,
                "{:edge \"%s\", :channel %u, :broadcast \"%s\", :msn %" PRIu64 ", :%s true%s}",
                edge, e->now.of.channel, e->now.of.broadcast, e->now.of.msn,
                e->deletes ? "delete" : "cut", live);
}

static void succeed(struct editor *e)
{
    e->samples[e->n++] = e->now;
    end(e, HISTORY_OK, NULL);
}

static void on_live_part(void *data, int status, struct http_body *body)
{
    struct editor *e = data;
    (void)body;
    e->live_status = status;
    succeed(e);
}

static void on_removed(void *data, int status, json_t *answer)
{
    struct editor *e = data;
    const char *error = NULL;
    char path[128];
    enum history_type type = web_outcome(status, answer, &error);
    if (status == 400 && e->is_to_now) {
        run_failed(e->stage->run, "a cut up to now was refused as malformed");
    }
    if (type != HISTORY_OK) {
        end(e, type, error);
        return;
    }
    /* A node that is not a home learns of a cut later, like a relay. */
    if (!e->is_to_now || run_hosts(e->stage->run)->divided) {
        succeed(e);
        return;
    }
    (void)snprintf(path, sizeof(path), "/hls/%s/%s/source/part-%" PRIu64 ".%u.m4s", name_of(e),
                   e->now.of.broadcast, e->live.msn, e->live.part);
    web_get(e->stage->web, edge_of(e), path, ASK_MS, on_live_part, e);
}

static void ask_removal(struct editor *e)
{
    char path[128];
    (void)snprintf(path, sizeof(path), "/api/admin/channels/%s/%s%s", name_of(e),
                   e->deletes ? "broadcasts/" : "cut", e->deletes ? e->now.of.broadcast : "");
    json_t *range = e->deletes ? NULL
                               : json_pack("{s:s, s:I, s:I}", "broadcast", e->now.of.broadcast,
                                           "from_ms", e->from_ms, "to_ms", e->to_ms);
    if (e->is_exact) { /* else a range near the recorded end continues to the present */
        (void)json_object_set_new(range, "exact", json_true());
    }
    web_ask(e->stage->web, edge_of(e), e->deletes ? "DELETE" : "POST", path, range, on_removed, e);
}

static void on_cached(void *data, int status, struct http_body *body)
{
    struct editor *e = data;
    (void)status;
    (void)body;
    if (--e->n_caching == 0) {
        ask_removal(e);
    }
}

static void on_segment(void *data, int status, struct http_body *body)
{
    struct editor *e = data;
    const struct hosts *h = run_hosts(e->stage->run);
    if (status != 200 || body->len < SAMPLE_BYTES) {
        end(e, HISTORY_FAIL, NULL);
        return;
    }
    memcpy(e->now.bytes, body->data, SAMPLE_BYTES);
    e->n_caching = h->n_relays;
    for (unsigned i = 0; i < h->n_relays; i++) {
        web_get(e->stage->web, &h->relays[i], e->now.of.path, CACHE_MS, on_cached, e);
    }
    if (h->n_relays == 0) {
        ask_removal(e);
    }
}

static void on_live_playlist(void *data, int status, struct http_body *body)
{
    struct editor *e = data;
    const struct hls_playlist *p = &e->playlist;
    e->is_to_now = status == 200 && hls_parse(body->data, body->len, &e->playlist) == NULL &&
                   p->n_parts > 0 && strcmp(p->broadcast, e->now.of.broadcast) == 0;
    if (e->is_to_now) {
        e->live = p->parts[p->n_parts - 1];
        e->is_exact = false;
        e->to_ms = INT32_MAX; /* with `seconds`, the start would depend on the request's delay */
    }
    web_get(e->stage->web, edge_of(e), e->now.of.path, ASK_MS, on_segment, e);
}

/* One segment; a cut of the newest one also touches the next, which may be growing. */
static void on_playlist(void *data, int status, struct http_body *body)
{
    struct editor *e = data;
    const struct hls_playlist *p = &e->playlist;
    json_int_t us = 0;
    if (status != 200 || hls_parse(body->data, body->len, &e->playlist) != NULL ||
        p->n_segments < (p->ended ? 1 : 2)) {
        end(e, HISTORY_FAIL, NULL);
        return;
    }
    uint64_t at = run_random(e->stage->run, 4) == 0 ? p->n_segments - 1
                                                    : run_random(e->stage->run, p->n_segments);
    for (uint64_t i = 0; i < at; i++) {
        us += p->segments[i].duration_us;
    }
    e->deletes = e->clears > 0 || (p->ended && run_random(e->stage->run, 4) != 0);
    if (e->now.of.channel == STAGE_BRIEF && !e->deletes) { /* a cut might leave nothing to sample */
        end(e, HISTORY_FAIL, NULL);
        return;
    }
    e->is_exact = !e->deletes && !p->ended && at + 2 >= p->n_segments;
    e->from_ms = us / 1000;
    e->to_ms = (us + p->segments[at].duration_us) / 1000 + (at + 1 == p->n_segments);
    e->now.of.msn = p->segments[at].msn;
    (void)snprintf(e->now.of.path, sizeof(e->now.of.path), "/hls/%s/%s/source/seg-%" PRIu64 ".m4s",
                   name_of(e), e->now.of.broadcast, e->now.of.msn);
    if (!e->deletes && !p->ended && at + 1 == p->n_segments && run_random(e->stage->run, 3) == 0) {
        char path[64];
        (void)snprintf(path, sizeof(path), "/hls/%s/source.m3u8", name_of(e));
        web_get(e->stage->web, edge_of(e), path, ASK_MS, on_live_playlist, e);
        return;
    }
    web_get(e->stage->web, edge_of(e), e->now.of.path, ASK_MS, on_segment, e);
}

/* NULL: none. Other brief broadcasts stay, so that the final reads show how they have ended. */
static const char *choose_broadcast(const struct editor *e, const json_t *list)
{
    const char *expendable = e->stage->channels[e->now.of.channel].expendable;
    const size_t n = json_array_size(list);
    if (n == 0) {
        return NULL;
    }
    if (e->now.of.channel == STAGE_BRIEF && e->clears == 0) {
        return expendable[0] != '\0' ? expendable : NULL;
    }
    const json_t *chosen = json_array_get(list, run_random(e->stage->run, n));
    return json_string_value(json_object_get(chosen, "broadcast"));
}

static void on_broadcasts(void *data, int status, json_t *answer)
{
    struct editor *e = data;
    const char *id =
        status == 200 ? choose_broadcast(e, json_object_get(answer, "broadcasts")) : NULL;
    char path[128];
    if (id == NULL) {
        end(e, HISTORY_FAIL, NULL);
        return;
    }
    (void)snprintf(e->now.of.broadcast, sizeof(e->now.of.broadcast), "%.16s", id);
    (void)snprintf(path, sizeof(path), "/hls/%s/vod/%s/source.m3u8", name_of(e),
                   e->now.of.broadcast);
    web_get(e->stage->web, edge_of(e), path, ASK_MS, on_playlist, e);
}

bool editor_next(struct editor *e, struct process *p)
{
    char path[64];
    if (e->p != NULL || e->n == SAMPLES_MAX || stage_now_ns(e->stage) < e->due_ns) {
        return false;
    }
    e->p = p;
    unsigned channel = (unsigned)run_random(e->stage->run, 2 * STAGE_WATCHED);
    e->now = (struct sample){.of.channel = channel < STAGE_WATCHED ? channel : STAGE_BRIEF};
    process_invoke(p, e->clears > 0 ? "clear" : "remove", "{:edge \"%s\", :channel %u}",
                   edge_of(e)->name, e->now.of.channel);
    (void)snprintf(path, sizeof(path), "/api/channels/%s/broadcasts", name_of(e));
    web_ask(e->stage->web, edge_of(e), "GET", path, NULL, on_broadcasts, e);
    return true;
}

/* --- The disks --- */

/* Chunks overlap, so that a sample on their border is found. */
static bool contains(FILE *f, const struct sample *s)
{
    static uint8_t chunk[CHUNK_BYTES];
    for (off_t at = 0; fseeko(f, at, SEEK_SET) == 0; at += CHUNK_BYTES - SAMPLE_BYTES) {
        size_t n = fread(chunk, 1, CHUNK_BYTES, f);
        if (memmem(chunk, n, s->bytes, SAMPLE_BYTES) != NULL) {
            return true;
        }
        if (n < CHUNK_BYTES) {
            break;
        }
    }
    return false;
}

/* Only in its broadcast's folder: all broadcasts show the same picture. */
static unsigned files_with(const struct host *host, const struct sample *s)
{
    char folder[256], path[512];
    unsigned found = 0;
    (void)snprintf(folder, sizeof(folder), "%s/data/store/%.2s/%s", host->disk, s->of.broadcast,
                   s->of.broadcast);
    DIR *dir = opendir(folder);
    for (const struct dirent *entry; dir != NULL && (entry = readdir(dir)) != NULL;) {
        (void)snprintf(path, sizeof(path), "%s/%s", folder, entry->d_name);
        FILE *f = fopen(path, "re");
        if (f != NULL) {
            found += contains(f, s);
            (void)fclose(f);
        }
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    return found;
}

bool editor_search(struct editor *e, struct process *p, bool patient)
{
    const struct hosts *hosts = run_hosts(e->stage->run);
    if (e->p == NULL && e->clears < CLEARS) {
        e->clears++;
        e->due_ns = 0;
        (void)editor_next(e, p);
    }
    if (e->p != NULL) {
        return false;
    }
    for (unsigned pass = !patient; pass < 2; pass++) {
        for (unsigned i = 0; i < e->n * HOSTS_MAX; i++) {
            const struct host *host = &hosts->at[i % HOSTS_MAX];
            const struct sample *s = &e->samples[i / HOSTS_MAX];
            unsigned found = host->member ? files_with(host, s) : 0;
            if (pass == 0 && found > 0) {
                return false;
            }
            if (pass == 1 && host->member) {
                process_invoke(p, "disk", "{:node \"%s\"}", host->name);
                process_end(p, HISTORY_OK, NULL,
                            "{:node \"%s\", :channel %u, :broadcast \"%s\", :msn %" PRIu64
                            ", :found %u}",
                            host->name, s->of.channel, s->of.broadcast, s->of.msn, found);
            }
        }
    }
    return true;
}
