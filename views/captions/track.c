/* A track has a key for each minute, so that one record can erase the cues of many hours. */
#include <string.h>
#include <sys/param.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "views/captions/priv.h"

#define COUNTS_SIZE 16
#define VALUE_SIZE  21
#define SCRIPT_LEN  4

enum { FLAG_AUTOMATIC = 1, FLAG_AUTHORED = 2, FLAG_CORRECTED = 4, FLAG_TOKEN = 8 };

/* --- Languages --- */

bool caption_languages_have(const struct caption_languages *languages, const char *tag)
{
    for (unsigned i = 0; i < languages->n; i++) {
        if (strcmp(languages->tags[i], tag) == 0) {
            return true;
        }
    }
    return false;
}

/* Its first SCRIPT_LEN bytes. NULL: the tag neither names nor implies one. */
static const char *script_of(const char *tag)
{
    static const struct {
        const char *tag, *script;
    } implied[] = {
        {"zh-cn", "hans"}, {"zh-sg", "hans"}, {"zh-tw", "hant"},
        {"zh-hk", "hant"}, {"zh-mo", "hant"},
    };
    const char *rest = tag + strcspn(tag, "-");
    if (rest[0] == '-' && rest[1] >= 'a' && strcspn(rest + 1, "-") == SCRIPT_LEN) {
        return rest + 1;
    }
    for (size_t i = 0; i < sizeof(implied) / sizeof(implied[0]); i++) {
        const size_t n = strlen(implied[i].tag);
        if (strncmp(tag, implied[i].tag, n) == 0 && (tag[n] == '\0' || tag[n] == '-')) {
            return implied[i].script;
        }
    }
    return NULL;
}

bool captions_languages_match(const char *a, const char *b)
{
    const size_t n = strcspn(a, "-");
    if (n != strcspn(b, "-") || memcmp(a, b, n) != 0) {
        return false;
    }
    const char *script_a = script_of(a), *script_b = script_of(b);
    return script_a == NULL || script_b == NULL || memcmp(script_a, script_b, SCRIPT_LEN) == 0;
}

static int add_language(void *data, const struct stored_key *kv)
{
    struct caption_languages *languages = data;
    if (languages->n == CAPTION_LANGUAGES_MAX) {
        return WEIR_ECORRUPT;
    }
    languages->is_automatic[languages->n] =
        kv->value_len >= VALUE_SIZE && (kv->value[VALUE_SIZE - 1] & FLAG_AUTOMATIC) != 0;
    char *tag = languages->tags[languages->n++];
    return str_copy(tag, CUE_LANGUAGE_MAX + 1, stored_text(kv, "language")) ? 0 : WEIR_ECORRUPT;
}

int captions_languages(const struct recording *r, struct caption_languages *ret_languages)
{
    ret_languages->n = 0;
    return view_scan(r->txn, KEY(caption_tracks, r->channel, r->id), add_language, ret_languages);
}

int captions_track(struct recording *r, const char *language, struct caption_track *ret_track)
{
    struct cursor c;
    *ret_track = (struct caption_track){.recording = r, .language = language};
    int rc = view_read(r->txn, TRACK_KEY(caption_tracks, ret_track), &c);
    if (rc != 0) {
        return rc;
    }
    ret_track->n_cues = (int64_t)cursor_be64(&c);
    ret_track->bytes = (int64_t)cursor_be64(&c);
    uint8_t flags = FLAG_AUTHORED;
    if (cursor_left(&c) > 0) {
        ret_track->checksum = cursor_be32(&c);
        flags = cursor_u8(&c);
    }
    ret_track->is_automatic = (flags & FLAG_AUTOMATIC) != 0;
    ret_track->is_authored = (flags & FLAG_AUTHORED) != 0;
    ret_track->is_corrected = (flags & FLAG_CORRECTED) != 0;
    ret_track->has_token_cues = (flags & FLAG_TOKEN) != 0;
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
}

int captions_each_matching(struct recording *r, const char *language,
                           int (*visit)(struct caption_track *track))
{
    struct caption_languages present;
    int rc = captions_languages(r, &present);
    for (unsigned i = 0; rc == 0 && i < present.n; i++) {
        struct caption_track track;
        if (captions_languages_match(present.tags[i], language)) {
            rc = captions_track(r, present.tags[i], &track);
            rc = rc == 0 ? visit(&track) : rc;
        }
    }
    return rc;
}

uint64_t captions_revision(const struct caption_track *track)
{
    return (uint64_t)track->bytes << 32 | track->checksum;
}

int captions_track_begin(struct recording *r, const char *language, struct caption_track *ret)
{
    struct caption_languages present;
    int rc = captions_track(r, language, ret);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    rc = captions_languages(r, &present);
    return rc == 0 && present.n == CAPTION_LANGUAGES_MAX ? VERDICT_LIMIT : rc;
}

static uint8_t flags_of(const struct caption_track *track)
{
    uint8_t flags = track->is_automatic ? FLAG_AUTOMATIC : 0;
    flags |= track->is_authored ? FLAG_AUTHORED : 0;
    flags |= track->is_corrected ? FLAG_CORRECTED : 0;
    flags |= track->has_token_cues ? FLAG_TOKEN : 0;
    return flags;
}

int captions_track_save(const struct caption_track *track)
{
    uint8_t value[VALUE_SIZE];
    store_be64(value, (uint64_t)track->n_cues);
    store_be64(value + 8, (uint64_t)track->bytes);
    store_be32(value + COUNTS_SIZE, track->checksum);
    value[VALUE_SIZE - 1] = flags_of(track);
    struct fold_txn *txn = track->recording->txn;
    const size_t len = fold_rules(txn) >= CAPTION_SPEECH_RULES ? VALUE_SIZE : COUNTS_SIZE;
    return view_write(txn, TRACK_KEY(caption_tracks, track), value, len);
}

/* --- Cues --- */

#define MINUTE_KEY(track, ms) TRACK_KEY(caption_cues, track, MAX(ms, 0) / CUE_MINUTE_MS)

int captions_minutes_from(const struct caption_track *track, int64_t ms, fold_iter_cb cb,
                          void *data)
{
    const struct view_range range = {.prefix = TRACK_KEY(caption_cues, track),
                                     .from = MINUTE_KEY(track, ms)};
    return view_scan_range(track->recording->txn, range, cb, data);
}

int captions_minute_read(const struct caption_track *track, int64_t ms, struct cursor *ret_list)
{
    int rc = view_read(track->recording->txn, MINUTE_KEY(track, ms), ret_list);
    if (rc != 0) {
        cursor_init(ret_list, "", 0);
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int captions_minute_write(const struct caption_track *track, int64_t ms, struct bytes *list)
{
    if (list->len > 0 || bytes_error(list) != 0) {
        return view_put_bytes(track->recording->txn, MINUTE_KEY(track, ms), list);
    }
    bytes_close(list);
    return view_delete(track->recording->txn, MINUTE_KEY(track, ms));
}

void captions_count(struct caption_track *track, const struct cue *cue, int64_t sign)
{
    uint8_t times[16];
    store_be64(times, (uint64_t)cue->start_ms);
    store_be64(times + 8, (uint64_t)cue->end_ms);
    const uint32_t crc = crc32c(crc32c(0, times, sizeof(times)), cue->text, strlen(cue->text));
    track->checksum = (uint32_t)(track->checksum + (sign * crc));
    track->n_cues += sign;
    track->bytes += sign * (int64_t)cue_size(cue);
}

int captions_check_room(const struct caption_track *track, const struct cue *cue, size_t freed)
{
    struct cursor minute;
    const int rc = captions_minute_read(track, cue->start_ms, &minute);
    const bool fits = (size_t)track->bytes + cue_size(cue) <= CAPTION_TRACK_BYTES_MAX + freed &&
                      minute.len + cue_size(cue) <= CUE_MINUTE_BYTES_MAX + freed;
    return rc == 0 && !fits ? VERDICT_LIMIT : rc;
}

int captions_insert(struct caption_track *track, const struct cue *cue)
{
    struct cursor old;
    struct bytes list;
    size_t at = 0;
    int rc = captions_minute_read(track, cue->start_ms, &old);
    if (rc != 0) {
        return rc;
    }
    for (struct cue other; cue_take(&old, &other) && other.start_ms <= cue->start_ms;) {
        at = old.pos;
    }
    bytes_init(&list, LIFECYCLE_VALUE_MAX);
    bytes_put(&list, old.data, at);
    cue_put(&list, cue);
    bytes_put(&list, old.data + at, old.len - at);
    captions_count(track, cue, 1);
    rc = captions_minute_write(track, cue->start_ms, &list);
    return rc == 0 ? captions_track_save(track) : rc;
}

int captions_remove(struct caption_track *track, const struct cue *cue)
{
    struct cursor old;
    struct bytes list;
    bool is_found = false;
    int rc = captions_minute_read(track, cue->start_ms, &old);
    for (struct cue other; !is_found && cue_take(&old, &other);) {
        is_found = other.start_ms == cue->start_ms && other.end_ms == cue->end_ms &&
                   strcmp(other.text, cue->text) == 0;
    }
    if (!is_found) {
        return rc;
    }
    bytes_init(&list, LIFECYCLE_VALUE_MAX);
    bytes_put(&list, old.data, old.pos - cue_size(cue));
    bytes_put(&list, old.data + old.pos, old.len - old.pos);
    captions_count(track, cue, -1);
    rc = captions_minute_write(track, cue->start_ms, &list);
    return rc == 0 ? captions_track_save(track) : rc;
}

struct range_walk {
    int64_t from_ms, to_ms;
    caption_cb cb;
    void *data;
    int rc;
};

static int visit_minute(void *data, const struct stored_key *kv)
{
    struct range_walk *w = data;
    struct cursor c;
    cursor_init(&c, kv->value, kv->value_len);
    for (struct cue cue; w->rc == 0 && cue_take(&c, &cue);) {
        if (cue.start_ms >= w->to_ms) {
            return 1;
        }
        w->rc = cue.end_ms > w->from_ms ? w->cb(w->data, &cue) : 0;
    }
    return cursor_ok(&c) ? w->rc : WEIR_ECORRUPT;
}

int captions_between(const struct caption_track *track, int64_t from_ms, int64_t to_ms,
                     caption_cb cb, void *data)
{
    struct range_walk w = {from_ms, to_ms, cb, data, 0};
    int rc = captions_minutes_from(track, from_ms - CUE_DURATION_MS_MAX, visit_minute, &w);
    return rc < 0 ? rc : w.rc;
}

static int count_cue(void *track, const struct cue *cue)
{
    captions_count(track, cue, 1);
    return 0;
}

int captions_track_within(struct recording *r, const char *language,
                          const struct recording_span *clip, struct caption_track *ret_track)
{
    const int rc = captions_track(r, language, ret_track);
    if (rc != 0 || clip == NULL) {
        return rc;
    }
    ret_track->n_cues = ret_track->bytes = 0;
    ret_track->checksum = 0;
    return captions_between(ret_track, clip->from.position_us / 1000, clip->to.position_us / 1000,
                            count_cue, ret_track);
}
