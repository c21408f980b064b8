/* Messages between a node and its `weir convert`. They are frames of media/worker_wire.h, which
 * have the version and the checksum. The process also sends RENDITION, PART, THUMBNAIL, WARNING
 * and END.
 *
 *   type          from     payload, little endian
 *   64 JOB        node     8 length of the file, 4 segment in ms, then for each of 16 renditions
 *                          8 number and 8 start in ticks of its next segment, then the ladder;
 *                          optionally a NUL, 1 audio track, 1 adapts_timing, the payload of LOSSES
 *   65 READ       process  8 offset in the file
 *   66 PIECE      node     8 offset, then bytes of the file that include the requested one
 *   67 PLAN       process  8 duration in ticks, then 16 names of 16 bytes, filled with NULs
 *   68 REFUSAL    process  a word for programs, a space, a sentence for people
 *   69 PROBE      node     8 length of the file, then its first bytes
 *   70 TAGS       process  8 date in ms, the title
 *   71 AUDIO      process  1 number of the track, 1 it is used, 1 channels, its language, its title
 *   72 CHAPTER    process  8 start in ms, the title
 *   73 SUBTITLES  process  the language, then a list of cues (base/text/cues.h)
 *   74 LOSSES     process  for each kind: 4 amount, 4 start in ms, 4 end in ms
 *   75 DESCRIPTION process the text
 *   76 COVER      process  a WebP image, as media/image/artwork.h makes it
 *
 * A title, a description or a language ends with a NUL. Times count from the recording's start.
 *
 * The node begins with JOB or PROBE. The only reply to PROBE is REFUSAL, or END if the file may be
 * usable. After JOB, each run sends PLAN, TAGS, all AUDIO, and any DESCRIPTION and COVER before its
 * first PART, and all CHAPTER and SUBTITLES after its last one. LOSSES replaces the previous one.
 * It precedes the PART with the loss, so a node that stores both together can give it to the next
 * run.
 *
 * Pure. Errors of `put` stick in `out`; `get` returns 0 or WEIR_EPROTO. */
#ifndef MEDIA_INPUT_FILE_WIRE_H
#define MEDIA_INPUT_FILE_WIRE_H

#include "base/text/cues.h"
#include "media/intake/plan.h"

#define FILE_LADDER_SIZE        256
#define FILE_SEGMENT_MS_MAX     10000
#define FILE_HOURS_MAX          24
#define FILE_HZ                 INT64_C(90000)
#define FILE_TICKS_MAX          (FILE_HZ * 3600 * FILE_HOURS_MAX)
#define FILE_TITLE_POINTS       140
#define FILE_TITLE_MAX          (4 * FILE_TITLE_POINTS)
#define FILE_DESCRIPTION_POINTS 5000
#define FILE_DESCRIPTION_MAX    (4 * FILE_DESCRIPTION_POINTS)
#define FILE_AUDIO_TRACKS_MAX   32
#define FILE_CHAPTERS_MAX       200
#define FILE_SUBTITLES_MAX      16

#define FILE_PROBE_ARGUMENT "probe" /* of a process that gets FILE_PROBE */

#define FILE_EXIT_UNFIT 2 /* the status of a process that lacks its libraries or its sandbox */

enum file_wire_type {
    FILE_JOB = 64,
    FILE_READ,
    FILE_PIECE,
    FILE_PLAN,
    FILE_REFUSAL,
    FILE_PROBE,
    FILE_TAGS,
    FILE_AUDIO_TRACK,
    FILE_CHAPTER,
    FILE_SUBTITLES,
    FILE_LOSSES,
    FILE_DESCRIPTION,
    FILE_COVER,
};

/* What the file has, and the recording lacks. The numbers are permanent. */
enum file_loss_kind {
    /* The amount is a duration in ms. */
    FILE_LOSS_VIDEO, /* frames that can't be read or decoded */
    FILE_LOSS_AUDIO,
    FILE_LOSS_END, /* the file is shorter than it states, or its rest can't be read */
    /* The amount is a count, and there are no times. */
    FILE_LOSS_VIDEO_TRACKS,
    FILE_LOSS_AUDIO_TRACKS,
    FILE_LOSS_SUBTITLE_TRACKS, /* bitmaps, a second one of a language, or with unusable cues */
    FILE_LOSS_CHAPTERS,
    FILE_LOSS_KINDS,
};

struct file_losses {
    struct file_loss {
        uint32_t amount;           /* 0: nothing is missing */
        uint32_t start_ms, end_ms; /* of the first gap, and of the last one */
    } of[FILE_LOSS_KINDS];
};

struct file_position {
    uint64_t msn;
    int64_t ticks;
};

struct file_job {
    uint64_t length;
    uint32_t segment_ms;
    struct file_position next[WIRE_RENDITIONS];
    char ladder[FILE_LADDER_SIZE];
    uint8_t audio_track;       /* its number; 0: the converter chooses */
    struct file_losses losses; /* the last ones of earlier runs */
    bool adapts_timing;        /* see survey.h; 0.4 could not continue such a conversion */
};

/* Texts are borrowed, and "" if the file has none. A title is one line of UTF-8. A language
 * satisfies cue_language_valid. */
struct file_tags {
    int64_t date_ms; /* since 1970; 0: unknown; it may be in the future */
    const char *title;
};

/* A description may have the marks of writing direction, unlike a title. */
static inline bool file_description_allows(uint32_t code_point)
{
    return code_point == '\n' || (code_point >= ' ' && code_point <= '~') || code_point >= 0xa0;
}

struct file_audio_track {
    uint8_t number; /* from 1 */
    bool is_used;
    uint8_t channels;
    const char *language, *title;
};

/* They come by ascending start, and each has a title. */
struct file_chapter {
    int64_t start_ms;
    const char *title;
};

struct file_subtitles {
    const char *language; /* each comes once; "und": unknown */
    const uint8_t *cues;  /* a valid list of 1 to CUE_FILE_BYTES_MAX bytes */
    size_t len;
};

struct file_plan {
    int64_t ticks;
    struct plan renditions;
};

/* Printable texts. */
struct file_refusal {
    char reason[32 + 1], message[200 + 1];
};

struct file_range {
    uint64_t offset;
    const uint8_t *data;
    size_t len;
};

void file_put_job(struct bytes *out, const struct file_job *m);
void file_put_plan(struct bytes *out, const struct file_plan *m);
/* READ, which has no bytes, PIECE, or PROBE, whose `offset` is the file's length. */
void file_put_range(struct bytes *out, enum file_wire_type type, const struct file_range *m);
void file_put_refusal(struct bytes *out, const char *text);
void file_put_tags(struct bytes *out, const struct file_tags *m);
void file_put_audio_track(struct bytes *out, const struct file_audio_track *m);
void file_put_chapter(struct bytes *out, const struct file_chapter *m);
void file_put_subtitles(struct bytes *out, const struct file_subtitles *m);
void file_put_losses(struct bytes *out, const struct file_losses *m);
void file_put_description(struct bytes *out, const char *text);
void file_put_cover(struct bytes *out, const struct bytes *webp);

int file_get_job(const struct wire_frame *f, struct file_job *ret);
int file_get_plan(const struct wire_frame *f, struct file_plan *ret);
int file_get_range(const struct wire_frame *f, struct file_range *ret);
int file_get_refusal(const struct wire_frame *f, struct file_refusal *ret);
int file_get_tags(const struct wire_frame *f, struct file_tags *ret);
int file_get_audio_track(const struct wire_frame *f, struct file_audio_track *ret);
int file_get_chapter(const struct wire_frame *f, struct file_chapter *ret);
int file_get_subtitles(const struct wire_frame *f, struct file_subtitles *ret);
int file_get_losses(const struct wire_frame *f, struct file_losses *ret);
/* The text is borrowed. It is not empty, and has no control characters but line feeds. */
int file_get_description(const struct wire_frame *f, const char **ret_text);
/* The payload is the image. */
int file_check_cover(const struct wire_frame *f);

#endif
