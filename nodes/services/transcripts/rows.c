#include "nodes/services/transcripts/rows.h"

#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "views/recording/details.h"

#define REPEATED_BYTES 96    /* of the next row: about 16 words, or 32 Japanese characters */
#define PAUSE_MS       10000 /* no phrase goes on after a longer one */
#define ROW_BYTES_MAX  (CUE_MINUTE_BYTES_MAX + 2048)

_Static_assert(TRANSCRIPT_REACH_MS == TRANSCRIPT_ROW_MS + CUE_DURATION_MS_MAX + PAUSE_MS, "reach");
_Static_assert(CAPTION_LANGUAGES_MAX < 1 << (TRANSCRIPT_KEY_BITS - TRANSCRIPT_NUMBER_BITS), "slot");
_Static_assert(CUE_START_MS_MAX / TRANSCRIPT_ROW_MS < 1 << TRANSCRIPT_NUMBER_BITS, "number");

/* --- Captions --- */

void transcript_row_init(struct transcript_row *row)
{
    row->number = 0;
    bytes_init(&row->cues, ROW_BYTES_MAX);
}

void transcript_row_close(struct transcript_row *row)
{
    bytes_close(&row->cues);
}

struct row_reading {
    struct transcript_row *row;
    int64_t from_ms;
    int64_t end_ms; /* of the row's own cues */
    size_t repeated_bytes;
};

static int add_cue(void *reading, const struct cue *cue)
{
    struct row_reading *r = reading;
    struct transcript_row *row = r->row;
    if (cue->start_ms < r->from_ms) {
        return 0;
    }
    if (row->cues.len == 0) {
        row->number = cue->start_ms / TRANSCRIPT_ROW_MS;
    }
    if (cue->start_ms / TRANSCRIPT_ROW_MS == row->number) {
        r->end_ms = MAX(r->end_ms, cue->end_ms);
    } else if (r->repeated_bytes < REPEATED_BYTES && cue->start_ms < r->end_ms + PAUSE_MS) {
        r->repeated_bytes += strlen(cue->text);
    } else {
        return 1;
    }
    if (row->cues.len + cue_size(cue) > ROW_BYTES_MAX) {
        return 1;
    }
    cue_put(&row->cues, cue);
    return bytes_error(&row->cues);
}

int transcript_row_read(const struct caption_track *track, int64_t number,
                        struct transcript_row *row)
{
    struct row_reading reading = {.row = row, .from_ms = number * TRANSCRIPT_ROW_MS};
    bytes_reset(&row->cues);
    const int rc = captions_between(track, reading.from_ms - 1, INT64_MAX, add_cue, &reading);
    if (rc < 0) {
        return rc;
    }
    return row->cues.len > 0 ? 0 : WEIR_ENOTFOUND;
}

/* --- Chapters --- */

struct chapter_walk {
    const struct recording *recording;
    recording_chapter_cb cb;
    void *data;
    unsigned n;
    int rc;
};

static int pass_chapter(void *walk, int64_t position_ms, const char *title, const char *category)
{
    struct chapter_walk *w = walk;
    const bool is_the_only = w->n == 0 && position_ms == 0;
    const int counts = is_the_only ? recording_chapter_is_authored(w->recording, 0) : 1;
    if (counts != 1 || w->n == DETAILS_CHAPTERS_MAX) {
        return counts < 0 ? counts : 1;
    }
    w->n++;
    w->rc = w->cb(w->data, position_ms, title, category);
    return w->rc;
}

int transcript_chapters(struct recording *r, recording_chapter_cb cb, void *data)
{
    struct chapter_walk w = {.recording = r, .cb = cb, .data = data};
    const int rc = recording_chapters(r, pass_chapter, &w);
    return rc < 0 ? rc : w.rc;
}

/* --- Outlines --- */

struct summary {
    bool has_text;
    uint32_t checksum, bytes;
};

static int sum_chapter(void *summary, int64_t position_ms, const char *title, const char *category)
{
    struct summary *s = summary;
    const size_t size = strlen(title) + 1;
    (void)position_ms;
    (void)category;
    s->has_text = true;
    s->checksum = crc32c(s->checksum, title, size);
    s->bytes += (uint32_t)size;
    return 0;
}

static int sum_track(struct summary *s, struct recording *r, const char *language)
{
    struct caption_track track;
    uint8_t revision[8];
    const int rc = captions_track(r, language, &track);
    if (rc != 0) {
        return rc;
    }
    store_le64(revision, captions_revision(&track));
    s->has_text |= track.n_cues > 0;
    s->checksum = crc32c(crc32c(s->checksum, language, strlen(language) + 1), revision, 8);
    s->bytes += (uint32_t)track.bytes;
    return 0;
}

int transcript_outline_read(struct views *views, struct recording *r,
                            struct transcript_outline *ret_outline)
{
    struct summary s = {0};
    struct caption_languages languages = {0};
    uint32_t slots = 0;
    int rc = transcript_chapters(r, sum_chapter, &s);
    if (rc == 0) {
        rc = captions_languages(r, &languages);
    }
    for (unsigned i = 0; rc == 0 && i < languages.n; i++) {
        slots = crc32c(slots, languages.tags[i], strlen(languages.tags[i]) + 1);
        rc = sum_track(&s, r, languages.tags[i]);
    }
    if (rc != 0) {
        return rc;
    }
    const bool can_tell =
        languages.n == 0 || views_support(views, VIEW_LIFECYCLE, r->channel, VIEW_RULES_16);
    *ret_outline = (struct transcript_outline){
        .has_text = s.has_text,
        .slots = slots,
        .stamp = can_tell ? ((uint64_t)s.bytes << 32) + s.checksum : 0,
    };
    return 0;
}
