#include "media/input/file/wire.h"

#include <string.h>

#include "base/text/utf8.h"
#include "media/image/artwork.h"

#define NUMBER_SIZE sizeof(uint64_t)

static size_t begin(struct bytes *out, enum file_wire_type type)
{
    const uint8_t header[WIRE_HEADER_SIZE] = {[8] = WIRE_VERSION, [9] = (uint8_t)type};
    size_t at = out->len;
    bytes_put(out, header, sizeof(header));
    return at;
}

static void put_losses(struct bytes *out, const struct file_losses *m)
{
    for (unsigned i = 0; i < FILE_LOSS_KINDS; i++) {
        bytes_put_le32(out, m->of[i].amount);
        bytes_put_le32(out, m->of[i].start_ms);
        bytes_put_le32(out, m->of[i].end_ms);
    }
}

static struct file_losses take_losses(struct cursor *c)
{
    struct file_losses m;
    for (unsigned i = 0; i < FILE_LOSS_KINDS; i++) {
        m.of[i].amount = cursor_le32(c);
        m.of[i].start_ms = cursor_le32(c);
        m.of[i].end_ms = cursor_le32(c);
    }
    return m;
}

void file_put_job(struct bytes *out, const struct file_job *m)
{
    const struct file_losses none = {0};
    size_t at = begin(out, FILE_JOB);
    bytes_put_le64(out, m->length);
    bytes_put_le32(out, m->segment_ms);
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        bytes_put_le64(out, m->next[i].msn);
        bytes_put_le64(out, (uint64_t)m->next[i].ticks);
    }
    bytes_put(out, m->ladder, strlen(m->ladder));
    if (m->audio_track != 0 || m->adapts_timing || memcmp(&m->losses, &none, sizeof(none)) != 0) {
        bytes_put_u8(out, 0);
        bytes_put_u8(out, m->audio_track);
        bytes_put_u8(out, m->adapts_timing);
        put_losses(out, &m->losses);
    }
    wire_seal(out, at);
}

int file_get_job(const struct wire_frame *f, struct file_job *ret)
{
    struct file_job m = {0};
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    m.length = cursor_le64(&c);
    m.segment_ms = cursor_le32(&c);
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        m.next[i].msn = cursor_le64(&c);
        m.next[i].ticks = (int64_t)cursor_le64(&c);
    }
    for (size_t i = 0; i < sizeof(m.ladder) && cursor_left(&c) > 0; i++) {
        m.ladder[i] = (char)cursor_u8(&c);
        if (m.ladder[i] == '\0') {
            m.audio_track = cursor_u8(&c);
            m.adapts_timing = cursor_u8(&c) != 0;
            m.losses = take_losses(&c);
            break;
        }
    }
    if (!cursor_ok(&c) || m.ladder[sizeof(m.ladder) - 1] != '\0' || m.segment_ms == 0 ||
        m.segment_ms > FILE_SEGMENT_MS_MAX) {
        return WEIR_EPROTO;
    }
    *ret = m;
    return 0;
}

void file_put_plan(struct bytes *out, const struct file_plan *m)
{
    size_t at = begin(out, FILE_PLAN);
    bytes_put_le64(out, (uint64_t)m->ticks);
    bytes_put(out, m->renditions.names, sizeof(m->renditions.names));
    wire_seal(out, at);
}

int file_get_plan(const struct wire_frame *f, struct file_plan *ret)
{
    struct file_plan m;
    if (f->len != NUMBER_SIZE + sizeof(m.renditions.names)) {
        return WEIR_EPROTO;
    }
    m.ticks = (int64_t)load_le64(f->payload);
    memcpy(m.renditions.names, f->payload + NUMBER_SIZE, sizeof(m.renditions.names));
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        const char *name = m.renditions.names[i];
        if (name[WIRE_NAME_SIZE - 1] != '\0' ||
            name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789")] != '\0') {
            return WEIR_EPROTO;
        }
    }
    if (m.ticks <= 0 || m.ticks > FILE_TICKS_MAX) {
        return WEIR_EPROTO;
    }
    *ret = m;
    return 0;
}

void file_put_range(struct bytes *out, enum file_wire_type type, const struct file_range *m)
{
    size_t at = begin(out, type);
    bytes_put_le64(out, m->offset);
    bytes_put(out, m->data, m->len);
    wire_seal(out, at);
}

int file_get_range(const struct wire_frame *f, struct file_range *ret)
{
    if (f->len < NUMBER_SIZE) {
        return WEIR_EPROTO;
    }
    *ret =
        (struct file_range){load_le64(f->payload), f->payload + NUMBER_SIZE, f->len - NUMBER_SIZE};
    return 0;
}

void file_put_refusal(struct bytes *out, const char *text)
{
    size_t at = begin(out, FILE_REFUSAL);
    bytes_put(out, text, strlen(text));
    wire_seal(out, at);
}

int file_get_refusal(const struct wire_frame *f, struct file_refusal *ret)
{
    const char *text = (const char *)f->payload;
    const char *space = f->len > 0 ? memchr(text, ' ', f->len) : NULL;
    const size_t n = space != NULL ? (size_t)(space - text) : 0;
    if (n == 0 || n >= sizeof(ret->reason)) {
        return WEIR_EPROTO;
    }
    (void)utf8_printable(ret->reason, sizeof(ret->reason), text, n);
    (void)utf8_printable(ret->message, sizeof(ret->message), space + 1, f->len - n - 1);
    return 0;
}

/* --- What a file has beside its frames --- */

static void put_text(struct bytes *out, const char *text)
{
    bytes_put(out, text, strlen(text) + 1);
}

/* Without a NUL, the cursor fails. */
static const char *take_text(struct cursor *c, const struct wire_frame *f)
{
    size_t left = cursor_left(c);
    const char *text = left > 0 ? (const char *)f->payload + f->len - left : "";
    (void)cursor_take(c, strnlen(text, left) + 1);
    return cursor_ok(c) ? text : "";
}

static bool is_title(const char *text)
{
    size_t n_points = 0;
    for (const char *at = text; *at != '\0'; at++) {
        n_points += (*at & 0xc0) != 0x80;
    }
    return n_points <= FILE_TITLE_POINTS && cue_text_valid(text) && strchr(text, '\n') == NULL;
}

void file_put_tags(struct bytes *out, const struct file_tags *m)
{
    size_t at = begin(out, FILE_TAGS);
    bytes_put_le64(out, (uint64_t)m->date_ms);
    put_text(out, m->title);
    wire_seal(out, at);
}

int file_get_tags(const struct wire_frame *f, struct file_tags *ret)
{
    struct file_tags m;
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    m.date_ms = (int64_t)cursor_le64(&c);
    m.title = take_text(&c, f);
    if (!cursor_ok(&c) || m.date_ms < 0 || !is_title(m.title)) {
        return WEIR_EPROTO;
    }
    *ret = m;
    return 0;
}

static bool is_description(const char *text)
{
    size_t n_points = 0;
    for (size_t left = strlen(text); left > 0; n_points++) {
        const size_t n = utf8_length(text, left);
        if (n == 0 || !file_description_allows(utf8_code_point(text, n))) {
            return false;
        }
        text += n;
        left -= n;
    }
    return n_points > 0 && n_points <= FILE_DESCRIPTION_POINTS;
}

void file_put_description(struct bytes *out, const char *text)
{
    size_t at = begin(out, FILE_DESCRIPTION);
    put_text(out, text);
    wire_seal(out, at);
}

int file_get_description(const struct wire_frame *f, const char **ret_text)
{
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    const char *text = take_text(&c, f);
    if (!is_description(text)) {
        return WEIR_EPROTO;
    }
    *ret_text = text;
    return 0;
}

void file_put_cover(struct bytes *out, const struct bytes *webp)
{
    size_t at = begin(out, FILE_COVER);
    bytes_put(out, webp->data, webp->len);
    wire_seal(out, at);
}

int file_check_cover(const struct wire_frame *f)
{
    const size_t header_size = 12;
    const bool is_webp = f->len > header_size && memcmp(f->payload, "RIFF", 4) == 0 &&
                         memcmp(f->payload + 8, "WEBP", 4) == 0;
    return is_webp && f->len <= ARTWORK_RESULT_MAX ? 0 : WEIR_EPROTO;
}

void file_put_audio_track(struct bytes *out, const struct file_audio_track *m)
{
    size_t at = begin(out, FILE_AUDIO_TRACK);
    bytes_put_u8(out, m->number);
    bytes_put_u8(out, m->is_used);
    bytes_put_u8(out, m->channels);
    put_text(out, m->language);
    put_text(out, m->title);
    wire_seal(out, at);
}

int file_get_audio_track(const struct wire_frame *f, struct file_audio_track *ret)
{
    struct file_audio_track m;
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    m.number = cursor_u8(&c);
    m.is_used = cursor_u8(&c) != 0;
    m.channels = cursor_u8(&c);
    m.language = take_text(&c, f);
    m.title = take_text(&c, f);
    if (!cursor_ok(&c) || m.number == 0 || m.number > FILE_AUDIO_TRACKS_MAX || !is_title(m.title) ||
        (m.language[0] != '\0' && !cue_language_valid(m.language))) {
        return WEIR_EPROTO;
    }
    *ret = m;
    return 0;
}

void file_put_chapter(struct bytes *out, const struct file_chapter *m)
{
    size_t at = begin(out, FILE_CHAPTER);
    bytes_put_le64(out, (uint64_t)m->start_ms);
    put_text(out, m->title);
    wire_seal(out, at);
}

int file_get_chapter(const struct wire_frame *f, struct file_chapter *ret)
{
    struct file_chapter m;
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    m.start_ms = (int64_t)cursor_le64(&c);
    m.title = take_text(&c, f);
    if (!cursor_ok(&c) || m.start_ms < 0 || m.start_ms > FILE_TICKS_MAX / FILE_HZ * 1000 ||
        m.title[0] == '\0' || !is_title(m.title)) {
        return WEIR_EPROTO;
    }
    *ret = m;
    return 0;
}

void file_put_subtitles(struct bytes *out, const struct file_subtitles *m)
{
    size_t at = begin(out, FILE_SUBTITLES);
    put_text(out, m->language);
    bytes_put(out, m->cues, m->len);
    wire_seal(out, at);
}

int file_get_subtitles(const struct wire_frame *f, struct file_subtitles *ret)
{
    struct file_subtitles m;
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    m.language = take_text(&c, f);
    m.len = cursor_left(&c);
    m.cues = cursor_take(&c, m.len);
    if (!cursor_ok(&c) || !cue_language_valid(m.language) || m.len == 0 ||
        m.len > CUE_FILE_BYTES_MAX || !cue_list_valid(m.cues, m.len)) {
        return WEIR_EPROTO;
    }
    *ret = m;
    return 0;
}

void file_put_losses(struct bytes *out, const struct file_losses *m)
{
    size_t at = begin(out, FILE_LOSSES);
    put_losses(out, m);
    wire_seal(out, at);
}

int file_get_losses(const struct wire_frame *f, struct file_losses *ret)
{
    struct file_losses m;
    struct cursor c;
    cursor_init(&c, f->payload, f->len);
    m = take_losses(&c);
    if (!cursor_ok(&c) || cursor_left(&c) != 0) {
        return WEIR_EPROTO;
    }
    *ret = m;
    return 0;
}
