/* Internals of the edge role: every node answers viewers from its own view and store.
 * Live URLs show the published state (published.h); recordings show the view.
 *
 *   edge.c                 start and stop, routes, reactions to view changes
 *   visibility.c           channels that are not served
 *   hls/live.c             live playlists, rendered once per state; blocking requests
 *   hls/reload.c           whether a request names video that is published
 *   hls/reports.c          what a live playlist says about the others
 *   hls/catch_up.c         requests that wait until this home is current
 *   hls/master.c           the live master playlist
 *   hls/demand.c           reports requests to the worker
 *   hls/options.c          the query of a playlist
 *   hls/seams.c            one timeline over cuts, gaps and reconnects
 *   hls/derived.c          segments with one track, I-frames, moved segments
 *   hls/bitrates.c         bitrates of clips, and of recordings with cuts
 *   hls/variants.c         order and groups of the renditions in any master playlist
 *   hls/aligned.c          lower renditions of whole broadcasts, beside the source
 *   hls/vod.c              master playlists of whole broadcasts, the last window of an ended one
 *   hls/timeline.c         media playlists of whole broadcasts
 *   hls/media.c            init segments, segments, parts, thumbnails
 *   hls/text.c             renditions of timed text
 *   hls/clip.c             playlists and lists of clips
 *   hls/movies.c           posters, and MP4 indexes of clips, made on demand
 *   hls/download.c         MP4 files
 *   instant/               instant mode
 *   library/               a channel's videos by order, search and collection
 *   listings/overview.c    chapters, cuts and chat activity of a broadcast
 *   listings/streams.c     /api/streams
 *   listings/categories.c  /api/categories
 *   listings/broadcasts.c  /api/channels/<channel>/broadcasts
 *   listings/json.c        objects of these answers
 *   listings/profiles.c    what accounts say about live channels
 *   listings/publish.c     the live channels of this node, for the directory
 *   listings/kept.c        rendered answers
 *   site/static.c          files of the page
 *   site/address.c         addresses of the page
 *   site/page.c            the page for each address
 *   site/subject.c         what it is about
 *   site/page_head.c       its title, preview, first data, and text without scripts
 *   site/oembed.c          /api/oembed
 *   site/feed.c            /<channel>/feed.atom
 *   site/video_object.c    a public recording for search engines and downloaders
 *   site/robots.c          /robots.txt
 *
 * All on the front loop. */
#ifndef NODES_EDGE_H
#define NODES_EDGE_H

#include "base/limits/lru.h"
#include "base/map.h"
#include "base/metrics.h"
#include "config/languages.h"
#include "media/package/path.h"
#include "media/package/playlist.h"
#include "nodes/edge/hls/demand.h"
#include "nodes/edge/visibility.h"
#include "nodes/runtime/endpoint.h"
#include "nodes/runtime/role.h"
#include "nodes/services/journal/published.h"
#include "views/recording/recording.h"

_Static_assert(EDGE_CHANNEL_MAX == NAME_LEN_MAX, "a path holds the name of any channel");

#define EDGE_WAITERS_MAX 262144
/* A blocked request times out after this many target durations (section 6.2.5.2). */
#define EDGE_BLOCK_TARGETS 3
#define EDGE_PLAYLIST_MAX  (32u << 20)
#define EDGE_TICK_US       250000

/* A request that waits for a part to exist. */
struct edge_waiter {
    struct list link;
    struct edge *edge;
    struct http_exchange *ex;
    uint64_t deadline_ns, msn;
    struct edge_demand_hold hold; /* of a plain request */
    uint64_t broadcast;           /* in the address of a part */
    uint32_t part;
    bool media;    /* waits for the part itself, not the playlist */
    bool has_part; /* else: the whole segment msn */
    bool skip;
    bool is_derived; /* for another form, split/, or a rendition of cues */
    bool is_plain;   /* it names no segment */
    bool is_demand;  /* it resumes a rendition that pauses meanwhile */
};

/* A channel with requests: rendered playlists and blocked requests. The first request creates it;
 * it is dropped when the channel is not live and no request waits. */
struct edge_channel {
    struct map_link link;
    struct edge *edge;
    char name[NAME_LEN_MAX + 1];
    uint64_t first_broadcast; /* of the stream that the slots and waiters belong to */
    /* The state that the bodies were rendered from. */
    uint64_t broadcast, version;
    struct http_body *master[2];                             /* [1]: for TVs */
    struct http_body *playlist[LIFECYCLE_RENDITIONS_MAX][2]; /* by slot; [1]: delta update */
    struct list waiters[LIFECYCLE_RENDITIONS_MAX];           /* same; oldest first */
    uint32_t slot_ids[LIFECYCLE_RENDITIONS_MAX];             /* rendition of each slot */
    unsigned n_slots;
    uint32_t changed; /* bits of slots with news for their waiters */
    struct env_defer wake;
    struct edge_demand demand;
#ifdef WEIR_FAULTS
    uint64_t seen_from[LIFECYCLE_RENDITIONS_MAX]; /* Fault playlist_local; by slot */
#endif
};

/* The checksum of a complete segment, which never changes. */
struct edge_checksum {
    uint64_t broadcast, msn, size; /* size 0: none */
    uint32_t rendition, crc32c;
};
#define EDGE_CHECKSUMS 256

struct edge_timelines;
struct edge_derived;
struct edge_files;
struct viewers;
struct instant;
struct edge_streams;
struct edge_pages;
struct edge_movies;
struct edge_profiles;

struct edge {
    struct node *node;
    void *routes;
    struct view_listener listener;
    struct published_listener published;
    struct map channels;
    struct map catch_ups; /* hls/catch_up.c */
    unsigned n_waiters;
    struct env_timer timer;
    uint64_t n_removals; /* of video or tracks: each one outdates the kept playlists and text */
    struct edge_timelines *timelines;
    struct edge_derived *derived;
    struct edge_files *files;
    uint64_t live_request_ns; /* of the last one for a live playlist */
    struct viewers *viewers;
    struct playback *playback;
    struct library *library;
    struct instant *instant; /* NULL: nobody has asked for it */
    struct edge_streams *streams;
    struct edge_profiles *profiles;
    struct lru kept; /* rendered pages and answers */
    struct edge_pages *pages;
    struct edge_movies *movies;
    struct zones *zones;
    struct list downloads;
    struct visibility visibility;
    struct edge_checksum checksums[EDGE_CHECKSUMS];
    /* Memory for rendering, used inside one call. */
    struct playlist_segment segments[LIFECYCLE_RING_SEGMENTS];
    struct playlist_part parts[LIFECYCLE_PARTS_MAX * 4];
    struct metric *renders, *playlists, *media, *blocked, *timeouts;
};

/* Cache-Control, PROTOCOLS: media never changes. A blocking playlist's URL names its state; a plain
 * one is stale after half a target duration; a 404 may be wrong in a second. */
#define EDGE_IMMUTABLE    "Cache-Control: public, max-age=31536000, immutable\r\n"
#define EDGE_REVOCABLE    "Cache-Control: no-cache\r\n" /* a cut may change it */
#define EDGE_CORS         HTTP_OPEN
#define EDGE_HTML         "text/html; charset=utf-8"
#define EDGE_PAGE_HEADERS "X-Content-Type-Options: nosniff\r\nReferrer-Policy: same-origin\r\n"
#define EDGE_M3U8         "application/vnd.apple.mpegurl"
#define EDGE_VOD_AGE_S    1 /* also after the end, because a cut changes them */
/* Caches must not serve a stale answer while they revalidate. Else each request gets the answer to
 * the one before (RFC 5861, section 3; Varnish does so by default). */
#define EDGE_FRESH "stale-while-revalidate=0"
/* For what is missing. */
#define EDGE_BRIEFLY "Cache-Control: public, max-age=1, " EDGE_FRESH "\r\n"

/* An error as text, with headers for caches and for players on pages of other origins. */
void edge_error(struct http_exchange *ex, int status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* A negative code as an HTTP answer. */
void edge_fail(struct http_exchange *ex, int code, const char *what);
/* Answers with a playlist that caches may keep for age_s seconds. Takes a reference. */
void edge_send_playlist(struct http_exchange *ex, struct http_body *body, uint32_t age_s);
/* The same for a blocking request. Only shared caches may keep it, because a player that repeats
 * its request expects a newer playlist. */
void edge_send_blocking_playlist(struct http_exchange *ex, struct http_body *body, uint32_t age_s);
/* Owns the bytes. NULL: it has answered, because `rc` is negative or they are incomplete. */
struct http_body *edge_rendered(struct http_exchange *ex, int rc, const char *what,
                                struct bytes *b);

/* For an admitted request below /hls/. */
void edge_answer(struct edge *e, struct http_exchange *ex, const struct edge_path *path);

void edge_live_master(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
void edge_live_playlist(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
/* A part that may not exist yet: answers when it does. */
void edge_live_part(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
/* True when the request may cause encoding: it is not a stranger's for a protected channel. */
bool edge_is_demand(struct edge *e, const struct http_exchange *ex, const struct edge_path *path);
/* A viewer has requested the newest thumbnail. */
void edge_live_see_thumbnail(struct edge *e, const struct lifecycle_channel *c);
/* For a recording's media playlist. While it is live, its viewers will need what is encoded now. */
void edge_live_see_rewound(struct edge *e, const struct http_exchange *ex,
                           const struct edge_path *path);
void edge_live_event(struct edge *e, const struct lifecycle_outcome *outcome);
/* Any channel may have changed. */
void edge_live_skipped(struct edge *e);
void edge_live_tick(struct edge *e);
void edge_live_close(struct edge *e);
/* True with one complete segment of every rendition, or three of one: enough for a player to
 * start. */
bool edge_live_ready(const struct lifecycle_channel *c);
unsigned edge_complete_segments(const struct lifecycle_rendition *r);
/* True with a complete segment since its last pause, or since floor_msn. */
bool edge_rendition_ready(const struct lifecycle_rendition *r);

/* Number of complete segments in live playlists: media.window_segments, and at least this many
 * target durations (section 6.2.2). */
#define EDGE_WINDOW_TARGETS 3
unsigned edge_window(const struct edge *e, const struct lifecycle_rendition *r);
/* The same in playlists for TVs, which play further behind. */
#define EDGE_TV_WINDOW (LIFECYCLE_RING_SEGMENTS - 4)
unsigned edge_tv_window(const struct edge *e, const struct lifecycle_rendition *r);
uint64_t edge_window_us(const struct lifecycle_rendition *r);
/* The peak that players must expect (section 4.4.6.2), also while the video shows slides. */
uint32_t edge_live_bandwidth(const struct edge *e, const struct lifecycle_channel *c,
                             const struct lifecycle_rendition *r);
/* True when the rendition has ended, though the broadcast continues. */
bool edge_rendition_stale(const struct lifecycle_channel *c, const struct lifecycle_rendition *r);
/* True for one that shows only key frames now, while a smaller one moves. */
bool edge_rendition_replaced(const struct lifecycle_channel *c,
                             const struct lifecycle_rendition *r);
struct edge_variant {
    const struct lifecycle_rendition *rendition;
    uint32_t bandwidth, average_bandwidth;
    bool has_earlier_formats; /* its playlist may reach back to those of the rendition */
};
/* Bits per second; 0: unknown. */
uint32_t edge_average_bandwidth(int64_t bytes, int64_t us);
struct edge_gaps {
    bool in_source, in_any_rendition;
    int64_t source_us; /* up to `until_us` on the timeline; a loss of unknown length adds nothing */
};
/* None if the recording can't be read. */
struct edge_gaps edge_gaps_of(struct views *views, const char *channel, uint64_t broadcast,
                              int64_t until_us);
struct edge_options;
int edge_render_master(const struct edge *e, const struct lifecycle_channel *c,
                       const struct edge_options *options, struct bytes *out);

/* Of a broadcast or a clip; initialises `out`. Returns the number of renditions, or an error. */
int edge_vod_render_master(struct edge *e, const struct edge_path *path,
                           const struct edge_options *options, struct bytes *out);
int edge_vod_rendition(struct edge *e, const struct edge_path *path, uint64_t broadcast,
                       struct lifecycle_rendition *ret);
void edge_vod_master(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
void edge_vod_playlist(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
struct playlist_segment edge_playlist_segment(const struct lifecycle_segment *segment);
/* For a recording or a clip, where unrecorded video is a gap. */
struct playlist_segment edge_recorded_segment(const struct lifecycle_segment *segment);
/* The broadcast that this one continues, if the live audience may watch it. Else 0. */
uint64_t edge_vod_before_division(struct edge *e, const char *channel, uint64_t broadcast);
/* True if the right to the requested broadcast is enough for the other one. */
bool edge_vod_shares_right(struct edge *e, const char *channel, uint64_t requested, uint64_t other);
/* Answers a live URL after the end, with the last window of the newest broadcast. False: there is
 * none. */
bool edge_vod_last_window(struct edge *e, struct http_exchange *ex, const struct edge_path *path);

int edge_timelines_new(struct edge *e, struct edge_timelines **ret_timelines);
/* Answers the waiting requests. */
void edge_timelines_free(struct edge_timelines *timelines);
void edge_timelines_forget(struct edge_timelines *timelines, uint64_t broadcast); /* 0: of all */
/* True when the source's segments can fill the gaps of that rendition. */
bool edge_source_fits(const struct edge *e, const struct edge_path *path,
                      const struct lifecycle_rendition *r);
/* For the broadcast and rendition that `path` names. */
void edge_timeline_playlist(struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                            const struct lifecycle_rendition *rendition);

struct seams;
/* Iterates over the segments of a lower rendition, as playlists of whole broadcasts list them. */
#define EDGE_ALIGNED_MAX 128
struct edge_aligned {
    struct views *views;
    const char *channel;
    uint64_t broadcast;
    uint32_t rendition;
    const char *source_prefix; /* of URIs of the source's segments; NULL: gaps stay */
    struct seams *seams;
    uint64_t final_msn; /* the rendition gets no more segments before this one of the source */
    uint64_t source_msn, own_msn; /* position; zero at first */
    uint32_t gap_init;            /* zero at first */
};
/* The next segments, EDGE_ALIGNED_MAX at most. 1: there may be more; 0: that was the end for
 * now. */
int edge_aligned_next(struct edge_aligned *a, struct playlist_segment *ret, unsigned *ret_n);

#define EDGE_FOLDER_SIZE 64
/* Where a playlist of that form finds the media. `up` leads from its folder to the channel's. */
void edge_media_folder(char ret_folder[EDGE_FOLDER_SIZE], const char *up, uint64_t broadcast,
                       const char *rendition, enum edge_form form);
void edge_media_init(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
void edge_media_segment(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
void edge_media_part(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
void edge_media_thumb(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
void edge_media_preview(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
void edge_media_send_part(struct edge *e, struct http_exchange *ex,
                          const struct lifecycle_segment *segment, unsigned part);
/* For an address that a cut of its broadcast would not purge from caches. */
void edge_media_send_part_briefly(struct edge *e, struct http_exchange *ex,
                                  const struct lifecycle_segment *segment, unsigned part);

/* The recording of a clip's or an export's path, and the span that it shows. */
int edge_clip_open(struct edge *e, const struct edge_path *path, struct recording *ret_recording,
                   struct recording_span *ret_span);
/* Gives the variants the bitrates of their playlists in that clip. */
int edge_clip_measure(struct edge *e, const struct edge_path *path, struct edge_variant *list,
                      unsigned n);
void edge_clip_playlist(struct edge *e, struct http_exchange *ex, const struct edge_path *path);

int edge_movies_new(struct edge *e, struct edge_movies **ret_movies);
void edge_movies_free(struct edge_movies *movies); /* may be NULL */
/* The poster of a recording or a clip, or the MP4 file of a clip. */
void edge_movie(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
/* `index`: of a clip, borrowed; NULL: that of the export. */
void edge_download(struct edge *e, struct http_exchange *ex, const struct edge_path *path,
                   uint32_t rendition, struct http_body *index);
void edge_export(struct edge *e, struct http_exchange *ex, const struct edge_path *path);
void edge_downloads_close(struct edge *e);

#define EDGE_LIST_MAX      100 /* broadcasts or clips */
#define EDGE_OEMBED_MAX_PX 16384

/* False: a parameter breaks its field in the row, and the request was answered. */
bool edge_check_query(const struct endpoint_call *call);

/* `limit` and `after` of a list, newest first. False: it was answered. */
bool edge_api_page(const struct endpoint_call *call, uint64_t *max, int64_t *ret_before);
void edge_api_clips(const struct endpoint_call *call);
void edge_api_clip(const struct endpoint_call *call);
void edge_api_timeline(const struct endpoint_call *call);
void edge_api_streams(const struct endpoint_call *call);
void edge_api_channels(const struct endpoint_call *call);
void edge_api_broadcast(const struct endpoint_call *call);
void edge_api_categories(const struct endpoint_call *call);
void edge_api_oembed(const struct endpoint_call *call);
void edge_feed(const struct endpoint_call *call);

int edge_files_new(struct env *env, const char *dir, struct edge_files **ret_files);
void edge_files_free(struct edge_files *files);
void edge_static(void *data, struct http_exchange *ex);
/* Reads a file of the folder, on an io thread. cb runs later, and borrows the body. Its status is
 * WEIR_ECLOSED when the files are freed first. Refused now: WEIR_EBUSY, WEIR_ENOMEM. */
int edge_file_read(struct edge_files *files, const char *name, store_get_cb cb, void *data);
/* Maps a path of the page to a file of the folder; false: none. Pure. */
bool edge_static_file(const char *path, char *ret_name, unsigned size);
const char *edge_static_type(const char *name, bool *ret_compress);

#endif
