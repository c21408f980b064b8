/* Events of `weir.lifecycle`. They name no node, encoder, file or member of the staff. */
#include <inttypes.h>

#include "nodes/maintenance/events/json.h"
#include "nodes/runtime/json/out.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/standing.h"
#include "views/lifecycle/lifecycle.h"

#define BODY(name) WEIR__LIFECYCLE_RECORD__BODY_##name

static const struct lifecycle_outcome *outcome_of(const struct event_input *in)
{
    return in->event->outcome;
}

static void put_id(struct bytes *out, const char *name, uint64_t id)
{
    bytes_printf(out, ",\"%s\":\"%016" PRIx64 "\"", name, id);
}

static void put_broadcast(struct bytes *out, const struct event_input *in, const void *record)
{
    (void)record;
    put_id(out, "broadcast", outcome_of(in)->broadcast);
}

static void put_division(struct bytes *out, const struct event_input *in, const void *record)
{
    put_broadcast(out, in, record);
    put_id(out, "previous", outcome_of(in)->divided);
}

static void put_claim(struct bytes *out, const struct event_input *in, const void *record)
{
    if (outcome_of(in)->divided != 0) {
        put_division(out, in, record);
    } else {
        put_broadcast(out, in, record);
    }
    if (outcome_of(in)->is_rerun) {
        bytes_printf(out, ",\"rerun\":true");
    }
}

/* Consumers pair the end with the start by `broadcast`. */
static void put_end(struct bytes *out, const struct event_input *in, const void *record)
{
    const struct lifecycle_outcome *outcome = outcome_of(in);
    (void)record;
    put_id(out, "broadcast", outcome->first);
    if (outcome->broadcast != outcome->first) {
        put_id(out, "last_broadcast", outcome->broadcast);
    }
}

static const char *name_of_claim(const struct event_input *in, const void *record)
{
    (void)record;
    return outcome_of(in)->began ? "stream_start" : "stream_resumed";
}

static const char *name_of_trash(const struct event_input *in, const void *record)
{
    const Weir__LifecycleRecord *r = record;
    (void)in;
    return r->broadcast_trash->restore ? "broadcast_restored" : "broadcast_trashed";
}

static void put_clip(struct bytes *out, const struct event_input *in, const void *record)
{
    const Weir__ClipCreate *m = ((const Weir__LifecycleRecord *)record)->clip_create;
    bool is_hidden = accounts_hides_author(in->current, m->by, in->event->append_ms);
    put_id(out, "clip", m->id);
    put_id(out, "broadcast", m->broadcast_id);
    json_put_member(out, "title", is_hidden ? "" : m->title);
    json_put_member(out, "by", is_hidden ? "" : m->by);
}

static void put_deleted_clip(struct bytes *out, const struct event_input *in, const void *record)
{
    (void)in;
    put_id(out, "clip", ((const Weir__LifecycleRecord *)record)->clip_delete->id);
}

static const struct event_type types[] = {
    {BODY(SESSION_CLAIM), .more = put_claim, .name_of = name_of_claim},
    {BODY(RENDITION_START), "rendition", "name codecs width height frame_rate_milli bandwidth",
     .more = put_broadcast},
    {BODY(BROADCAST_INFO), "broadcast_info", "title category viewers peak_viewers views",
     .more = put_broadcast},
    {BODY(BROADCAST_END), "stream_end", "reason", .more = put_end},
    {BODY(BROADCAST_DIVIDE), "broadcast_divided", .more = put_division},
    {BODY(BROADCAST_CUT), "broadcast_cut", "from_ms to_ms", .more = put_broadcast},
    {BODY(BROADCAST_TRASH), .more = put_broadcast, .name_of = name_of_trash},
    {BODY(BROADCAST_DELETE), "broadcast_deleted", .more = put_broadcast},
    {BODY(CLIP_CREATE), "clip", "from_ms to_ms", .more = put_clip},
    {BODY(CLIP_DELETE), "clip_deleted", .more = put_deleted_clip},
};

const struct event_source lifecycle_events = {
    .view = VIEW_LIFECYCLE,
    .topic = EVENT_TOPIC_LIFECYCLE,
    .message = &weir__lifecycle_record__descriptor,
    .key = "channel",
    .types = types,
    .n_types = sizeof(types) / sizeof(types[0]),
};
