/* What ingest reads of one channel in the view `lifecycle`, as a home sends it to another node.
 *
 * It is JSON behind a checksum (proto/checksummed.h). Members may be added within a version; a
 * reader refuses any other version.
 *
 *   the copy     version (1), offset, ended (a broadcast, or 0), ended_ms, reason, live (or null)
 *   live         name, broadcast, session (its epoch), session_ms, node, encoder, worker (its
 *                epoch), part_ms, end_us, renditions
 *   a rendition  id, name, target_ms, session, msn and part (the next ones), end_us, segments,
 *                part_target_ms (missing from 0.4); perhaps joins (true), and ends: [crc32c of
 *                the init segment, video ticks, audio ticks] of the newest segment
 *   a segment    [msn, start in microseconds, whether it begins with a key frame]
 *
 * `live` has the published video, and may have floor_msn. While a journal is open, the copy also
 * has recorded: [session, msn, end_us] from recorded_end_past_cuts. It has log_full (true) while
 * the home's allowance is spent (nodes/runtime/log_allowance.h).
 *
 * Ids of 64 bits are written as signed numbers. Other members of `live` are not set. Renditions
 * have the segments of their last minute, and those only their first part. Pure but for reading the
 * view. */
#ifndef NODES_INGEST_TRACKING_CHANNEL_COPY_H
#define NODES_INGEST_TRACKING_CHANNEL_COPY_H

#include "base/bytes.h"
#include "views/lifecycle/lifecycle.h"

#define CHANNEL_COPY_BYTES_MAX (256u << 10)

/* How a channel's newest broadcast has ended. All zero: it runs, or there is none. */
struct channel_end {
    uint64_t broadcast;
    int64_t at_ms;
    char reason[LIFECYCLE_REASON_MAX + 1];
};
void channel_end_read(struct views *views, const char *channel, struct channel_end *ret_end);

/* How much of the source the log has. */
struct recorded_end {
    int64_t session_epoch; /* LIFECYCLE_NO_EPOCH: nothing */
    uint64_t next_msn;
    int64_t end_us;
};
/* `channel` may be NULL. */
struct recorded_end recorded_end_of(const struct lifecycle_channel *channel);
/* The same, but its time is behind all cut video. After a lost journal, a browser sends the later
 * frames again, and no cut applies to its new session. Both channels may be NULL. */
struct recorded_end recorded_end_past_cuts(const struct lifecycle_channel *recorded,
                                           const struct lifecycle_channel *published);

struct channel_copy {
    int64_t offset;                       /* of the view: the next one to fold */
    const struct lifecycle_channel *live; /* NULL: not live */
    struct recorded_end recorded;
    struct channel_end end;
    bool is_log_full;
    struct channel_memory *memory; /* of `live`, after channel_copy_parse */
};

/* Takes any state of the view. `out` is empty. WEIR_ENOMEM, WEIR_ETOOBIG. */
int channel_copy_write(const struct channel_copy *copy, struct bytes *out);
/* WEIR_EPROTO, WEIR_ENOMEM. */
int channel_copy_parse(const uint8_t *data, size_t len, struct channel_copy *ret_copy);
/* Frees what channel_copy_parse has allocated, and zeroes the copy. */
void channel_copy_close(struct channel_copy *copy);

#endif
