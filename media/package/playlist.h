/* HLS playlists rendered from plain structs: master, low-latency live, event and VOD
 * (draft-pantos-hls-rfc8216bis, protocol version 9; 6 for TVs).
 *
 * Pure and deterministic: equal input gives equal bytes on every node, so any edge may answer any
 * reload and every cache agrees. Names in the output: init-<n>.mp4, seg-<msn>.m4s,
 * part-<msn>.<part>.m4s behind `media_prefix`. Any thread.
 *
 * Errors: WEIR_EINVAL (text that a playlist can't contain, a segment without duration), and those
 * that stick in `out`. */
#ifndef MEDIA_PACKAGE_PLAYLIST_H
#define MEDIA_PACKAGE_PLAYLIST_H

#include "base/bytes.h"
#include "base/error.h"
#include "media/package/form.h"

/* Multiples of the target duration, see the clauses named in playlist.c. */
#define PLAYLIST_PARTS_TARGETS     3
#define PLAYLIST_HOLD_BACK_TARGETS 3
#define PLAYLIST_SKIP_TARGETS      6
/* PART-HOLD-BACK in part targets: players use it as their latency. */
#define PLAYLIST_PART_HOLD_BACK 3

/* Audio and subtitles are alternatives within all variants (EXT-X-MEDIA). */
enum playlist_role { PLAYLIST_VARIANT, PLAYLIST_AUDIO, PLAYLIST_SUBTITLES, PLAYLIST_IFRAMES };

struct playlist_variant {
    const char *uri; /* relative to the master */
    const char *codecs;
    uint32_t bandwidth;         /* peak, bits per second */
    uint32_t average_bandwidth; /* 0: unknown */
    unsigned score;             /* higher is better; 0 in all variants: omitted */
    uint32_t width, height;
    uint32_t frame_rate_milli;
    enum playlist_role role;
    unsigned track;          /* of PLAYLIST_AUDIO; 0 is the default */
    const char *language;    /* of those alternatives; NULL: unknown */
    const char *video_range; /* "PQ" or "HLG"; NULL: SDR */
    bool is_automatic;       /* of PLAYLIST_SUBTITLES: speech recognition has made them */
};

struct playlist_master {
    const struct playlist_variant *variants; /* players start with the first */
    unsigned n;
    bool independent; /* every segment of every variant starts with a key frame */
    bool is_tv;
};

int playlist_render_master(const struct playlist_master *master, struct bytes *out);

struct playlist_part {
    uint32_t duration_us;
    bool independent; /* starts with a key frame */
};

struct playlist_segment {
    uint64_t msn;
    int64_t wall_ms; /* program date-time of its first sample */
    uint64_t duration_us;
    uint32_t init;      /* n of init-<n>.mp4 */
    bool discontinuity; /* a discontinuity lies before it */
    bool complete;      /* false: still growing; only the last one may be */
    unsigned n_parts;   /* 0: unknown, or no longer known */
    const struct playlist_part *parts;
    const char *prefix; /* of its URIs; NULL: the playlist's */
    int64_t ahead;      /* number in its URIs less `msn` */
    bool gap;           /* it has no bytes */
    bool removed;       /* a gap that keeps its URIs, which players compare between reloads */
    uint32_t size;      /* bytes; not rendered */
    struct edge_move move;
};

struct playlist_report {
    const char *uri; /* of another rendition's media playlist, relative to this one */
    uint64_t last_msn;
    uint32_t last_part;
    bool is_text; /* it has no parts */
};

enum playlist_kind {
    PLAYLIST_LIVE,  /* sliding window with parts and hints */
    PLAYLIST_EVENT, /* all complete segments, still growing */
    PLAYLIST_VOD,   /* all of them, final */
};

struct playlist_media {
    enum playlist_kind kind;
    bool ended;                  /* VOD always counts as ended */
    bool text;                   /* WebVTT: seg-<msn>.vtt, without init segments and parts */
    enum edge_form form;         /* only EDGE_FORM_STORED has parts */
    bool skip;                   /* a delta update was requested; ignored for ended playlists */
    const char *media_prefix;    /* "" or ends with '/' */
    uint32_t target_duration_ms; /* constant for the whole stream */
    uint32_t part_target_ms;
    uint64_t discontinuity_sequence;         /* discontinuities before the first segment's own */
    const struct playlist_segment *segments; /* consecutive, oldest first */
    unsigned n_segments;
    bool knows_next_init;
    uint32_t next_init; /* of the segment that follows the last one */
    const struct playlist_report *reports;
    unsigned n_reports;
};

int playlist_render_media(const struct playlist_media *playlist, struct bytes *out);

/* The same in pieces, for callers that keep the text of a growing playlist (EVENT, with `skip`
 * false): the lines before the segments, and those of the segments [from, to). */
int playlist_render_head(const struct playlist_media *playlist, struct bytes *out);
int playlist_render_segments(const struct playlist_media *playlist, unsigned from, unsigned to,
                             struct bytes *out);

/* Number of first segments that a delta update omits; 0: send the full playlist. */
unsigned playlist_skipped(const struct playlist_media *playlist);

#endif
