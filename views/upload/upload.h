/* Uploads in the lifecycle view: files that become recordings (docs/internals/uploads.md).
 *
 *   RECEIVING   the last piece           -> CONVERTING
 *               UPLOAD_UNSUPPORTED       -> REFUSED
 *   CONVERTING  UPLOAD_CONVERTED         -> DONE
 *               UPLOAD_UNUSABLE          -> REFUSED
 *   any         cancelled, or expired    -> gone; the recording of one that is DONE stays
 *
 * An upload is a hidden broadcast with the same id. So its files are repaired, moved and erased
 * like any others. Its TASK_UPLOAD is due at once while it is CONVERTING, and else when it expires.
 *
 * One that is DONE with losses keeps its pieces, the original, and has no task. That lasts until it
 * is cancelled, or its recording is cut or deleted. Another upload can convert that original again.
 * The conversion drops an original that exceeds its allowance (nodes/site/budget/storage.h).
 *
 * Queries return as those of views/recording/recording.h. Loop thread of the views. */
#ifndef VIEWS_UPLOAD_UPLOAD_H
#define VIEWS_UPLOAD_UPLOAD_H

#include "base/text/cues.h"
#include "views/recording/recording.h"
#include "views/upload/sources.h"

#define UPLOAD_RULES           VIEW_RULES_14
#define UPLOAD_CONTENTS_RULES  VIEW_RULES_15 /* losses, originals, tags, chapters and captions */
#define UPLOAD_ALLOWANCE_RULES VIEW_RULES_16 /* originals have an allowance beside the quota */
#define UPLOAD_DETAILS_RULES   VIEW_RULES_16 /* sources, given details, descriptions and covers */
#define UPLOADS_OPEN_MAX       20            /* unfinished ones of a channel */
#define UPLOADS_REFUSED_MAX    200           /* that it remembers, from UPLOAD_DETAILS_RULES on */
#define UPLOAD_PIECES_MAX      65536
#define UPLOAD_PIECE_MAX       (2U << 20)
#define UPLOAD_LENGTH_MAX      ((uint64_t)UPLOAD_PIECES_MAX * UPLOAD_PIECE_MAX)
#define UPLOAD_METADATA_MAX    2048
#define UPLOAD_LADDER_MAX      255
#define UPLOAD_REASON_MAX      32
#define UPLOAD_MESSAGE_MAX     200
#define UPLOAD_TRACKS_MAX      32
#define UPLOAD_TRACK_TITLE_MAX 80

/* These three are stored. */
enum upload_state { UPLOAD_RECEIVING, UPLOAD_CONVERTING, UPLOAD_DONE, UPLOAD_REFUSED };
enum upload_ending {
    UPLOAD_CANCELLED,
    UPLOAD_EXPIRED,
    UPLOAD_CONVERTED,
    UPLOAD_UNUSABLE,
    UPLOAD_CRASHED, /* only one try of its conversion has ended */
    /* From UPLOAD_CONTENTS_RULES on: */
    UPLOAD_UNSUPPORTED,   /* by its first bytes */
    UPLOAD_ORIGINAL_LOST, /* a restore has not found its pieces */
};
enum upload_loss_kind {
    /* The amount is a duration in ms. */
    UPLOAD_LOSS_VIDEO,
    UPLOAD_LOSS_AUDIO,
    UPLOAD_LOSS_END,
    /* The amount is a count. */
    UPLOAD_LOSS_VIDEO_TRACKS,
    UPLOAD_LOSS_AUDIO_TRACKS,
    UPLOAD_LOSS_SUBTITLE_TRACKS,
    UPLOAD_LOSS_CHAPTERS,
    UPLOAD_LOSS_KINDS,
};

struct upload_loss {
    uint32_t amount; /* 0: nothing is missing */
    uint32_t from_ms, to_ms;
};

struct upload_track {
    uint32_t number, channels;
    bool is_used;
    char language[CUE_LANGUAGE_MAX + 1], title[UPLOAD_TRACK_TITLE_MAX + 1];
};

struct upload {
    uint64_t id, length, offset;
    enum upload_state state;
    int64_t created_ms, expires_ms; /* 0: it does not expire now */
    uint32_t segment_ms, n_pieces, n_crashes;
    bool adapts_timing;
    uint32_t percent; /* of the conversion */
    char title[LIFECYCLE_TITLE_MAX + 1], metadata[UPLOAD_METADATA_MAX + 1];
    char ladder[UPLOAD_LADDER_MAX + 1], source[UPLOAD_SOURCE_MAX + 1];
    uint32_t given;   /* DETAIL_x: these came with its creation, so the file's are ignored */
    uint32_t pending; /* the steps that its import has announced */
    /* Of a refusal, or a warning about one that is done. */
    char reason[UPLOAD_REASON_MAX + 1], message[UPLOAD_MESSAGE_MAX + 1];
    uint64_t file_id;     /* the upload that has its pieces; usually itself */
    uint32_t audio_track; /* that the owner has chosen; 0: none */
    bool has_losses, keeps_original;
    bool has_dropped_original; /* for lack of room */
    uint32_t noted_losses;     /* a bit for each kind in its notes (loss_note.h) */
    struct upload_loss losses[UPLOAD_LOSS_KINDS];
    unsigned n_audio_tracks;
    struct upload_track audio_tracks[UPLOAD_TRACKS_MAX];
};
int upload_get(struct views *views, const char *channel, uint64_t id, struct upload *ret_upload);
typedef int (*upload_cb)(void *data, const struct upload *upload);
/* From UPLOAD_DETAILS_RULES on, it omits those that were done without a warning. */
int uploads_each(struct views *views, const char *channel, upload_cb cb, void *data);
/* Of all channels in a partition. */
int uploads_unfinished(struct views *views, uint32_t partition, recording_name_cb cb, void *data);

void upload_piece_name(const Weir__UploadPiece *piece, char ret_name[LIFECYCLE_OBJECT_MAX + 1]);
struct upload_piece {
    uint64_t offset; /* in the file */
    struct lifecycle_object object;
};
/* The one that has this byte of the file. */
int upload_piece_at(struct views *views, const char *channel, uint64_t id, uint64_t offset,
                    struct upload_piece *ret_piece);

/* The length of the recording's kept original, or 0. */
int upload_original_bytes(const struct recording *r, int64_t *ret_bytes);

/* What the channel's size limit leaves. The trash does not count, because limits erase it first.
 * Nor do reruns that are not recorded. */
struct upload_room {
    uint64_t bytes;     /* beside its recordings; UINT64_MAX: there is no limit */
    uint64_t reserved;  /* the lengths of its unfinished uploads */
    uint64_t originals; /* also in the trash; 0 from UPLOAD_ALLOWANCE_RULES on */
    unsigned n_open;
};
int upload_room(struct views *views, const char *channel, uint32_t site_quota_mib,
                struct upload_room *ret_room);
/* Only adds to the members beside `bytes`, so it reads no recording. */
int upload_room_add_open(struct views *views, const char *channel, struct upload_room *room);
/* VERDICT_OK, VERDICT_RATE (too many are open) or VERDICT_LIMIT. */
enum verdict upload_room_check(const struct upload_room *room, uint64_t length);

#endif
