#include "views/stage/appearances.h"

#include <string.h>
#include <sys/param.h>

#include "views/stage/priv.h"
#include "views/text.h"

/* --- Reading --- */

struct walk {
    struct appearance_key before;
    bool is_closed; /* the stage */
    int64_t closes_ms;
    appearance_cb cb;
    void *data;
};

static int take(const struct stored_key *kv, struct appearance_key key,
                struct appearance *ret_appearance)
{
    const Weir__StoredAppearance *m = NULL;
    int rc = stored_message(kv, &m);
    if (rc != 0) {
        return rc;
    }
    struct appearance a = {.key = key, .end_ms = m->end_ms};
    if (strlen(m->name) > SPEAKER_NAME_MAX || m->n_channels > APPEARANCE_CHANNELS_MAX ||
        !stored_name(kv, "user", a.user)) {
        return WEIR_ECORRUPT;
    }
    text_copy(a.name, sizeof(a.name), m->name);
    for (; a.n_channels < m->n_channels; a.n_channels++) {
        if (!name_valid(m->channels[a.n_channels])) {
            return WEIR_ECORRUPT;
        }
        text_copy(a.channels[a.n_channels], NAME_LEN_MAX + 1, m->channels[a.n_channels]);
    }
    *ret_appearance = a;
    return 0;
}

static bool is_before(struct appearance_key a, struct appearance_key b)
{
    return a.start_ms < b.start_ms || (a.start_ms == b.start_ms && a.speaker < b.speaker);
}

static int visit(void *data, const struct stored_key *kv)
{
    struct walk *walk = data;
    struct appearance a;
    const struct appearance_key key = {stored_number(kv, "start_ms"),
                                       (uint32_t)stored_number(kv, "speaker")};
    if (!is_before(key, walk->before)) {
        return 0;
    }
    int rc = take(kv, key, &a);
    if (rc != 0) {
        return rc;
    }
    /* No record has ended it, if its stage was abandoned. */
    if (a.end_ms == 0 && walk->is_closed) {
        a.end_ms = MAX(walk->closes_ms, key.start_ms);
    }
    return walk->cb(walk->data, &a);
}

int appearances_before(struct views *views, const char *channel, struct appearance_key key,
                       int64_t now_ms, appearance_cb cb, void *data)
{
    struct fold_txn *txn = NULL;
    const Weir__StoredStage *stage = NULL;
    int rc = stage_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = view_get(txn, KEY(stage_states, channel), &stage);
    if (rc == 0) {
        struct walk walk = {.before = key,
                            .is_closed = stage->closes_ms <= now_ms,
                            .closes_ms = stage->closes_ms,
                            .cb = cb,
                            .data = data};
        const struct view_range range = {
            .prefix = KEY(stage_appearances, channel),
            .from = KEY(stage_appearances, channel, key.start_ms, key.speaker),
            .reverse = true};
        rc = view_scan_range(txn, range, visit, &walk);
    }
    views_read_end(txn);
    return rc;
}

struct search {
    const uint32_t *speaker; /* NULL: any */
    struct appearance *found;
};

static int take_if_wanted(void *data, const struct appearance *a)
{
    const struct search *search = data;
    if (search->speaker != NULL && *search->speaker != a->key.speaker) {
        return 0;
    }
    *search->found = *a;
    return 1;
}

static int find(struct views *views, const char *channel, struct appearance_key key, int64_t now_ms,
                struct search search)
{
    int rc = appearances_before(views, channel, key, now_ms, take_if_wanted, &search);
    if (rc < 0) {
        return rc;
    }
    return rc == 1 ? 0 : WEIR_ENOTFOUND;
}

int appearance_before(struct views *views, const char *channel, struct appearance_key key,
                      int64_t now_ms, struct appearance *ret_appearance)
{
    return find(views, channel, key, now_ms, (struct search){NULL, ret_appearance});
}

int appearance_of_speaker(struct views *views, const char *channel, uint32_t speaker,
                          int64_t now_ms, struct appearance *ret_appearance)
{
    const struct appearance_key newest = {.start_ms = INT64_MAX};
    return find(views, channel, newest, now_ms, (struct search){&speaker, ret_appearance});
}

/* --- The fold --- */

static int end_appearance(struct fold_txn *txn, const char *channel, const struct speaker *s,
                          int64_t end_ms)
{
    const struct table_key *key = KEY(stage_appearances, channel, s->on_air_ms, s->id, s->user);
    Weir__StoredAppearance *m = NULL;
    int rc = view_get(txn, key, &m);
    if (rc != 0) {
        return rc;
    }
    m->name = message_text(s->name);
    m->end_ms = MAX(end_ms, s->on_air_ms);
    return view_put(txn, key, &m->base);
}

static void add_channel(Weir__StoredAppearance *m, const char *name)
{
    for (size_t i = 0; i < m->n_channels; i++) {
        if (strcmp(m->channels[i], name) == 0) {
            return;
        }
    }
    if (m->n_channels < APPEARANCE_CHANNELS_MAX) {
        m->channels[m->n_channels++] = message_text(name);
    }
}

static int delete_if_surplus(void *n_newer, const struct stored_key *kv)
{
    const Weir__StoredAppearance *m = NULL;
    if (++*(unsigned *)n_newer <= APPEARANCES_MAX) {
        return 0;
    }
    int rc = stored_message(kv, &m);
    return rc == 0 && m->end_ms != 0 ? view_delete(kv->txn, kv->parts) : rc;
}

static int delete_surplus(struct fold_txn *txn, const char *channel)
{
    const struct view_range all = {.prefix = KEY(stage_appearances, channel), .reverse = true};
    unsigned n_newer = 0;
    return view_scan_range(txn, all, delete_if_surplus, &n_newer);
}

/* Begins it, or adds the channels that have begun to broadcast the stage. */
static int update(struct fold_txn *txn, const struct stage *stage, const struct speaker *s)
{
    const struct table_key *key =
        KEY(stage_appearances, stage->channel, s->on_air_ms, s->id, s->user);
    const Weir__StoredAppearance *old = NULL;
    int rc = view_get(txn, key, &old);
    if (rc != 0) {
        return rc;
    }
    char *channels[APPEARANCE_CHANNELS_MAX];
    Weir__StoredAppearance m = WEIR__STORED_APPEARANCE__INIT;
    m.name = message_text(s->name);
    m.channels = channels;
    for (size_t i = 0; i < old->n_channels; i++) {
        add_channel(&m, old->channels[i]);
    }
    const char *names[STAGE_CHANNELS_MAX];
    const unsigned n_names = stage_channels(stage, names);
    for (unsigned i = 1; i < n_names; i++) {
        add_channel(&m, names[i]);
    }
    const bool is_new = old->name[0] == '\0';
    if (!is_new && old->end_ms == 0 && old->n_channels == m.n_channels) {
        return 0;
    }
    rc = view_put(txn, key, &m.base);
    return rc == 0 && is_new ? delete_surplus(txn, stage->channel) : rc;
}

int appearances_store(struct fold_txn *txn, const struct stage *before, const struct stage *after,
                      int64_t now_ms)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < before->n_speakers; i++) {
        const struct speaker *old = &before->speakers[i];
        const struct speaker *s = stage_speaker(after, old->id);
        if (old->state == SPEAKER_ON_AIR && (s == NULL || s->state != SPEAKER_ON_AIR)) {
            rc = end_appearance(txn, before->channel, old, MIN(now_ms, before->closes_ms));
        }
    }
    for (unsigned i = 0; rc == 0 && i < after->n_speakers; i++) {
        if (after->speakers[i].state == SPEAKER_ON_AIR) {
            rc = update(txn, after, &after->speakers[i]);
        }
    }
    return rc;
}
