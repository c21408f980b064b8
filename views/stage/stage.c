#include "views/stage/stage.h"

#include <string.h>

#include "views/stage/priv.h"
#include "views/stop/stop.h"
#include "views/text.h"

const char *const stage_layout_names[STAGE_LAYOUTS + 1] = {
    [STAGE_GRID] = "grid", [STAGE_FOCUS] = "focus"};
const char *const speaker_state_names[SPEAKER_STATES + 1] = {
    [SPEAKER_WAITING] = "waiting", [SPEAKER_BACKSTAGE] = "backstage", [SPEAKER_ON_AIR] = "on_air"};

/* --- In memory --- */

const struct speaker *stage_speaker(const struct stage *stage, uint32_t id)
{
    for (unsigned i = 0; i < stage->n_speakers; i++) {
        if (stage->speakers[i].id == id) {
            return &stage->speakers[i];
        }
    }
    return NULL;
}

const struct speaker *stage_speaker_in_seat(const struct stage *stage, uint32_t seat)
{
    for (unsigned i = 0; seat != 0 && i < stage->n_speakers; i++) {
        if (stage->speakers[i].seat == seat) {
            return &stage->speakers[i];
        }
    }
    return NULL;
}

static bool has_name(const char *const *names, unsigned n, const char *name)
{
    for (unsigned i = 0; i < n; i++) {
        if (strcmp(names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

unsigned stage_channels(const struct stage *stage, const char *ret_names[STAGE_CHANNELS_MAX])
{
    unsigned n = 0;
    ret_names[n++] = stage->channel;
    for (uint32_t seat = 1; seat <= STAGE_SEATS; seat++) {
        const struct speaker *s = stage_speaker_in_seat(stage, seat);
        if (s != NULL && s->broadcasts_to[0] != '\0' && !has_name(ret_names, n, s->broadcasts_to)) {
            ret_names[n++] = s->broadcasts_to;
        }
    }
    return n;
}

void stage_drop(struct stage *stage, uint32_t id)
{
    const struct speaker *speaker = stage_speaker(stage, id);
    if (speaker == NULL) {
        return;
    }
    const size_t at = (size_t)(speaker - stage->speakers);
    stage->n_speakers--;
    memmove(&stage->speakers[at], &stage->speakers[at + 1],
            (stage->n_speakers - at) * sizeof(*speaker));
    memset(&stage->speakers[stage->n_speakers], 0, sizeof(*speaker));
    if (stage->featured == id) {
        stage->featured = STAGE_HOST;
    }
}

void stage_close(struct stage *stage)
{
    stage->is_open = false;
    stage->closes_ms = 0;
    stage->featured = STAGE_HOST;
    stage->n_speakers = 0;
    memset(stage->speakers, 0, sizeof(stage->speakers));
}

void stage_expire(struct stage *stage, int64_t now_ms)
{
    if (stage->closes_ms <= now_ms) {
        stage_close(stage);
    }
    for (unsigned i = stage->n_speakers; i-- > 0;) {
        const struct speaker *s = &stage->speakers[i];
        if (s->state == SPEAKER_WAITING && s->joined_ms + STAGE_WAIT_MS <= now_ms) {
            stage_drop(stage, s->id);
        }
    }
}

/* --- Reading --- */

static int load_speaker(void *data, const struct stored_key *kv)
{
    struct stage *stage = data;
    const Weir__StoredSpeaker *m = NULL;
    int rc = stored_message(kv, &m);
    if (rc != 0) {
        return rc;
    }
    if (stage->n_speakers == STAGE_SPEAKERS_MAX || m->state >= SPEAKER_STATES ||
        m->seat > STAGE_SEATS || strlen(m->name) > SPEAKER_NAME_MAX ||
        strlen(m->broadcasts_to) > NAME_LEN_MAX) {
        return WEIR_ECORRUPT;
    }
    struct speaker *s = &stage->speakers[stage->n_speakers++];
    s->id = (uint32_t)stored_number(kv, "speaker");
    s->nonce = m->nonce;
    s->link = m->link;
    s->state = (enum speaker_state)m->state;
    s->seat = m->seat;
    s->is_muted = m->muted != 0;
    s->may_broadcast = m->may_broadcast != 0;
    s->joined_ms = m->joined_ms;
    s->on_air_ms = m->on_air_ms;
    text_copy(s->name, sizeof(s->name), m->name);
    text_copy(s->broadcasts_to, sizeof(s->broadcasts_to), m->broadcasts_to);
    return stored_name(kv, "user", s->user) ? 0 : WEIR_ECORRUPT;
}

int stage_load(struct fold_txn *txn, const char *channel, struct stage *ret_stage)
{
    const Weir__StoredStage *m = NULL;
    int rc = view_get(txn, KEY(stage_states, channel), &m);
    if (rc != 0) {
        return rc;
    }
    if (m->layout >= STAGE_LAYOUTS) {
        return WEIR_ECORRUPT;
    }
    memset(ret_stage, 0, sizeof(*ret_stage));
    text_copy(ret_stage->channel, sizeof(ret_stage->channel), channel);
    ret_stage->is_open = m->closes_ms != 0;
    ret_stage->closes_ms = m->closes_ms;
    ret_stage->layout = (enum stage_layout)m->layout;
    ret_stage->sources_nonce = m->sources_nonce;
    rc = view_scan(txn, KEY(stage_speakers, channel), load_speaker, ret_stage);
    /* The engine erases a deleted user's entry without a record of the stage. */
    if (rc == 0 && stage_speaker(ret_stage, m->featured) != NULL) {
        ret_stage->featured = m->featured;
    }
    return rc;
}

int stage_read_begin(struct views *views, const char *channel, struct fold_txn **ret_txn)
{
    if (!name_valid(channel)) {
        return WEIR_ENOTFOUND;
    }
    if (views_stop_of_key(views, VIEW_LIFECYCLE, channel) != NULL) {
        return WEIR_EUNAVAILABLE;
    }
    return views_read_key(views, VIEW_LIFECYCLE, channel, ret_txn);
}

int stage_read(struct views *views, const char *channel, int64_t now_ms, struct stage *ret_stage)
{
    struct fold_txn *txn = NULL;
    struct stage stage;
    int rc = stage_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = stage_load(txn, channel, &stage);
    views_read_end(txn);
    if (rc == 0) {
        stage_expire(&stage, now_ms);
        memcpy(ret_stage, &stage, sizeof(stage));
    }
    return rc;
}

/* --- Writing --- */

static int store_speaker(struct fold_txn *txn, const char *channel, const struct speaker *s)
{
    Weir__StoredSpeaker m = WEIR__STORED_SPEAKER__INIT;
    m.name = message_text(s->name);
    m.nonce = s->nonce;
    m.link = s->link;
    m.joined_ms = s->joined_ms;
    m.state = s->state;
    m.seat = s->seat;
    m.muted = s->is_muted;
    m.may_broadcast = s->may_broadcast;
    m.broadcasts_to = message_text(s->broadcasts_to);
    m.on_air_ms = s->on_air_ms;
    return view_put(txn, KEY(stage_speakers, channel, s->id, s->user), &m.base);
}

/* The other members never change. */
static bool is_unchanged(const struct speaker *a, const struct speaker *b)
{
    return a->state == b->state && a->seat == b->seat && a->is_muted == b->is_muted &&
           a->may_broadcast == b->may_broadcast && a->on_air_ms == b->on_air_ms &&
           strcmp(a->broadcasts_to, b->broadcasts_to) == 0;
}

static int store_speakers(struct fold_txn *txn, const struct stage *before,
                          const struct stage *after)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < before->n_speakers; i++) {
        const struct speaker *s = &before->speakers[i];
        if (stage_speaker(after, s->id) == NULL) {
            rc = view_delete(txn, KEY(stage_speakers, before->channel, s->id, s->user));
        }
    }
    for (unsigned i = 0; rc == 0 && i < after->n_speakers; i++) {
        const struct speaker *s = &after->speakers[i];
        const struct speaker *old = stage_speaker(before, s->id);
        if (old == NULL || !is_unchanged(old, s)) {
            rc = store_speaker(txn, after->channel, s);
        }
    }
    return rc;
}

int stage_store(struct fold_txn *txn, const struct stage *before, const struct stage *after,
                int64_t now_ms)
{
    Weir__StoredStage *m = NULL;
    int rc = view_get(txn, KEY(stage_states, after->channel), &m);
    if (rc != 0) {
        return rc;
    }
    m->closes_ms = after->closes_ms;
    m->layout = after->layout;
    m->featured = after->featured;
    m->sources_nonce = after->sources_nonce;
    rc = view_put(txn, KEY(stage_states, after->channel), &m->base);
    if (rc == 0) {
        rc = store_speakers(txn, before, after);
    }
    return rc == 0 ? appearances_store(txn, before, after, now_ms) : rc;
}

int stage_next_id(struct fold_txn *txn, const char *channel, uint32_t *ret_id)
{
    Weir__StoredStage *m = NULL;
    int rc = view_get(txn, KEY(stage_states, channel), &m);
    if (rc != 0) {
        return rc;
    }
    *ret_id = ++m->last_speaker;
    return view_put(txn, KEY(stage_states, channel), &m->base);
}
