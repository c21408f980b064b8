#include "jepsen/workloads/reader.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "jepsen/workloads/sampler.h"
#include "net/http.h"

#define BLOCKING_MS 8000 /* edges answer after three target durations */
#define PART_MS     3000
#define PATH_SIZE   192

static struct reader_view *view_of(struct reader *r)
{
    return &r->views[r->channel][r->rendition];
}

static const char *edge_name(const struct reader *r)
{
    return stage_edge(r->stage, r->edge)->name;
}

static uint64_t number_of(const struct hls_part *part)
{
    return part->msn << PART_BITS | part->part;
}

static const struct reader_part *known(const struct reader_view *v, uint64_t number)
{
    unsigned n = v->n < READER_KNOWN ? v->n : READER_KNOWN;
    for (unsigned i = 0; i < n; i++) {
        if (v->parts[i].number == number) {
            return &v->parts[i];
        }
    }
    return NULL;
}

static void failed(struct reader *r, const char *why)
{
    process_end(r->p, HISTORY_FAIL, why, "{:edge \"%s\", :channel %u, :rendition \"%s\"}",
                edge_name(r), r->channel, stage_renditions[r->rendition]);
}

/* --- The parts --- */

static size_t put_part(char *out, size_t size, const struct hls_part *part,
                       const struct reader_part *k)
{
    char session[16] = "nil";
    if (k == NULL) {
        return str_print(out, size, " [%" PRIu64 " %u nil nil nil]", part->msn, part->part);
    }
    if (k->session != 0) {
        (void)snprintf(session, sizeof(session), "%u", k->session);
    }
    return str_print(out, size, " [%" PRIu64 " %u %" PRIu32 " %s %" PRIu32 "]", part->msn,
                     part->part, k->crc, session, k->size);
}

static void finish(struct reader *r)
{
    const struct hls_playlist *p = &r->playlist;
    struct reader_view *v = view_of(r);
    char where[96] = "", last[32] = "";
    size_t at = 0;
    for (unsigned i = 0; i < p->n_parts && at < READER_TEXT - 96; i++) {
        at += put_part(r->text + at, READER_TEXT - at, &p->parts[i],
                       known(v, number_of(&p->parts[i])));
    }
    run_broadcast_read(r->stage->run);
    r->text[at] = '\0';
    if (p->hinted && !p->ended) {
        (void)snprintf(where, sizeof(where), ", :offset %" PRIu64 ", :hash %" PRIu32,
                       number_of(&p->next), r->hash);
    }
    if (p->n_segments > 0) {
        (void)snprintf(last, sizeof(last), ", :last %" PRIu64, p->segments[p->n_segments - 1].msn);
    }
    r->may_sample = true;
    process_end(r->p, HISTORY_OK, NULL,
                "{:edge \"%s\", :channel %u, :rendition \"%s\", :broadcast \"%s\", :first %" PRIu64
                ", :parts [%s], :frames [%s]%s%s%s%s}",
                edge_name(r), r->channel, stage_renditions[r->rendition], p->broadcast, p->first,
                at > 0 ? r->text + 1 : "", r->frames_text, where, last,
                p->ended ? ", :ended true" : "", r->channel == STAGE_BRIEF ? ", :brief true" : "");
}

static void fetch_more(struct reader *r);

static void on_part(void *data, int status, struct http_body *body)
{
    struct reader *r = data;
    struct reader_view *v = view_of(r);
    unsigned sessions[HLS_MARKS_MAX];
    if (status == 200 && body != NULL) {
        struct reader_part *k = &v->parts[v->n++ % READER_KNOWN];
        unsigned n = hls_sessions(body->data, body->len, sessions);
        *k = (struct reader_part){.number = number_of(&r->playlist.parts[r->fetched]),
                                  .crc = crc32c(0, body->data, body->len),
                                  .size = (uint32_t)body->len,
                                  .session = n > 0 ? sessions[n - 1] : 0};
        hls_put_frames(&r->frames, r->playlist.parts[r->fetched].msn, body->data, body->len);
        r->stage->channels[r->channel].seen_ns = stage_now_ns(r->stage);
    }
    r->fetched = status < 0 ? r->playlist.n_parts : r->fetched + 1;
    fetch_more(r);
}

static void fetch_more(struct reader *r)
{
    const struct hls_playlist *p = &r->playlist;
    char path[PATH_SIZE];
    while (r->fetched < p->n_parts && known(view_of(r), number_of(&p->parts[r->fetched])) != NULL) {
        r->fetched++;
    }
    if (r->fetched == p->n_parts) {
        finish(r);
        return;
    }
    (void)snprintf(path, sizeof(path), "/hls/%s/%s/%s/part-%" PRIu64 ".%u.m4s",
                   r->stage->channels[r->channel].name, p->broadcast,
                   stage_renditions[r->rendition], p->parts[r->fetched].msn,
                   p->parts[r->fetched].part);
    web_get(r->stage->web, stage_edge(r->stage, r->edge), path, PART_MS, on_part, r);
}

/* --- The playlist --- */

static void on_playlist(void *data, int status, struct http_body *body)
{
    struct reader *r = data;
    struct reader_view *v = view_of(r);
    if (status != 200 || body == NULL) {
        char why[32];
        v->known = false;
        v->n = 0; /* after a failure, a part may have other bytes */
        (void)snprintf(why, sizeof(why), "status %d", status);
        failed(r, status == 404 ? NULL : why);
        return;
    }
    const char *wrong = hls_parse(body->data, body->len, &r->playlist);
    if (wrong != NULL) {
        process_end(r->p, HISTORY_OK, NULL,
                    "{:edge \"%s\", :channel %u, :rendition \"%s\", :malformed \"%s\"}",
                    edge_name(r), r->channel, stage_renditions[r->rendition], wrong);
        return;
    }
    if (strcmp(v->broadcast, r->playlist.broadcast) != 0) {
        v->n = 0;
        memset(v->parts, 0, sizeof(v->parts));
        memcpy(v->broadcast, r->playlist.broadcast, sizeof(v->broadcast));
    }
    v->known = r->playlist.hinted && !r->playlist.ended;
    v->next = r->playlist.next;
    r->hash = hls_hash(body->data, body->len);
    r->fetched = 0;
    r->frames = strbuf_over(r->frames_text, sizeof(r->frames_text));
    fetch_more(r);
}

/* Every second turn is the source of the brief channel, whose playlists are soon gone. */
static void take_turn(struct reader *r)
{
    const unsigned turn = r->at++;
    if (turn % 2 == 1) {
        r->channel = STAGE_BRIEF;
        r->rendition = 0;
        return;
    }
    r->channel = turn / 2 % STAGE_WATCHED;
    r->rendition = turn / 2 / STAGE_WATCHED % STAGE_RENDITIONS;
}

void reader_next(struct reader *r)
{
    struct stage *s = r->stage;
    char path[PATH_SIZE], reload[64] = "";
    bool samples = r->may_sample && run_random(s->run, 2) == 0;
    r->may_sample = false;
    if (samples && sampler_next(r)) {
        return;
    }
    take_turn(r);
    const struct reader_view *v = view_of(r);
    /* The next part of a brief broadcast may never come. */
    if (v->known && r->channel != STAGE_BRIEF && run_random(s->run, 3) != 0) {
        (void)snprintf(reload, sizeof(reload), "?_HLS_msn=%" PRIu64 "&_HLS_part=%u", v->next.msn,
                       v->next.part);
    }
    (void)snprintf(path, sizeof(path), "/hls/%s/%s.m3u8%s", s->channels[r->channel].name,
                   stage_renditions[r->rendition], reload);
    process_invoke(r->p, "playlist", "{:edge \"%s\", :channel %u, :rendition \"%s\"}", edge_name(r),
                   r->channel, stage_renditions[r->rendition]);
    web_get(s->web, stage_edge(s, r->edge), path, BLOCKING_MS, on_playlist, r);
}
