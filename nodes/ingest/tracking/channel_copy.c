#include "nodes/ingest/tracking/channel_copy.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "net/json/text.h"
#include "nodes/runtime/json/build.h"
#include "proto/checksummed.h"

#define VERSION 1
#define SPAN_US 60000000 /* more than a backlog holds */

#define COPY_FORMAT      "{s:i, s:I, s:I, s:I, s:s, s:o}"
#define LIVE_FORMAT      "{s:s, s:I, s:I, s:I, s:s, s:s, s:I, s:I, s:I, s:o}"
#define FIRST            "first_broadcast" /* one more member of it, after a division */
#define FLOOR            "floor_msn"       /* another one, after an incomplete journal */
#define LOG_FULL         "log_full"
#define RECORDED         "recorded"
#define RECORDED_FORMAT  "[I, I, I]"
#define RENDITION_FORMAT "{s:i, s:s, s:i, s:I, s:I, s:i, s:I, s:o}"
#define PART_TARGET      "part_target_ms"
#define PAUSED           "paused" /* one more member of it, during a pause */
#define JOINS            "joins"  /* another one, if its session has joined */
#define ENDS             "ends"   /* of its newest segment, if they are known */
#define ENDS_FORMAT      "[I, i, i]"
#define SEGMENT_FORMAT   "[I, I, b]" /* number, start, whether it begins with a key frame */

struct rendition_memory {
    struct lifecycle_rendition rendition;
    struct lifecycle_segment segments[LIFECYCLE_RING_SEGMENTS];
    struct lifecycle_part first_parts[LIFECYCLE_RING_SEGMENTS];
};

struct channel_memory {
    struct lifecycle_channel channel;
    struct rendition_memory renditions[];
};

static int take_newest(void *data, const struct lifecycle_broadcast *b)
{
    if (lifecycle_is_upload(b)) {
        return 0;
    }
    struct channel_end *end = data;
    if (b->reason[0] != '\0') {
        end->broadcast = b->id;
        end->at_ms = b->ended_ms;
        memcpy(end->reason, b->reason, sizeof(end->reason));
    }
    return 1;
}

void channel_end_read(struct views *views, const char *channel, struct channel_end *ret_end)
{
    *ret_end = (struct channel_end){0};
    (void)lifecycle_broadcasts(views, channel, take_newest, ret_end);
}

struct recorded_end recorded_end_of(const struct lifecycle_channel *channel)
{
    const struct lifecycle_rendition *source =
        channel != NULL ? lifecycle_rendition_by_id(channel, 0) : NULL;
    if (source == NULL) {
        return (struct recorded_end){.session_epoch = LIFECYCLE_NO_EPOCH};
    }
    return (struct recorded_end){source->session_epoch, source->next_msn, source->end_us};
}

struct recorded_end recorded_end_past_cuts(const struct lifecycle_channel *recorded,
                                           const struct lifecycle_channel *published)
{
    struct recorded_end end = recorded_end_of(recorded);
    const struct recorded_end shown = recorded_end_of(published);
    const int64_t cut_us = published != NULL ? MIN(published->cut_us, shown.end_us) : 0;
    if (cut_us > end.end_us) {
        end.session_epoch = shown.session_epoch;
        end.end_us = cut_us;
    }
    return end;
}

/* --- Writing --- */

static json_t *with_join(json_t *o, const struct lifecycle_rendition *r)
{
    if (r->session_joins) {
        o = json_with_field(o, JOINS, json_true());
    }
    const struct lifecycle_ends *e =
        r->n_segments > 0 ? &r->segments[r->n_segments - 1]->ends : NULL;
    if (e == NULL || e->init_crc32c == 0) {
        return o;
    }
    return json_with_field(
        o, ENDS,
        json_pack(ENDS_FORMAT, (json_int_t)e->init_crc32c, e->video_ticks, e->audio_ticks));
}

static json_t *rendition_json(const struct lifecycle_rendition *r)
{
    json_t *segments = json_array();
    for (unsigned i = 0; i < r->n_segments; i++) {
        const struct lifecycle_segment *s = r->segments[i];
        int has_key = s->parts == NULL || s->parts[0].independent;
        if (r->end_us - s->start_us <= SPAN_US || i + 1 == r->n_segments) {
            segments = json_with_element(segments, json_pack(SEGMENT_FORMAT, (json_int_t)s->msn,
                                                             (json_int_t)s->start_us, has_key));
        }
    }
    json_t *o = json_pack(RENDITION_FORMAT, "id", (int)r->id, "name", r->name, "target_ms",
                          (int)r->target_duration_ms, "session", (json_int_t)r->session_epoch,
                          "msn", (json_int_t)r->next_msn, "part", (int)r->next_part, "end_us",
                          (json_int_t)r->end_us, "segments", segments);
    if ((r->is_paused && json_object_set_new(o, PAUSED, json_true()) != 0) ||
        (r->part_target_ms != 0 &&
         json_object_set_new(o, PART_TARGET, json_integer(r->part_target_ms)) != 0)) {
        json_decref(o);
        return NULL;
    }
    return with_join(o, r);
}

static json_t *live_json(const struct lifecycle_channel *c)
{
    if (c == NULL) {
        return json_null();
    }
    json_t *renditions = json_array();
    for (unsigned i = 0; i < c->n_renditions; i++) {
        renditions = json_with_element(renditions, rendition_json(c->renditions[i]));
    }
    json_t *o = json_pack(LIVE_FORMAT, "name", c->name, "broadcast", (json_int_t)c->broadcast.id,
                          "session", (json_int_t)c->session_epoch, "session_ms",
                          (json_int_t)c->session_ms, "node", c->session_node, "encoder", c->encoder,
                          "worker", (json_int_t)c->worker_epoch, "part_ms", (json_int_t)c->part_ms,
                          "end_us", (json_int_t)c->end_us, "renditions", renditions);
    if (c->first_broadcast != c->broadcast.id) {
        o = json_with_field(o, FIRST, json_integer((json_int_t)c->first_broadcast));
    }
    if (c->floor_msn != 0) {
        o = json_with_field(o, FLOOR, json_integer((json_int_t)c->floor_msn));
    }
    return o;
}

static json_t *copy_json(const struct channel_copy *copy)
{
    const struct recorded_end *r = &copy->recorded;
    json_t *o =
        json_pack(COPY_FORMAT, "version", VERSION, "offset", (json_int_t)copy->offset, "ended",
                  (json_int_t)copy->end.broadcast, "ended_ms", (json_int_t)copy->end.at_ms,
                  "reason", copy->end.reason, "live", live_json(copy->live));
    if (copy->is_log_full) {
        o = json_with_field(o, LOG_FULL, json_true());
    }
    if (copy->live == NULL || !copy->live->journal.is_open) {
        return o;
    }
    return json_with_field(o, RECORDED,
                           json_pack(RECORDED_FORMAT, (json_int_t)r->session_epoch,
                                     (json_int_t)r->next_msn, (json_int_t)r->end_us));
}

int channel_copy_write(const struct channel_copy *copy, struct bytes *out)
{
    json_t *o = copy_json(copy);
    char *text = json_to_text(o, JSON_COMPACT);
    json_decref(o);
    if (text == NULL) {
        return WEIR_ENOMEM;
    }
    checksummed_begin(out);
    bytes_put(out, text, strlen(text));
    checksummed_end(out);
    free(text);
    return bytes_error(out);
}

/* --- Reading --- */

static bool parse_segments(const json_t *list, struct rendition_memory *m)
{
    struct lifecycle_rendition *r = &m->rendition;
    if (json_array_size(list) > LIFECYCLE_RING_SEGMENTS) {
        return false;
    }
    r->n_segments = (unsigned)json_array_size(list);
    for (unsigned i = 0; i < r->n_segments; i++) {
        json_int_t msn = 0, start_us = 0;
        int has_key = 0;
        if (json_unpack(json_array_get(list, i), SEGMENT_FORMAT, &msn, &start_us, &has_key) != 0) {
            return false;
        }
        m->first_parts[i].independent = has_key != 0;
        m->segments[i] = (struct lifecycle_segment){
            .msn = (uint64_t)msn, .start_us = start_us, .n_parts = 1, .parts = &m->first_parts[i]};
        r->segments[i] = &m->segments[i];
    }
    return true;
}

static void parse_join(json_t *o, struct lifecycle_rendition *r)
{
    json_int_t crc = 0;
    int video = 0, audio = 0;
    r->session_joins = json_object_get(o, JOINS) != NULL;
    if (r->n_segments > 0 &&
        json_unpack(json_object_get(o, ENDS), ENDS_FORMAT, &crc, &video, &audio) == 0) {
        r->segments[r->n_segments - 1]->ends = (struct lifecycle_ends){(uint32_t)crc, video, audio};
    }
}

static bool parse_rendition(json_t *o, struct rendition_memory *m)
{
    struct lifecycle_rendition *r = &m->rendition;
    json_int_t session = 0, msn = 0, end_us = 0;
    int id = 0, target_ms = 0, part = 0;
    const char *name = NULL;
    json_t *segments = NULL;
    if (json_unpack(o, RENDITION_FORMAT, "id", &id, "name", &name, "target_ms", &target_ms,
                    "session", &session, "msn", &msn, "part", &part, "end_us", &end_us, "segments",
                    &segments) != 0) {
        return false;
    }
    r->id = (uint32_t)id;
    r->target_duration_ms = (uint32_t)target_ms;
    r->part_target_ms = (uint32_t)json_integer_value(json_object_get(o, PART_TARGET));
    r->session_epoch = session;
    r->next_msn = (uint64_t)msn;
    r->next_part = (uint32_t)part;
    r->end_us = end_us;
    r->is_paused = json_object_get(o, PAUSED) != NULL;
    if (!str_copy(r->name, sizeof(r->name), name) || !parse_segments(segments, m)) {
        return false;
    }
    parse_join(o, r);
    return true;
}

/* `m` has room for its renditions. */
static bool parse_channel(json_t *o, struct channel_memory *m)
{
    struct lifecycle_channel *c = &m->channel;
    json_int_t broadcast = 0, session = 0, session_ms = 0, worker = 0, part_ms = 0, end_us = 0;
    const char *name = NULL, *node = NULL, *encoder = NULL;
    json_t *renditions = NULL;
    if (json_unpack(o, LIVE_FORMAT, "name", &name, "broadcast", &broadcast, "session", &session,
                    "session_ms", &session_ms, "node", &node, "encoder", &encoder, "worker",
                    &worker, "part_ms", &part_ms, "end_us", &end_us, "renditions",
                    &renditions) != 0) {
        return false;
    }
    const json_t *first = json_object_get(o, FIRST);
    c->broadcast.id = (uint64_t)broadcast;
    c->first_broadcast = (uint64_t)(first != NULL ? json_integer_value(first) : broadcast);
    c->session_epoch = session;
    c->session_ms = session_ms;
    c->worker_epoch = worker;
    c->floor_msn = (uint64_t)json_integer_value(json_object_get(o, FLOOR));
    c->part_ms = part_ms;
    c->end_us = end_us;
    c->n_renditions = (unsigned)json_array_size(renditions);
    for (unsigned i = 0; i < c->n_renditions; i++) {
        c->renditions[i] = &m->renditions[i].rendition;
        if (!parse_rendition(json_array_get(renditions, i), &m->renditions[i])) {
            return false;
        }
    }
    return str_copy(c->name, sizeof(c->name), name) &&
           str_copy(c->session_node, sizeof(c->session_node), node) &&
           str_copy(c->encoder, sizeof(c->encoder), encoder);
}

static int parse_live(json_t *o, struct channel_copy *copy)
{
    size_t n = json_array_size(json_object_get(o, "renditions"));
    if (n > LIFECYCLE_RENDITIONS_MAX) {
        return WEIR_EPROTO;
    }
    struct channel_memory *m = calloc(1, sizeof(*m) + n * sizeof(m->renditions[0]));
    if (m == NULL) {
        return WEIR_ENOMEM;
    }
    if (!parse_channel(o, m)) {
        free(m);
        return WEIR_EPROTO;
    }
    copy->memory = m;
    copy->live = &m->channel;
    return 0;
}

static void parse_recorded(json_t *list, struct channel_copy *copy)
{
    json_int_t session = 0, msn = 0, end_us = 0;
    if (copy->memory == NULL || json_unpack(list, RECORDED_FORMAT, &session, &msn, &end_us) != 0) {
        copy->recorded = recorded_end_of(copy->live);
        return;
    }
    copy->memory->channel.journal.is_open = true;
    copy->recorded = (struct recorded_end){session, (uint64_t)msn, end_us};
}

static int parse_copy(json_t *o, struct channel_copy *ret_copy)
{
    struct channel_copy copy = {0};
    json_int_t offset = 0, ended = 0, ended_ms = 0;
    int version = 0;
    const char *reason = NULL;
    json_t *live = NULL;
    if (json_unpack(o, COPY_FORMAT, "version", &version, "offset", &offset, "ended", &ended,
                    "ended_ms", &ended_ms, "reason", &reason, "live", &live) != 0 ||
        version != VERSION || !str_copy(copy.end.reason, sizeof(copy.end.reason), reason)) {
        return WEIR_EPROTO;
    }
    copy.offset = offset;
    copy.is_log_full = json_object_get(o, LOG_FULL) != NULL;
    copy.end.broadcast = (uint64_t)ended;
    copy.end.at_ms = ended_ms;
    int rc = json_is_null(live) ? 0 : parse_live(live, &copy);
    if (rc == 0) {
        parse_recorded(json_object_get(o, RECORDED), &copy);
        *ret_copy = copy;
    }
    return rc;
}

int channel_copy_parse(const uint8_t *data, size_t len, struct channel_copy *ret_copy)
{
    if (!checksummed_is_intact(data, len)) {
        return WEIR_EPROTO;
    }
    json_t *o = json_loadb((const char *)data + CHECKSUMMED_HEAD, len - CHECKSUMMED_HEAD, 0, NULL);
    int rc = parse_copy(o, ret_copy);
    json_decref(o);
    return rc;
}

void channel_copy_close(struct channel_copy *copy)
{
    free(copy->memory);
    *copy = (struct channel_copy){0};
}
