/* The protocol between ingest, the transcode role and a worker process: frames over one stream, in
 * both directions.
 *
 * The transcode role forwards ingest's frames, and reads only their times. The worker parses the
 * encoder's bytes inside its sandbox.
 *
 * Frame, little endian:
 *    at size field
 *     0    4 crc32c of bytes 4..end
 *     4    4 length of the payload, at most WIRE_PAYLOAD_MAX
 *     8    1 version, WIRE_VERSION
 *     9    1 type, enum wire_type
 *    10    1 track of the encoder, in its configurations and frames; else zero
 *    11    1 zero
 *    12      payload
 *
 * Payloads, little endian:
 *   START         0 4 part ticks    4 4 segment ticks    8 4 low rendition height (0: none)
 *                12 4 low rendition bits per second    16 4 target duration in ms (0: undecided)
 *                20   for renditions 0 and 1: 8 number of the segment that the first key
 *                     frame begins, 8 msn and 4 part of the first part to be sent
 *                60 1 the broadcast has the lower rendition already; may be missing: no
 *                61   may be missing: 8 wall clock at time 0, in ms; 4 target duration of a new
 *                     broadcast (0: its first segment decides); then for each other rendition
 *                     1 number, 16 name, and 20 bytes as above; may be missing: 1 zero, 4 bits of
 *                     what is made on demand, 4 bits of the renditions that begin paused; only
 *                     for even parts: 4 ticks of the GOP before the first key frame (0: none);
 *                     may be missing: 1 flags (1 parts get their ends, 2 mixes to stereo), then
 *                     for each rendition that may join 1 number, 8 its end in ticks, 12 ends
 *   VIDEO_CONFIG, AUDIO_CONFIG   as in codec.h
 *   VIDEO         0 8 dts, ticks    8 4 composition, ticks    12 1 key frame
 *                13   a sample as in MP4
 *   LENT          as VIDEO, but 13 4 offset of the sample in the pool    17 4 its length
 *   AUDIO         0 8 time, samples    8   one frame
 *   FINISH, END, BEAT   nothing
 *   RENDITION     0 1 rendition    1 1 flags (1 discontinuity; above it the bits of enum
 *                     rendition_trait)    2 1 length of codecs    3 1 (1 paused, 2 joins,
 *                     4 RENDITION_SURROUND)
 *                 4 4 width    8 4 height    12 4 bits per second, peak
 *                16 4 frames per 1000 s    20 4 target duration in ms
 *                24 8 number of its first segment    32   codecs, then the init segment
 *   PART          0 1 rendition    1 1 flags (1 independent, 2 last of its segment, 4 ends)
 *                 2 2 number of ranges    4 4 part    8 8 msn    16 8 start, ticks
 *                24 4 duration, ticks    28   ends if flagged, ranges, then bytes. A range is a
 *                     lent picture: 4 where it belongs in these bytes, 4 offset in the pool,
 *                     4 length. Ends are struct wire_ends, 4 for each field
 *   DUE           0 8 ticks. Until a key frame comes, or a picture whose successor is expected
 *                     after this time, the source gets no further part
 *   THUMBNAIL     0 8 msn    8 4 width    12 4 height    16   JPEG
 *   STATS         only workers of earlier versions send it
 *                 0 8 msn    8 4 bits per second    12 4 segment duration in ms
 *                16 4 frames per 1000 s
 *   WARNING       0 4 code, enum wire_warning    4   text
 *   ERROR         0 4 zero    4   text: the stream cannot go on
 *   WATCH         0 4 bits of the renditions whose chunks are wanted
 *                 4 4 those to repeat from their last key frame
 *                 8 4 may be missing: bits of what viewers have just requested
 *   GRANT         0 4 bits of the renditions that get only key frames
 *                 4 4 those that use the cheap preset    8 4 for how long a request counts, ms
 *                 12 4 those that don't pause    16 1 renditions resume without past segments
 *   LOAD          0 4 bits of the renditions that had all frames    4 4 in so many ticks of video
 *                 8 4 CPU time of the process, us    12 4 elapsed time, us    16 1 it falls behind
 *   DATE          0 8 time from which it applies, ticks    8 8 wall clock at time 0, in ms
 *   CHUNK         0 1 rendition    1 1 key frame    2 2 length of codecs    4 2 of the init segment
 *                 6 2 of the caption    8 8 dts, ticks    16 4 composition, ticks
 *                20 8 wall clock at time 0, in ms    28   codecs and init segment (of key frames
 *                     only), the caption in UTF-8, a fragment of at most one picture
 *
 * Tracks, codecs beside H.264 and AAC, and START's bytes from 61 on need fold rules of level 5:
 * then every node knows them. The transcode role sends WATCH to ingest, which returns it among the
 * frames. DATE needs level 10. It comes before its key frame, and the worker returns it to the
 * transcode role. Anything on demand needs level 10, too. Ends and WIRE_LIVE_TRACK need
 * level 16.
 *
 * DUE, LENT, ranges (pool/loan.h), GRANT and LOAD never leave their node, so they need no level. A
 * worker sends LOAD only after a GRANT.
 *
 * Ticks count TIMELINE_HZ (90000). A PART follows the RENDITION that describes it. BEAT comes from
 * the transcode role's loop, not from the worker. When a node halts or is cut off, the link stays
 * open and only the beats stop. */
#ifndef MEDIA_WORKER_WIRE_H
#define MEDIA_WORKER_WIRE_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/error.h"
#include "media/pool/pool.h"

#define WIRE_VERSION     1
#define WIRE_HEADER_SIZE 12
#define WIRE_PAYLOAD_MAX (48u << 20)
#define WIRE_RENDITIONS  16
#define WIRE_TRACKS      8
#define WIRE_NAME_SIZE   16 /* with its NUL */
/* The encoder's first audio track, while track 0 has the one that is recorded instead. */
#define WIRE_LIVE_TRACK WIRE_TRACKS
/* In WATCH and CHUNK, the number of sound alone (worker/blank.h). It needs no place in the plan. */
#define WIRE_SOUND_CHUNKS WIRE_RENDITIONS
/* Among the bits of what is made on demand: frequent thumbnails. */
#define WIRE_THUMBNAILS (WIRE_RENDITIONS + 1)
/* Between beats: 48 bytes a second, and several fit into what a player's buffer hides. */
#define WIRE_BEAT_MS 250

enum wire_type {
    WIRE_START = 1,
    WIRE_VIDEO_CONFIG = 2,
    WIRE_AUDIO_CONFIG = 3,
    WIRE_VIDEO = 4,
    WIRE_AUDIO = 5,
    WIRE_FINISH = 6, /* no more input: send the rest, then END */
    WIRE_WATCH = 7,
    WIRE_DATE = 8, /* corrects the wall clock of START */
    WIRE_LENT = 12,
    WIRE_GRANT = 13, /* from the node's budget */
    WIRE_RENDITION = 16,
    WIRE_PART = 17,
    WIRE_THUMBNAIL = 18,
    WIRE_STATS = 19,
    WIRE_WARNING = 20,
    WIRE_ERROR = 21,
    WIRE_END = 22,
    WIRE_BEAT = 23, /* the node is alive */
    WIRE_CHUNK = 24,
    WIRE_DUE = 28,
    WIRE_LOAD = 29,
};

enum wire_warning {
    WIRE_WARN_LONG_GOP = 1,              /* key frames are too far apart for low latency */
    WIRE_WARN_LOW_RENDITION_DROPPED = 2, /* the encoded renditions have ended */
    WIRE_WARN_NO_AUDIO = 3,
    WIRE_WARN_LOW_RENDITION_THIN = 4, /* few pictures for a while, or all again */
    WIRE_WARN_PROFILE = 5,            /* few browsers decode the source */
    WIRE_WARN_HARDWARE = 6,           /* its encoder failed: x264 continues */
    WIRE_WARN_TRACK = 7,              /* a rendition of extras.h has ended */
    WIRE_WARN_SOUND_ON_DEMAND = 8,    /* the same for one that may be listed as paused */
    WIRE_WARN_NO_SPACE = 9,           /* from the worker's node: full disks have refused a part */
    WIRE_WARN_AUDIO_DISABLED = 10,    /* an uploaded file has it only in disabled tracks */
    WIRE_WARN_VIDEO_DISABLED = 11,
    WIRE_WARN_NO_MEMORY = 12, /* from the worker's node: video has waited too long for the disks */
};

struct wire_position {
    uint64_t msn;
    uint32_t part;
};

/* What a later session needs to join a part (package/join.h). */
struct wire_ends {
    uint32_t init_crc32c;             /* 0: the ends are unknown */
    int32_t video_ticks, audio_ticks; /* each track's decode times end so long after the part */
};

/* The last part of a rendition in the previous session. */
struct wire_join {
    int64_t end; /* ticks */
    struct wire_ends ends;
};

struct wire_start {
    uint32_t part_ticks, segment_ticks, low_rendition_height, low_rendition_bps;
    uint32_t target_duration_ms;
    uint64_t first_msn[WIRE_RENDITIONS]; /* renditions may count differently */
    struct wire_position next[WIRE_RENDITIONS];
    bool low_rendition_started; /* it continues for any source */
    /* With a plan, `names` replace the low rendition. */
    bool planned;
    int64_t wall_ms;
    uint32_t first_target_ms;
    char names[WIRE_RENDITIONS][WIRE_NAME_SIZE]; /* rendition.h; "": none; the source has none */
    uint32_t on_demand, paused;
    bool has_even_parts; /* these two as in packager_options; only with a plan */
    uint32_t gop_ticks;
    bool marks_ends;      /* only with even parts */
    bool mixes_to_stereo; /* only with that: all renditions but the source get stereo */
    struct wire_join joins[WIRE_RENDITIONS];
};

struct wire_watch {
    uint32_t wanted, repeated, requested;
};

struct wire_grant {
    uint32_t refused, frugal, linger_ms, held;
    bool is_busy;
};

struct wire_load {
    uint32_t moving, ticks, cpu_us, wall_us;
    bool is_behind;
};

struct wire_date {
    int64_t from, wall_ms;
};

struct wire_chunk {
    uint8_t rendition;
    bool key;
    int64_t dts, wall_ms;
    int32_t composition;
    struct wire_span {
        const void *data;
        size_t len;
    } codecs, init, caption, fragment;
};

struct wire_video {
    int64_t dts;
    int32_t composition;
    bool key;
    const uint8_t *data;
    size_t len;
};

struct wire_audio {
    int64_t samples;
    const uint8_t *data;
    size_t len;
};

/* Input of one track of the encoder. */
struct wire_track {
    uint8_t track;       /* below WIRE_TRACKS, or WIRE_LIVE_TRACK */
    enum wire_type type; /* VIDEO_CONFIG, AUDIO_CONFIG, VIDEO or AUDIO */
    const uint8_t *config;
    size_t config_len;
    struct wire_video video;
    struct wire_audio audio;
    bool fills; /* the picture is not from the encoder; this is not sent */
};

struct wire_rendition {
    uint8_t rendition;
    bool discontinuity;
    uint32_t width, height, bandwidth, frame_rate_milli, target_duration_ms;
    uint64_t first_msn;
    char codecs[64];
    const uint8_t *init;
    size_t init_len;
    uint8_t traits;
    bool paused; /* no parts follow until the next description */
    bool joins;  /* the session continues the previous one's encoding and times */
};

struct wire_range {
    uint32_t at, offset, len;
};

struct wire_part {
    uint8_t rendition;
    bool independent, last;
    uint32_t part, duration;
    uint64_t msn;
    int64_t start;
    const uint8_t *data;
    size_t len;
    const uint8_t *ranges; /* from wire_put_range */
    uint16_t n_ranges;
    struct wire_ends ends;
};

struct wire_thumbnail {
    uint64_t msn;
    uint32_t width, height;
    const uint8_t *data;
    size_t len;
};

struct wire_text { /* WARNING; ERROR with code 0 */
    uint32_t code;
    const char *text; /* not terminated */
    size_t len;
};

/* A frame taken off a stream; borrowed from the buffer. */
struct wire_frame {
    uint8_t type;
    const uint8_t *payload;
    size_t len;
    size_t size; /* with its header: bytes to consume */
    uint8_t track;
    struct wire_span lent; /* after wire_resolve_lent: the sample */
};

/* 1: *ret_frame is the first frame of the buffer. 0: it is not complete yet. Negative:
 * WEIR_ECORRUPT, WEIR_EVERSION, WEIR_ETOOBIG: the stream is lost. */
int wire_next(const uint8_t *data, size_t len, struct wire_frame *ret_frame, struct error *err);
/* The same as soon as the header is complete. The payload is not checked, and must not be read. */
int wire_peek(const uint8_t *data, size_t len, struct wire_frame *ret_frame, struct error *err);

/* Each appends one frame; errors: see bytes_error(out). */
void wire_put_start(struct bytes *out, const struct wire_start *m);
void wire_put_config(struct bytes *out, enum wire_type type, const uint8_t *config, size_t len);
void wire_put_video(struct bytes *out, const struct wire_video *m);
/* The same without the sample, which the caller sends behind it. */
void wire_put_video_head(struct bytes *out, const struct wire_video *m);
void wire_put_lent(struct bytes *out, const struct wire_video *m, uint32_t offset);
void wire_put_audio(struct bytes *out, const struct wire_audio *m);
void wire_put_track(struct bytes *out, const struct wire_track *m);
void wire_put_watch(struct bytes *out, const struct wire_watch *m);
void wire_put_grant(struct bytes *out, const struct wire_grant *m);
void wire_put_load(struct bytes *out, const struct wire_load *m);
void wire_put_date(struct bytes *out, const struct wire_date *m);
void wire_put_chunk(struct bytes *out, const struct wire_chunk *m);
void wire_put_empty(struct bytes *out, enum wire_type type); /* FINISH, END, BEAT */
void wire_put_rendition(struct bytes *out, const struct wire_rendition *m);
void wire_put_part(struct bytes *out, const struct wire_part *m);
void wire_put_due(struct bytes *out, int64_t ticks);
void wire_put_thumbnail(struct bytes *out, const struct wire_thumbnail *m);
void wire_put_warning(struct bytes *out, enum wire_warning code, const char *text);
void wire_put_error(struct bytes *out, const char *text);

/* Sets length and checksum of the last frame of `out`, which starts at `at`. */
void wire_seal(struct bytes *out, size_t at);
void wire_put_range(struct bytes *ranges, const struct wire_range *range);
struct wire_range wire_part_range(const struct wire_part *m, unsigned i);
/* With its ranges. After wire_get_part it is at most WIRE_PAYLOAD_MAX. */
uint64_t wire_part_size(const struct wire_part *m);
/* Turns a LENT frame into a VIDEO frame. WEIR_EPROTO. */
int wire_resolve_lent(struct wire_frame *f, const struct pool_view *pool);

/* WEIR_EPROTO when the payload is malformed. Results borrow from the frame. */
int wire_get_start(const struct wire_frame *f, struct wire_start *ret);
int wire_get_video(const struct wire_frame *f, struct wire_video *ret);
int wire_get_audio(const struct wire_frame *f, struct wire_audio *ret);
int wire_get_watch(const struct wire_frame *f, struct wire_watch *ret);
int wire_get_grant(const struct wire_frame *f, struct wire_grant *ret);
int wire_get_load(const struct wire_frame *f, struct wire_load *ret);
int wire_get_date(const struct wire_frame *f, struct wire_date *ret);
int wire_get_chunk(const struct wire_frame *f, struct wire_chunk *ret);
int wire_get_rendition(const struct wire_frame *f, struct wire_rendition *ret);
int wire_get_part(const struct wire_frame *f, struct wire_part *ret);
int wire_get_due(const struct wire_frame *f, int64_t *ret_ticks);
int wire_get_thumbnail(const struct wire_frame *f, struct wire_thumbnail *ret);
int wire_get_text(const struct wire_frame *f, struct wire_text *ret);

#endif
