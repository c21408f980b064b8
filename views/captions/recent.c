/* A channel's newest live cues. Their slots are overwritten, so a scan meets no deleted keys. */
#include <stdlib.h>
#include <string.h>

#include "views/captions/priv.h"

enum { FLAG_OPEN = 1, FLAG_ERASED = 2, FLAG_AUTOMATIC = 4 };

static int64_t take_number(struct cursor *c)
{
    return (int64_t)cursor_be64(c);
}

static void put_numbers(struct bytes *b, const int64_t *numbers, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        bytes_put_be64(b, (uint64_t)numbers[i]);
    }
}

/* --- The stream --- */

static void put_languages(struct bytes *b, const struct caption_languages *languages)
{
    unsigned automatic = 0;
    for (unsigned i = 0; i < languages->n; i++) {
        text_put(b, languages->tags[i]);
        automatic |= (unsigned)languages->is_automatic[i] << i;
    }
    if (automatic != 0) {
        text_put(b, "");
        bytes_put_be16(b, (uint16_t)automatic);
    }
}

static void take_languages(struct cursor *c, struct caption_languages *languages)
{
    while (cursor_left(c) > 0 && c->data[c->pos] != '\0' && languages->n < CAPTION_LANGUAGES_MAX) {
        text_take(c, languages->tags[languages->n++], CUE_LANGUAGE_MAX + 1);
    }
    if (cursor_left(c) == 0) {
        return;
    }
    (void)cursor_u8(c);
    const unsigned automatic = cursor_be16(c);
    for (unsigned i = 0; i < languages->n; i++) {
        languages->is_automatic[i] = (automatic >> i & 1) != 0;
    }
}

int captions_stream_read(struct fold_txn *txn, const char *channel, struct caption_stream *ret)
{
    struct cursor c;
    *ret = (struct caption_stream){0};
    int rc = view_read(txn, KEY(caption_streams, channel), &c);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    ret->since_ms = take_number(&c);
    ret->n_cues = take_number(&c);
    ret->version = take_number(&c);
    ret->second = take_number(&c);
    ret->in_second = take_number(&c);
    take_languages(&c, &ret->languages);
    return cursor_ok(&c) ? 0 : WEIR_ECORRUPT;
}

int captions_stream_write(struct fold_txn *txn, const char *channel,
                          const struct caption_stream *stream)
{
    const int64_t numbers[] = {stream->since_ms, stream->n_cues, stream->version, stream->second,
                               stream->in_second};
    struct bytes b;
    bytes_init(&b, LIFECYCLE_VALUE_MAX);
    put_numbers(&b, numbers, sizeof(numbers) / sizeof(numbers[0]));
    put_languages(&b, &stream->languages);
    return view_put_bytes(txn, KEY(caption_streams, channel), &b);
}

int captions_on_stream(struct lifecycle_fold *f)
{
    struct caption_stream stream;
    int rc = captions_stream_read(f->txn, f->name, &stream);
    if (rc != 0 || stream.languages.n == 0) {
        return rc;
    }
    stream.languages.n = 0;
    return captions_stream_write(f->txn, f->name, &stream);
}

int captions_stream(struct views *views, const char *channel, int64_t since_ms,
                    struct caption_stream *ret_stream)
{
    struct fold_txn *txn = NULL;
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = captions_stream_read(txn, channel, ret_stream);
    views_read_end(txn);
    if (since_ms < ret_stream->since_ms) {
        ret_stream->languages.n = 0;
    }
    return rc;
}

/* --- Cues --- */

struct cue captions_as_spoken(const struct live_cue *cue)
{
    return (struct cue){cue->position_ms, cue->position_ms + cue->duration_ms, cue->shown.text};
}

static uint8_t flags_of(const struct live_cue *cue)
{
    uint8_t flags = 0;
    if (cue->is_open) {
        flags |= FLAG_OPEN;
    }
    if (cue->is_erased) {
        flags |= FLAG_ERASED;
    }
    if (cue->is_automatic) {
        flags |= FLAG_AUTOMATIC;
    }
    return flags;
}

int captions_recent_write(struct fold_txn *txn, const char *channel, struct caption_stream *stream,
                          const struct live_cue *cue)
{
    stream->version++;
    const int64_t numbers[] = {
        cue->number,      stream->version, cue->since_ms,    (int64_t)cue->broadcast,
        cue->position_ms, cue->start_ms,   cue->duration_ms, cue->shown.start_ms,
        cue->shown.end_ms};
    struct bytes b;
    bytes_init(&b, LIFECYCLE_VALUE_MAX);
    put_numbers(&b, numbers, sizeof(numbers) / sizeof(numbers[0]));
    bytes_put_u8(&b, flags_of(cue));
    text_put(&b, cue->language);
    text_put(&b, cue->id);
    text_put(&b, cue->shown.text);
    return view_put_bytes(txn, KEY(caption_live_cues, channel, cue->number % CAPTION_RECENT_MAX),
                          &b);
}

int captions_recent_delete(struct fold_txn *txn, const char *channel, const struct live_cue *cue)
{
    return view_delete(txn, KEY(caption_live_cues, channel, cue->number % CAPTION_RECENT_MAX));
}

struct slot_walk {
    live_cue_cb cb;
    void *data;
};

static int visit_slot(void *data, const struct stored_key *kv)
{
    const struct slot_walk *w = data;
    struct live_cue cue;
    struct cursor c;
    cursor_init(&c, kv->value, kv->value_len);
    cue.number = take_number(&c);
    cue.version = take_number(&c);
    cue.since_ms = take_number(&c);
    cue.broadcast = cursor_be64(&c);
    cue.position_ms = take_number(&c);
    cue.start_ms = take_number(&c);
    cue.duration_ms = take_number(&c);
    cue.shown.start_ms = take_number(&c);
    cue.shown.end_ms = take_number(&c);
    uint8_t flags = cursor_u8(&c);
    cue.is_open = (flags & FLAG_OPEN) != 0;
    cue.is_erased = (flags & FLAG_ERASED) != 0;
    cue.is_automatic = (flags & FLAG_AUTOMATIC) != 0;
    cue.language = text_borrow(&c);
    cue.id = text_borrow(&c);
    cue.shown.text = text_borrow(&c);
    return cursor_ok(&c) ? w->cb(w->data, &cue) : WEIR_ECORRUPT;
}

int captions_recent_each(struct fold_txn *txn, const char *channel, live_cue_cb cb, void *data)
{
    return view_scan(txn, KEY(caption_live_cues, channel), visit_slot,
                     &(struct slot_walk){cb, data});
}

static const char *copy_text(struct fold_txn *txn, const char *text)
{
    char *copy = fold_alloc(txn, strlen(text) + 1);
    return copy != NULL ? memcpy(copy, text, strlen(text) + 1) : NULL;
}

int captions_recent_copy(struct fold_txn *txn, const struct live_cue *cue, struct live_cue *ret)
{
    *ret = *cue;
    ret->language = copy_text(txn, cue->language);
    ret->id = copy_text(txn, cue->id);
    ret->shown.text = copy_text(txn, cue->shown.text);
    return ret->language != NULL && ret->id != NULL && ret->shown.text != NULL ? 0 : WEIR_ENOMEM;
}

/* --- Queries --- */

struct author_search {
    const struct lifecycle_channel *channel;
    const char *language;
};

static int is_recent_of_author(void *data, const struct live_cue *cue)
{
    const struct author_search *s = data;
    return !cue->is_automatic && cue->since_ms == s->channel->since_ms &&
           captions_languages_match(cue->language, s->language) &&
           cue->start_ms + CAPTION_AUTHOR_IDLE_MS > s->channel->end_us / 1000;
}

int captions_find_author(struct fold_txn *txn, const struct lifecycle_channel *c,
                         const char *language)
{
    return captions_recent_each(txn, c->name, is_recent_of_author,
                                &(struct author_search){c, language});
}

bool captions_has_live_author(struct views *views, const char *channel, const char *language)
{
    const struct lifecycle_channel *c = lifecycle_live(views, channel);
    struct fold_txn *txn = NULL;
    if (c == NULL || lifecycle_read_begin(views, channel, &txn) != 0) {
        return false;
    }
    const int rc = captions_find_author(txn, c, language);
    views_read_end(txn);
    return rc == 1;
}

struct selection {
    const struct live_cue_query *query;
    struct fold_txn *txn;
    size_t n;
    struct live_cue cues[CAPTION_RECENT_MAX];
};

static int select_cue(void *data, const struct live_cue *cue)
{
    struct selection *s = data;
    if (cue->since_ms != s->query->since_ms || cue->shown.end_ms <= s->query->from_ms) {
        return 0;
    }
    if (s->n == CAPTION_RECENT_MAX) {
        return WEIR_ECORRUPT;
    }
    struct live_cue served = *cue;
    if (cue->broadcast != s->query->broadcast) {
        served.shown.text = "";
    }
    return captions_recent_copy(s->txn, &served, &s->cues[s->n++]);
}

static int by_version(const void *left, const void *right)
{
    const struct live_cue *a = left, *b = right;
    return (a->version > b->version) - (a->version < b->version);
}

static int by_showing(const void *left, const void *right)
{
    const struct live_cue *a = left, *b = right;
    if (a->shown.start_ms != b->shown.start_ms) {
        return a->shown.start_ms < b->shown.start_ms ? -1 : 1;
    }
    return (a->number > b->number) - (a->number < b->number);
}

int captions_recent(struct views *views, const struct live_cue_query *query, live_cue_cb cb,
                    void *data)
{
    struct selection s = {.query = query};
    int rc = lifecycle_read_begin(views, query->channel, &s.txn);
    if (rc != 0) {
        return rc;
    }
    rc = captions_recent_each(s.txn, query->channel, select_cue, &s);
    qsort(s.cues, s.n, sizeof(s.cues[0]), query->by_version ? by_version : by_showing);
    for (size_t i = 0; rc == 0 && i < s.n; i++) {
        rc = cb(data, &s.cues[i]);
    }
    views_read_end(s.txn);
    return rc;
}
