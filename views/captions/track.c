/* A track has a key for each minute, so that one record can erase the cues of many hours. */
#include <string.h>
#include <sys/param.h>

#include "views/captions/priv.h"

struct view_key captions_key(const struct recording *r, enum caption_key kind, const char *language)
{
    struct view_key k;
    recording_key(&k, 'C', r);
    view_key_u8(&k, kind);
    if (language != NULL) {
        view_key_text(&k, language);
    }
    return k;
}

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

static int add_language(void *data, const struct stored_key *kv)
{
    struct caption_languages *languages = data;
    struct cursor c = stored_key_rest(kv);
    if (languages->n == CAPTION_LANGUAGES_MAX) {
        return WEIR_ECORRUPT;
    }
    text_take(&c, languages->tags[languages->n++], CUE_LANGUAGE_MAX + 1);
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
}

int captions_languages(const struct recording *r, struct caption_languages *ret_languages)
{
    const struct view_key k = captions_key(r, CAPTION_KEY_TRACK, NULL);
    ret_languages->n = 0;
    return fold_scan(r->txn, k.data, k.len, false, add_language, ret_languages);
}

int captions_track(struct recording *r, const char *language, struct caption_track *ret_track)
{
    const struct view_key k = captions_key(r, CAPTION_KEY_TRACK, language);
    struct cursor c;
    *ret_track = (struct caption_track){.recording = r, .language = language};
    int rc = value_read(r->txn, &k, &c);
    if (rc != 0) {
        return rc;
    }
    ret_track->n_cues = (int64_t)cursor_be64(&c);
    ret_track->bytes = (int64_t)cursor_be64(&c);
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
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

int captions_track_save(const struct caption_track *track)
{
    const struct view_key k = captions_key(track->recording, CAPTION_KEY_TRACK, track->language);
    uint8_t value[16];
    store_be64(value, (uint64_t)track->n_cues);
    store_be64(value + 8, (uint64_t)track->bytes);
    return fold_put(track->recording->txn, k.data, k.len, value, sizeof(value));
}

/* --- Cues --- */

static struct view_key minute_key(const struct caption_track *track, int64_t ms)
{
    struct view_key k = captions_key(track->recording, CAPTION_KEY_CUES, track->language);
    view_key_number(&k, MAX(ms, 0) / CUE_MINUTE_MS);
    return k;
}

int captions_minute_read(const struct caption_track *track, int64_t ms, struct cursor *ret_list)
{
    const struct view_key k = minute_key(track, ms);
    int rc = value_read(track->recording->txn, &k, ret_list);
    if (rc != 0) {
        cursor_init(ret_list, "", 0);
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int captions_minute_write(const struct caption_track *track, int64_t ms, struct bytes *list)
{
    const struct view_key k = minute_key(track, ms);
    if (list->len > 0 || bytes_error(list) != 0) {
        return value_put_bytes(track->recording->txn, &k, list);
    }
    bytes_close(list);
    return fold_delete(track->recording->txn, k.data, k.len);
}

void captions_count(struct caption_track *track, const struct cue *cue, int64_t sign)
{
    track->n_cues += sign;
    track->bytes += sign * (int64_t)cue_size(cue);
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
    const struct view_key k = minute_key(track, from_ms - CUE_DURATION_MS_MAX);
    struct range_walk w = {from_ms, to_ms, cb, data, 0};
    int rc = fold_scan_from(track->recording->txn, k.data, k.len - 8, k.data, k.len, false,
                            visit_minute, &w);
    return rc < 0 ? rc : w.rc;
}
