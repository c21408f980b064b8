/* Captions in the lifecycle view (docs/internals/captions.md).
 *
 * A track has a recording's cues in one language, by position. A channel also keeps its newest live
 * cues, with the times at which live viewers see them: a late cue is shown when it arrives.
 *
 * Results are those of views/recording/recording.h. Loop thread of the views. */
#ifndef VIEWS_CAPTIONS_CAPTIONS_H
#define VIEWS_CAPTIONS_CAPTIONS_H

#include "base/text/cues.h"
#include "views/recording/recording.h"

#define CAPTION_LANGUAGES_MAX   16 /* of a stream, and of a recording */
#define CAPTION_ID_MAX          64
#define CAPTION_RECENT_MAX      256
#define CAPTION_CUES_PER_S      50    /* of a channel */
#define CAPTION_DISTANCE_MS_MAX 60000 /* of a live cue's start from now */
#define CAPTION_TRACK_BYTES_MAX (4u << 20)
#define CAPTION_PIECE_BYTES     (40u << 10)
#define CAPTION_SPEECH_RULES    VIEW_RULES_16 /* recognition, corrections and their marks */

struct caption_languages {
    unsigned n;
    char tags[CAPTION_LANGUAGES_MAX][CUE_LANGUAGE_MAX + 1];
    bool is_automatic[CAPTION_LANGUAGES_MAX]; /* of a stream: its newest cue is */
};
bool caption_languages_have(const struct caption_languages *languages, const char *tag);

/* --- Tracks --- */

struct caption_track {
    struct recording *recording;
    const char *language; /* borrowed */
    int64_t n_cues, bytes;
    uint32_t checksum; /* of the changes of its cues since CAPTION_SPEECH_RULES */
    bool is_automatic; /* recognition has added cues */
    bool is_authored;  /* complete: from a file, or from before CAPTION_SPEECH_RULES */
    bool is_corrected;
    bool has_token_cues;
};
/* It changes with the track's cues. */
uint64_t captions_revision(const struct caption_track *track);
int captions_languages(const struct recording *r, struct caption_languages *ret_languages);
/* After WEIR_ENOTFOUND, *ret_track is an empty track. */
int captions_track(struct recording *r, const char *language, struct caption_track *ret_track);
/* The same with figures only of the cues that overlap a clip's span; NULL: of all. */
int captions_track_within(struct recording *r, const char *language,
                          const struct recording_span *clip, struct caption_track *ret_track);
typedef int (*caption_cb)(void *data, const struct cue *cue);
/* The cues that overlap these positions, by their start. */
int captions_between(const struct caption_track *track, int64_t from_ms, int64_t to_ms,
                     caption_cb cb, void *data);

/* --- Live cues --- */

/* Of a channel's newest stream. */
struct caption_stream {
    int64_t since_ms;        /* identifies it */
    int64_t n_cues, version; /* these two count on in the channel's next stream */
    int64_t second, in_second;
    struct caption_languages languages;
};
/* Without languages, unless the newest stream has some and `since_ms`, the start of a stream or of
 * a show, lies in it. */
int captions_stream(struct views *views, const char *channel, int64_t since_ms,
                    struct caption_stream *ret_stream);

struct live_cue {
    int64_t number;  /* a replacement keeps it */
    int64_t version; /* the stream's, after the cue's last change */
    int64_t since_ms;
    uint64_t broadcast;
    int64_t position_ms, start_ms, duration_ms; /* as spoken; `start_ms` is on the timeline */
    struct cue shown;                           /* on the timeline; an empty text is withdrawn */
    bool is_open;                               /* the next cue ends it */
    bool is_erased;                             /* with its video; replacements stay empty */
    bool is_automatic;
    const char *language, *id;
};
typedef int (*live_cue_cb)(void *data, const struct live_cue *cue);
struct live_cue_query {
    const char *channel;
    int64_t since_ms;
    uint64_t broadcast; /* the cues of others count as withdrawn, because their rights may differ */
    int64_t from_ms;    /* only those that are shown after this time */
    bool by_version;    /* else by the start of showing */
};
int captions_recent(struct views *views, const struct live_cue_query *query, live_cue_cb cb,
                    void *data);

#endif
