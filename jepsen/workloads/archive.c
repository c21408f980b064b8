#include "jepsen/workloads/archive.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "jepsen/history/memory.h"
#include "jepsen/workloads/copies.h"
#include "jepsen/workloads/editor.h"
#include "jepsen/workloads/publisher.h"
#include "jepsen/workloads/reader.h"
#include "net/http.h"

#define LAST_MS    4000  /* how long the last publisher of a channel stays */
#define SETTLE_MS  30000 /* until every edge has folded every end */
#define ERASE_MS   10000
#define COPY_MS    60000 /* until the homes have all segments */
#define PENDING_MS 30000 /* until the disks have all video */
#define PAUSE_MS   300
#define TRIES      10
#define ASK_MS     5000
#define PATH_SIZE  192
#define TEXT_MAX   (512u << 10)
#define BROADCASTS 100 /* an edge lists at most this many per channel */
#define MS_NS      UINT64_C(1000000)

enum phase {
    IDLE,
    LEAVING,  /* publishers leave */
    LAST,     /* each channel is published once more */
    SETTLING, /* until no edge reports a live channel */
    READING,
    COUNTING,  /* until the homes of a divided cluster have what was read */
    SEARCHING, /* until no disk has removed video */
    DONE
};

/* The final reads of one edge: a chain of requests. */
struct chain {
    struct archive *archive;
    struct process *p;
    unsigned edge;
    bool quiet[STAGE_CHANNELS]; /* not live, according to this edge */
    bool asking, over;
    unsigned channel, broadcast, rendition;
    char ids[BROADCASTS][20];
    unsigned n_ids;
    struct hls_playlist playlist;
    uint32_t segment;   /* position of the next one */
    uint32_t stand_ins; /* the source's segments in a lower rendition; read from the source */
    uint32_t hash;
    unsigned tries;
    uint64_t again_ns; /* time of the retry; 0: not waiting */
    void (*again)(struct chain *c);
    char *text; /* TEXT_MAX */
    size_t len;
    struct strbuf frames, timeline; /* of the source; each over TEXT_MAX */
};

struct archive {
    struct stage *stage;
    enum phase phase;
    uint64_t since_ns;
    bool last_begun[STAGE_CHANNELS], last_done[STAGE_CHANNELS];
    struct chain chains[HOSTS_MAX];
    struct copies copies;
    uint64_t count_ns; /* time of the next count */
};

int archive_new(struct stage *s, struct archive **ret_archive, struct error *err)
{
    struct archive *a = calloc(1, sizeof(*a));
    if (a == NULL) {
        return error_set(err, WEIR_ENOMEM, "no memory");
    }
    a->stage = s;
    for (unsigned i = 0; i < s->n_readers; i++) {
        a->chains[i] = (struct chain){.archive = a, .edge = i, .p = run_process(s->run, i)};
        a->chains[i].text = memory_need(malloc(TEXT_MAX));
        a->chains[i].frames.text = memory_need(malloc(TEXT_MAX));
        a->chains[i].timeline.text = memory_need(malloc(TEXT_MAX));
    }
    *ret_archive = a;
    return 0;
}

void archive_free(struct archive *a)
{
    if (a != NULL) {
        for (unsigned i = 0; i < HOSTS_MAX; i++) {
            free(a->chains[i].text);
            free(a->chains[i].frames.text);
            free(a->chains[i].timeline.text);
        }
        copies_close(&a->copies);
        free(a);
    }
}

static void enter(struct archive *a, enum phase phase)
{
    a->phase = phase;
    a->since_ns = stage_now_ns(a->stage);
}

static const char *edge_name(const struct chain *c)
{
    return stage_edge(c->archive->stage, c->edge)->name;
}

static const char *channel_name(const struct chain *c)
{
    return c->archive->stage->channels[c->channel].name;
}

static void get(struct chain *c, const char *path, web_bytes_cb cb)
{
    web_get(c->archive->stage->web, stage_edge(c->archive->stage, c->edge), path, ASK_MS, cb, c);
}

/* False: too many failures. */
static bool try_again(struct chain *c, void (*again)(struct chain *c))
{
    if (++c->tries >= TRIES) {
        c->tries = 0;
        return false;
    }
    c->again = again;
    c->again_ns = stage_now_ns(c->archive->stage) + PAUSE_MS * MS_NS;
    return true;
}

/* --- Segments and playlists of a broadcast --- */

static void next_vod(struct chain *c);
static void next_channel(struct chain *c);

static void at_vod(const struct chain *c, char *out, size_t size)
{
    (void)snprintf(out, size, "{:edge \"%s\", :channel %u, :broadcast \"%s\", :rendition \"%s\"",
                   edge_name(c), c->channel, c->ids[c->broadcast], stage_renditions[c->rendition]);
}

static void vod_end(struct chain *c, enum history_type type, const char *error, const char *more)
{
    char text[160];
    at_vod(c, text, sizeof(text));
    process_end(c->p, type, error, "%s%s}", text, more);
    c->tries = 0;
    c->rendition++;
    next_vod(c);
}

static void next_segment(struct chain *c);

static void put_segment(struct chain *c, bool gone, const struct http_body *body)
{
    uint64_t msn = c->playlist.segments[c->segment].msn;
    unsigned sessions[HLS_MARKS_MAX];
    unsigned n = body != NULL ? hls_sessions(body->data, body->len, sessions) : 0;
    char *out = c->text + c->len, marks[12 * HLS_MARKS_MAX + 1] = "";
    size_t at = 0;
    for (unsigned i = 0; i < n; i++) {
        at += str_print(marks + at, sizeof(marks) - at, "%s%u", i > 0 ? " " : "", sessions[i]);
    }
    char content[40] = "nil nil";
    if (body != NULL) {
        (void)snprintf(content, sizeof(content), "%zu %" PRIu32, body->len,
                       crc32c(0, body->data, body->len));
    } else if (c->playlist.segments[c->segment].unrecorded) {
        (void)snprintf(content, sizeof(content), "nil :gap");
    }
    bool fits =
        str_format(out, TEXT_MAX - c->len, "%s[%" PRIu64 " %s [%s] %" PRIu32 "%s]",
                   c->len > 0 ? " " : "", msn, gone ? "nil :gone" : content, marks, c->segment,
                   c->playlist.segments[c->segment].discontinuity ? " :discontinuity" : "");
    if (!fits) {
        run_failed(c->archive->stage->run, "too many segments for the reader");
        return;
    }
    c->len += strlen(out);
}

static void expect_copies(const struct chain *c, const struct http_body *body)
{
    struct copies_segment s = {.channel = channel_name(c),
                               .rendition = stage_renditions[c->rendition],
                               .msn = c->playlist.segments[c->segment].msn};
    memcpy(s.broadcast, c->ids[c->broadcast], sizeof(s.broadcast));
    copies_expect(&c->archive->copies, &s, body->data, body->len);
}

static void on_segment(void *data, int status, struct http_body *body)
{
    struct chain *c = data;
    bool good = status == 200 && body != NULL;
    if (!good && status != 410 && try_again(c, next_segment)) {
        return;
    }
    c->tries = 0;
    if (good && c->edge == 0 && run_hosts(c->archive->stage->run)->divided) {
        expect_copies(c, body);
    }
    if (good) {
        hls_put_frames(&c->frames, c->playlist.segments[c->segment].msn, body->data, body->len);
    }
    put_segment(c, status == 410, good ? body : NULL);
    c->segment++;
    next_segment(c);
}

static void put_source(struct strbuf *out, const struct chain *c)
{
    uint64_t us = 0;
    strbuf_printf(out, ", :frames [%s]%s, :starts-ms [0", c->frames.text, c->timeline.text);
    for (uint32_t i = 0; i < c->playlist.n_segments; i++) {
        us += c->playlist.segments[i].duration_us;
        strbuf_printf(out, " %" PRIu64, us / 1000);
    }
    strbuf_put(out, "]");
}

static void vod_done(struct chain *c)
{
    struct strbuf more = strbuf_over(memory_need(malloc(TEXT_MAX)), TEXT_MAX);
    c->text[c->len] = '\0';
    strbuf_printf(&more, ", :hash %" PRIu32 ", :stand-ins %" PRIu32 ", :segments [%s]", c->hash,
                  c->stand_ins, c->text);
    if (c->rendition == 0) {
        put_source(&more, c);
    }
    if (!strbuf_fits(&more) || !strbuf_fits(&c->frames) || !strbuf_fits(&c->timeline)) {
        run_failed(c->archive->stage->run, "too many segments for the reader");
    }
    vod_end(c, HISTORY_OK, NULL, more.text);
    free(more.text);
}

static void next_segment(struct chain *c)
{
    char path[PATH_SIZE];
    const struct hls_playlist *p = &c->playlist;
    for (; c->segment < p->n_segments; c->segment++) {
        const struct hls_segment *s = &p->segments[c->segment];
        if (c->rendition != 0 && (s->source || s->unrecorded)) {
            c->stand_ins++;
        } else if (s->unrecorded) {
            put_segment(c, false, NULL);
        } else {
            break;
        }
    }
    if (c->segment == p->n_segments) {
        vod_done(c);
        return;
    }
    (void)snprintf(path, sizeof(path), "/hls/%s/%s/%s/seg-%" PRIu64 ".m4s", channel_name(c),
                   c->ids[c->broadcast], stage_renditions[c->rendition],
                   p->segments[c->segment].msn);
    get(c, path, on_segment);
}

static void ask_vod(struct chain *c);

static void on_vod(void *data, int status, struct http_body *body)
{
    struct chain *c = data;
    char why[96];
    if (status == 404) {
        vod_end(c, HISTORY_OK, NULL, ", :missing true");
    } else if (status != 200 || body == NULL) {
        if (!try_again(c, ask_vod)) {
            (void)snprintf(why, sizeof(why), "status %d", status);
            vod_end(c, HISTORY_FAIL, why, "");
        }
    } else {
        const char *wrong = hls_parse(body->data, body->len, &c->playlist);
        c->tries = 0;
        if (wrong != NULL || !c->playlist.ended) {
            (void)snprintf(why, sizeof(why), ", :malformed \"%s\"",
                           wrong != NULL ? wrong : "no end");
            vod_end(c, HISTORY_OK, NULL, why);
            return;
        }
        c->hash = hls_hash(body->data, body->len);
        c->segment = 0;
        c->stand_ins = 0;
        c->len = 0;
        c->frames = strbuf_over(c->frames.text, TEXT_MAX);
        next_segment(c);
    }
}

static void ask_vod(struct chain *c)
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "/hls/%s/vod/%s/%s.m3u8", channel_name(c),
                   c->ids[c->broadcast], stage_renditions[c->rendition]);
    get(c, path, on_vod);
}

static void put_ranges(struct strbuf *out, const json_t *timeline, const char *name)
{
    const json_t *list = json_object_get(timeline, name);
    strbuf_printf(out, ", :%s [", name);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *range = json_array_get(list, i);
        const json_t *length = json_object_get(range, "length_ms");
        strbuf_printf(out, "[%" JSON_INTEGER_FORMAT " %" JSON_INTEGER_FORMAT,
                      json_integer_value(json_object_get(range, "from_ms")),
                      json_integer_value(json_object_get(range, "to_ms")));
        if (json_is_integer(length)) {
            strbuf_printf(out, " %" JSON_INTEGER_FORMAT, json_integer_value(length));
        }
        strbuf_put(out, json_is_null(length) ? " nil]" : "]");
    }
    strbuf_put(out, "]");
}

static void ask_timeline(struct chain *c);

static void on_timeline(void *data, int status, json_t *answer)
{
    struct chain *c = data;
    const struct archive *a = c->archive;
    if (status != 200 && status != 404) {
        if (!try_again(c, ask_timeline)) {
            vod_end(c, HISTORY_FAIL, "no timeline", "");
        }
        return;
    }
    c->tries = 0;
    const bool is_pending = json_is_true(json_object_get(answer, "has_pending"));
    if (is_pending && stage_now_ns(a->stage) - a->since_ns < PENDING_MS * MS_NS) {
        (void)try_again(c, ask_timeline);
        return;
    }
    c->timeline = strbuf_over(c->timeline.text, TEXT_MAX);
    put_ranges(&c->timeline, answer, "gaps");
    put_ranges(&c->timeline, answer, "cuts");
    strbuf_put(&c->timeline, is_pending ? ", :pending true" : "");
    ask_vod(c);
}

static void ask_timeline(struct chain *c)
{
    const struct stage *s = c->archive->stage;
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "/api/channels/%s/broadcasts/%s/timeline", channel_name(c),
                   c->ids[c->broadcast]);
    web_ask(s->web, stage_edge(s, c->edge), "GET", path, NULL, on_timeline, c);
}

static void next_vod(struct chain *c)
{
    char text[160];
    if (c->rendition == STAGE_RENDITIONS) {
        c->rendition = 0;
        c->broadcast++;
    }
    if (c->broadcast == c->n_ids) {
        c->channel++;
        next_channel(c);
        return;
    }
    at_vod(c, text, sizeof(text));
    process_invoke(c->p, "vod", "%s}", text);
    if (c->rendition == 0) {
        ask_timeline(c);
    } else {
        ask_vod(c);
    }
}

/* --- Lists of broadcasts --- */

static bool take_ids(struct chain *c, json_t *answer)
{
    json_t *list = json_object_get(answer, "broadcasts"), *one;
    size_t i;
    if (!json_is_array(list)) {
        return false;
    }
    c->n_ids = 0;
    c->len = 0;
    json_array_foreach(list, i, one)
    {
        const char *id = json_string_value(json_object_get(one, "broadcast"));
        if (id != NULL && c->n_ids < BROADCASTS) {
            (void)snprintf(c->ids[c->n_ids++], sizeof(c->ids[0]), "%s", id);
            c->len += str_print(c->text + c->len, TEXT_MAX - c->len,
                                "%s[\"%s\" %" JSON_INTEGER_FORMAT "]", c->len > 0 ? " " : "", id,
                                json_integer_value(json_object_get(one, "duration_ms")));
        }
    }
    c->text[c->len] = '\0';
    return true;
}

static void ask_broadcasts(struct chain *c);

static void on_broadcasts(void *data, int status, json_t *answer)
{
    struct chain *c = data;
    if (status != 200 || !take_ids(c, answer)) {
        if (!try_again(c, ask_broadcasts)) {
            process_end(c->p, HISTORY_FAIL, "not told", "{:edge \"%s\", :channel %u}", edge_name(c),
                        c->channel++);
            next_channel(c);
        }
        return;
    }
    c->tries = 0;
    process_end(c->p, HISTORY_OK, NULL, "{:edge \"%s\", :channel %u, :broadcasts [%s]}",
                edge_name(c), c->channel, c->text);
    c->broadcast = 0;
    c->rendition = 0;
    next_vod(c);
}

static void ask_path(struct chain *c, unsigned channel, web_cb cb)
{
    struct stage *s = c->archive->stage;
    char path[64];
    (void)snprintf(path, sizeof(path), "/api/channels/%s/broadcasts", s->channels[channel].name);
    web_ask(s->web, stage_edge(s, c->edge), "GET", path, NULL, cb, c);
}

static void ask_broadcasts(struct chain *c)
{
    ask_path(c, c->channel, on_broadcasts);
}

static void next_channel(struct chain *c)
{
    struct archive *a = c->archive;
    bool all = true;
    if (c->channel < a->stage->n_channels) {
        process_invoke(c->p, "broadcasts", "{:edge \"%s\", :channel %u}", edge_name(c), c->channel);
        ask_broadcasts(c);
        return;
    }
    c->over = true;
    for (unsigned i = 0; i < a->stage->n_readers; i++) {
        all = all && a->chains[i].over;
    }
    if (all) {
        enter(a, COUNTING);
    }
}

/* --- Waiting for the ends --- */

static void sweep_leaving(struct archive *a)
{
    struct stage *s = a->stage;
    bool all = true;
    for (unsigned i = 0; i < s->n_publishers; i++) {
        struct publisher *pub = &s->publishers[i];
        if (pub->state == PUBLISHER_LIVE && encoder_runs(&pub->encoder)) {
            publisher_leave(pub, true);
        } else if (pub->state == PUBLISHER_LIVE) {
            publisher_next(pub);
        }
        all = all && pub->state == PUBLISHER_AWAY;
    }
    if (all) {
        enter(a, LAST);
    }
}

/* The channel's first publisher publishes once more, until it succeeds. */
static void sweep_last(struct archive *a)
{
    struct stage *s = a->stage;
    bool all = true;
    for (unsigned i = 0; i < s->n_channels; i++) {
        struct publisher *pub = &s->publishers[i];
        if (pub->state == PUBLISHER_AWAY && a->last_begun[i] && pub->proper) {
            a->last_done[i] = true;
        } else if (pub->state == PUBLISHER_AWAY && stage_now_ns(s) > pub->p->next_ns) {
            pub->proper = false;
            a->last_begun[i] = true;
            publisher_dial(pub, pub->node + 1);
        } else if (pub->state == PUBLISHER_LIVE && !encoder_runs(&pub->encoder)) {
            publisher_next(pub);
        } else if (pub->state == PUBLISHER_LIVE &&
                   stage_now_ns(s) > pub->live_ns + LAST_MS * MS_NS) {
            publisher_leave(pub, true);
        }
        all = all && a->last_done[i];
    }
    if (all) {
        enter(a, SETTLING);
    }
}

static void on_quiet(void *data, int status, json_t *answer)
{
    struct chain *c = data;
    c->asking = false;
    c->quiet[c->channel] = status == 200 && json_is_false(json_object_get(answer, "live"));
    c->channel = (c->channel + 1) % c->archive->stage->n_channels;
}

static void begin_reading(struct archive *a)
{
    enter(a, READING);
    for (unsigned i = 0; i < a->stage->n_readers; i++) {
        a->chains[i].channel = 0;
        next_channel(&a->chains[i]);
    }
}

static void sweep_settling(struct archive *a)
{
    bool all = true, asking = false;
    for (unsigned i = 0; i < a->stage->n_readers; i++) {
        struct chain *c = &a->chains[i];
        bool quiet = true;
        for (unsigned k = 0; k < a->stage->n_channels; k++) {
            quiet = quiet && c->quiet[k];
        }
        all = all && quiet;
        if (!quiet && !c->asking) {
            c->asking = true;
            ask_path(c, c->channel, on_quiet);
        }
        asking = asking || c->asking;
    }
    if (!asking && (all || stage_now_ns(a->stage) - a->since_ns > SETTLE_MS * MS_NS)) {
        begin_reading(a);
    }
}

static void sweep_reading(struct archive *a)
{
    for (unsigned i = 0; i < a->stage->n_readers; i++) {
        struct chain *c = &a->chains[i];
        if (c->again_ns != 0 && stage_now_ns(a->stage) > c->again_ns) {
            c->again_ns = 0;
            c->again(c);
        }
    }
}

static void sweep_counting(struct archive *a)
{
    struct run *run = a->stage->run;
    char why[160];
    if (stage_now_ns(a->stage) < a->count_ns) {
        return;
    }
    const struct copies_segment *s = copies_find_lacking(&a->copies, run_hosts(run));
    if (s != NULL && stage_now_ns(a->stage) - a->since_ns < COPY_MS * MS_NS) {
        a->count_ns = stage_now_ns(a->stage) + 3 * PAUSE_MS * MS_NS;
        return;
    }
    if (s != NULL) {
        (void)snprintf(why, sizeof(why), "fewer than %d homes of %s have segment %s/%s/%" PRIu64,
                       COPIES_WANTED, s->channel, s->broadcast, s->rendition, s->msn);
        run_found(run, "copies-missing", why);
    }
    enter(a, SEARCHING);
}

void archive_sweep(struct archive *a)
{
    switch (a != NULL ? a->phase : IDLE) {
    case LEAVING:
        sweep_leaving(a);
        return;
    case LAST:
        sweep_last(a);
        return;
    case SETTLING:
        sweep_settling(a);
        return;
    case READING:
        sweep_reading(a);
        return;
    case COUNTING:
        sweep_counting(a);
        return;
    case SEARCHING:
        if (editor_search(a->stage->editor, a->chains[0].p,
                          stage_now_ns(a->stage) - a->since_ns < ERASE_MS * MS_NS)) {
            enter(a, DONE);
            run_final_done(a->stage->run);
        }
        return;
    case IDLE:
    case DONE:
        return;
    }
}

void archive_begin(struct archive *a)
{
    enter(a, LEAVING);
}
