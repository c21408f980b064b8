#include "broadcasts.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/lifecycle.pb-c.h"
#include "records.h"

#define SEGMENT_MS  INT64_C(500)
#define OBJECT_SIZE 64

static char node[] = "n1";
static char *nodes[] = {node};

static struct {
    uint64_t id, next_msn;
    int64_t session, worker;
} live;

/* Returns the record's offset. */
static int64_t put_accepted(const ProtobufCMessage *body)
{
    assert_int_equal(put(body), VERDICT_OK);
    return feed.offset;
}

static void start_source(void)
{
    char object[OBJECT_SIZE];
    Weir__RenditionStart m = WEIR__RENDITION_START__INIT;
    (void)snprintf(object, sizeof(object), "%016" PRIx64 "/init.mp4", live.id);
    m.worker_epoch = live.worker;
    m.name = message_text("source");
    m.codecs = message_text("avc1.64001f,mp4a.40.2");
    m.width = 1280;
    m.height = 720;
    m.frame_rate_milli = 30000;
    m.bandwidth = 3000000;
    m.init_object = object;
    m.init_size = 700;
    m.init_nodes = nodes;
    m.n_init_nodes = 1;
    m.part_target_ms = 510;
    m.target_duration_ms = 2000;
    (void)put_accepted(&m.base);
}

void go_live(uint64_t id)
{
    Weir__SessionClaim claim = WEIR__SESSION_CLAIM__INIT;
    Weir__TranscodeAssign assignment = WEIR__TRANSCODE_ASSIGN__INIT;
    live.id = claim.broadcast_id = id;
    live.next_msn = 0;
    claim.node = assignment.node = node;
    live.session = assignment.session_epoch = put_accepted(&claim.base);
    live.worker = put_accepted(&assignment.base);
    start_source();
}

static void add_segment(void)
{
    char object[OBJECT_SIZE];
    Weir__PartCommitted m = WEIR__PART_COMMITTED__INIT;
    m.worker_epoch = live.worker;
    m.msn = live.next_msn++;
    (void)snprintf(object, sizeof(object), "%016" PRIx64 "/%" PRIu64 ".m4s", live.id, m.msn);
    m.start_us = (int64_t)m.msn * SEGMENT_MS * 1000;
    m.duration_us = SEGMENT_MS * 1000;
    m.size = 1000;
    m.independent = m.last = true;
    m.object = object;
    m.nodes = nodes;
    m.n_nodes = 1;
    m.wall_ms = feed.now_ms;
    feed.now_ms += SEGMENT_MS;
    (void)put_accepted(&m.base);
}

void play_for(int64_t ms)
{
    for (int64_t played_ms = 0; played_ms < ms; played_ms += SEGMENT_MS) {
        add_segment();
    }
}

void end_broadcast(void)
{
    Weir__BroadcastEnd m = WEIR__BROADCAST_END__INIT;
    m.session_epoch = live.session;
    m.reason = message_text("unpublished");
    (void)put_accepted(&m.base);
}

void cut_video(uint64_t id, int64_t from_ms, int64_t to_ms)
{
    Weir__BroadcastCut m = WEIR__BROADCAST_CUT__INIT;
    m.broadcast_id = id;
    m.from_ms = from_ms;
    m.to_ms = to_ms;
    (void)put_accepted(&m.base);
}

void trash_video(uint64_t id)
{
    Weir__BroadcastTrash m = WEIR__BROADCAST_TRASH__INIT;
    m.broadcast_id = id;
    m.by = message_text(CHANNEL);
    (void)put_accepted(&m.base);
}

void delete_video(uint64_t id)
{
    Weir__BroadcastDelete m = WEIR__BROADCAST_DELETE__INIT;
    m.broadcast_id = id;
    m.by = message_text(CHANNEL);
    (void)put_accepted(&m.base);
}
