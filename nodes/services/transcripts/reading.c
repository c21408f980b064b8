#include "nodes/services/transcripts/reading.h"

#include <string.h>
#include <sys/param.h>

#include "views/text.h"

#define LAST_NUMBER (CUE_START_MS_MAX / TRANSCRIPT_ROW_MS)
#define SLICE_ROWS  16
#define SLICE_BYTES 16384 /* no further row is added */

/* --- Ranges. Each has rows of one slot --- */

struct chapter_rows {
    struct bytes *out;
    int64_t n;
};

static int put_chapter(void *rows, int64_t position_ms, const char *title, const char *category)
{
    struct chapter_rows *r = rows;
    (void)position_ms;
    (void)category;
    bytes_put_le32(r->out, (uint32_t)transcript_key(TRANSCRIPT_CHAPTER_SLOT, r->n++));
    bytes_put(r->out, title, strlen(title) + 1);
    return 0;
}

static void put_row(struct bytes *out, unsigned slot, const struct transcript_row *row)
{
    struct cursor cues;
    cursor_init(&cues, row->cues.data, row->cues.len);
    bytes_put_le32(out, (uint32_t)transcript_key(slot, row->number));
    for (struct cue cue; cue_take(&cues, &cue);) {
        bytes_put(out, cue.text, strlen(cue.text));
        bytes_put_u8(out, '\n');
    }
    bytes_put_u8(out, '\0');
}

/* Shortens the range, unless it has reached its end or the track's. */
static int read_captions(struct recording *r, const char *language, struct transcript_range *range)
{
    const unsigned slot = transcript_slot_of(range->from_key);
    int64_t number = transcript_number_of(range->from_key);
    struct caption_track track;
    struct transcript_row row;
    transcript_row_init(&row);
    int rc = captions_track(r, language, &track);
    for (unsigned n = 0; rc == 0 && n < SLICE_ROWS && range->rows.len < SLICE_BYTES; n++) {
        rc = transcript_row_read(&track, number, &row);
        if (rc == 0 && transcript_key(slot, row.number) >= range->to_key) {
            rc = WEIR_ENOTFOUND;
        }
        if (rc == 0) {
            put_row(&range->rows, slot, &row);
            number = row.number + 1;
        }
    }
    transcript_row_close(&row);
    if (rc == 0) {
        range->to_key = transcript_key(slot, number);
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

/* Also sets reading->next_key. The last range of a whole video also covers the slots of languages
 * that are gone. */
static int read_range(struct recording *r, struct catalog_reading *reading,
                      struct transcript_range *range)
{
    const unsigned slot = transcript_slot_of(reading->next_key);
    struct caption_languages languages;
    int rc = captions_languages(r, &languages);
    if (rc != 0) {
        return rc;
    }
    range->from_key = reading->next_key;
    range->to_key = slot < languages.n ? transcript_key(slot + 1, 0) : TRANSCRIPT_KEYS_END;
    reading->next_key = range->to_key;
    if (slot == TRANSCRIPT_CHAPTER_SLOT) {
        rc = transcript_chapters(r, put_chapter, &(struct chapter_rows){.out = &range->rows});
    } else if (slot <= languages.n) {
        range->from_key = MAX(range->from_key, transcript_key(slot, reading->from_number));
        if (reading->last_number < LAST_NUMBER) {
            range->to_key = transcript_key(slot, reading->last_number + 1);
        }
        const int64_t end_key = range->to_key;
        rc = read_captions(r, languages.tags[slot - 1], range);
        if (range->to_key < end_key) {
            reading->next_key = range->to_key;
        }
    }
    return rc != 0 ? rc : bytes_error(&range->rows);
}

/* --- Readings --- */

static int begin_reading(struct views *views, struct recording *r, struct catalog_video *v)
{
    struct transcript_outline outline;
    const int rc = transcript_outline_read(views, r, &outline);
    if (rc != 0) {
        return rc;
    }
    if (!outline.has_text) {
        return WEIR_ENOTFOUND;
    }
    const struct catalog_span span = outline.slots == v->slots ? v->changed : CATALOG_WHOLE_VIDEO;
    const int64_t from_ms = span.from_ms - TRANSCRIPT_REACH_MS;
    /* The span of live cues is a guess, so the broadcast's end must read everything again. */
    const bool is_exact = from_ms <= 0 || r->broadcast.ended_ms != 0;
    v->reading = (struct catalog_reading){
        .is_running = outline.stamp == 0 || outline.stamp != v->stamp,
        .from_number = MAX(from_ms, 0) / TRANSCRIPT_ROW_MS,
        .last_number = span.to_ms / TRANSCRIPT_ROW_MS,
        .stamp = is_exact ? outline.stamp : 0,
    };
    v->slots = outline.slots;
    v->started_ms = r->broadcast.started_ms;
    v->is_changed = v->is_urgent = false;
    return 0;
}

/* A video has no stamp while it is read, so a restart reads it again. */
static int continue_reading(struct recording *r, struct catalog_video *v,
                            struct transcript_change **ret_change)
{
    struct transcript_change *c = transcript_change_new(TRANSCRIPT_PUT);
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    const int rc = read_range(r, &v->reading, &c->range);
    if (rc != 0) {
        transcript_change_free(c);
        return rc;
    }
    v->reading.is_running = v->reading.next_key < TRANSCRIPT_KEYS_END;
    v->stamp = v->reading.is_running || v->is_changed ? 0 : v->reading.stamp;
    c->video = (struct transcript_video){.broadcast = v->broadcast, .stamp = v->stamp};
    text_copy(c->video.channel, sizeof(c->video.channel), v->channel->name);
    *ret_change = c;
    return 0;
}

int transcript_read_slice(struct views *views, struct catalog_video *video,
                          struct transcript_change **ret_change)
{
    struct recording r;
    *ret_change = NULL;
    int rc = recording_open_listed(views, video->channel->name, video->broadcast, &r);
    if (rc == 0 && !video->reading.is_running) {
        rc = begin_reading(views, &r, video);
    }
    if (rc == 0 && video->reading.is_running) {
        rc = continue_reading(&r, video, ret_change);
    }
    recording_close(&r);
    return rc;
}
