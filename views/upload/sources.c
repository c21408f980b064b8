#include "views/upload/sources.h"

#include "views/upload/priv.h"

bool upload_source_valid(const char *text)
{
    size_t n = 0;
    while (text[n] > ' ' && text[n] <= '~') {
        n++;
    }
    return text[n] == '\0' && n > 0 && n <= UPLOAD_SOURCE_MAX;
}

/* --- Queries --- */

static int describe(struct fold_txn *txn, const char *channel, uint64_t id,
                    struct upload_source *ret)
{
    Weir__RecordingSource *stored = NULL;
    Weir__Upload *upload = NULL;
    int rc = view_get(txn, KEY(recording_sources, channel, id), &stored);
    if (rc != 0) {
        return rc;
    }
    if (!upload_source_valid(stored->source)) {
        return WEIR_ECORRUPT;
    }
    *ret = (struct upload_source){.pending = stored->pending};
    text_copy(ret->text, sizeof(ret->text), stored->source);
    rc = lifecycle_read_broadcast(txn, channel, id, &ret->broadcast);
    if (rc != 0 || !lifecycle_is_unfinished_upload(&ret->broadcast)) {
        return rc;
    }
    rc = upload_load(txn, channel, id, &upload);
    if (rc == 0) {
        ret->length = upload->created->length;
        ret->offset = upload->offset;
    }
    return rc;
}

int upload_source_find(struct views *views, const char *channel, const char *text,
                       struct upload_source *ret_source)
{
    struct fold_txn *txn = NULL;
    int64_t id = 0;
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = view_read_number(txn, KEY(source_index, channel, text), &id);
    if (rc == 0) {
        rc = describe(txn, channel, (uint64_t)id, ret_source);
    }
    views_read_end(txn);
    return rc;
}

struct walk {
    upload_source_cb cb;
    void *data;
};

static int visit(void *data, const struct stored_key *kv)
{
    const struct walk *w = data;
    const uint64_t id = (uint64_t)stored_number(kv, "broadcast");
    struct upload_source source;
    const int rc = describe(kv->txn, stored_text(kv, "channel"), id, &source);
    return rc == 0 ? w->cb(w->data, &source) : rc;
}

int upload_sources_each(struct views *views, const char *channel, uint64_t after,
                        upload_source_cb cb, void *data)
{
    const struct table_key *from = KEY(recording_sources, channel, after);
    const struct view_range range = {KEY_PREFIX(from, 1), from, .skip_from = true};
    return lifecycle_scan(views, range, visit, &(struct walk){cb, data});
}

int upload_source_of_recording(const struct recording *r, const char **ret_text)
{
    Weir__RecordingSource *stored = NULL;
    const int rc = view_get(r->txn, KEY(recording_sources, r->channel, r->id), &stored);
    if (rc == 0) {
        *ret_text = stored->source;
    }
    return rc;
}

bool upload_source_is_known(struct views *views, const char *channel, uint64_t broadcast)
{
    struct fold_txn *txn = NULL;
    if (lifecycle_read_begin(views, channel, &txn) != 0) {
        return false;
    }
    const int rc = view_find(txn, KEY(recording_sources, channel, broadcast));
    views_read_end(txn);
    return rc == 0;
}

/* --- The fold --- */

static bool are_steps(uint32_t bits)
{
    return bits < 1U << IMPORT_STEPS;
}

int upload_source_check(struct lifecycle_fold *f, const Weir__UploadCreate *m)
{
    if (m->source[0] == '\0') {
        return m->pending == 0 ? VERDICT_OK : VERDICT_MALFORMED;
    }
    if (!upload_source_valid(m->source) || !are_steps(m->pending)) {
        return VERDICT_MALFORMED;
    }
    const int rc = view_find(f->txn, KEY(source_index, f->name, m->source));
    if (rc == WEIR_ENOTFOUND) {
        return VERDICT_OK;
    }
    return rc == 0 ? VERDICT_EXISTS : rc;
}

int upload_source_add(struct lifecycle_fold *f, const Weir__UploadCreate *m)
{
    Weir__RecordingSource stored = WEIR__RECORDING_SOURCE__INIT;
    if (m->source[0] == '\0') {
        return 0;
    }
    stored.source = m->source;
    stored.pending = m->pending;
    const int rc = view_put(f->txn, KEY(recording_sources, f->name, m->id), &stored.base);
    if (rc != 0) {
        return rc;
    }
    return view_put_number(f->txn, KEY(source_index, f->name, m->source), (int64_t)m->id);
}

int upload_source_on_delete(const struct recording *r)
{
    const char *text = "";
    const int rc = upload_source_of_recording(r, &text);
    if (rc != 0 || text[0] == '\0') {
        return rc;
    }
    return view_delete(r->txn, KEY(source_index, r->channel, text));
}

/* A broadcast without a source has nothing pending, so it gets no entry. */
static int finish_steps(struct lifecycle_fold *f, uint64_t id, uint32_t steps)
{
    const struct table_key *key = KEY(recording_sources, f->name, id);
    Weir__RecordingSource *stored = NULL;
    const int rc = view_get(f->txn, key, &stored);
    if (rc != 0 || (stored->pending & steps) == 0) {
        return rc;
    }
    stored->pending &= ~steps;
    return view_put(f->txn, key, &stored->base);
}

int upload_source_fold_progress(struct lifecycle_fold *f, const Weir__SourceProgress *m)
{
    if (m->n_broadcasts > IMPORT_PROGRESS_MAX || !are_steps(m->steps)) {
        return VERDICT_MALFORMED;
    }
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < m->n_broadcasts; i++) {
        rc = finish_steps(f, m->broadcasts[i], m->steps);
    }
    return rc;
}
