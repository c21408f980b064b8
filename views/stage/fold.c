/* Judges the records that change a stage or its speakers. */
#include <assert.h>
#include <string.h>

#include "views/lifecycle/priv.h"
#include "views/stage/priv.h"
#include "views/text.h"

struct change {
    struct lifecycle_fold *f;
    int64_t now_ms;
    struct stage stored, stage;
};

static int begin(struct lifecycle_fold *f, struct change *ret_change)
{
    ret_change->f = f;
    ret_change->now_ms = f->record->append_ms;
    int rc = stage_load(f->txn, f->name, &ret_change->stored);
    if (rc == 0) {
        ret_change->stage = ret_change->stored;
        stage_expire(&ret_change->stage, ret_change->now_ms);
    }
    return rc;
}

/* The same, for a record about this speaker. Returns a verdict or an error. */
static int begin_with(struct lifecycle_fold *f, uint32_t id, struct change *ret_change,
                      struct speaker **ret_speaker)
{
    int rc = begin(f, ret_change);
    if (rc != 0) {
        return rc;
    }
    struct stage *stage = &ret_change->stage;
    const struct speaker *found = stage_speaker(stage, id);
    if (found == NULL) {
        return VERDICT_NOT_FOUND;
    }
    *ret_speaker = &stage->speakers[found - stage->speakers];
    return 0;
}

static int commit(const struct change *c)
{
    return stage_store(c->f->txn, &c->stored, &c->stage, c->now_ms);
}

/* --- The stage --- */

static bool can_be_featured(const struct stage *stage, uint32_t id)
{
    const struct speaker *speaker = stage_speaker(stage, id);
    return id == STAGE_HOST || (speaker != NULL && speaker->state != SPEAKER_WAITING);
}

int stage_fold_set(struct lifecycle_fold *f, const Weir__StageSet *m)
{
    struct change c;
    if (m->layout > STAGE_LAYOUTS) {
        return VERDICT_MALFORMED;
    }
    int rc = begin(f, &c);
    if (rc != 0) {
        return rc;
    }
    if (!c.stage.is_open && !m->opens) {
        return VERDICT_CLOSED;
    }
    if (m->featured != 0 && !can_be_featured(&c.stage, m->featured - 1)) {
        return VERDICT_NOT_FOUND;
    }
    if (m->featured != 0) {
        c.stage.featured = m->featured - 1;
    }
    if (m->layout != 0) {
        c.stage.layout = (enum stage_layout)(m->layout - 1);
    }
    c.stage.is_open = true;
    c.stage.closes_ms = c.now_ms + STAGE_IDLE_MS;
    return commit(&c);
}

int stage_fold_close(struct lifecycle_fold *f, const Weir__StageClose *m)
{
    struct change c;
    (void)m;
    int rc = begin(f, &c);
    if (rc != 0 || !c.stored.is_open) {
        return rc;
    }
    stage_close(&c.stage);
    return commit(&c);
}

int stage_fold_sources_reset(struct lifecycle_fold *f, const Weir__StageSourcesReset *m)
{
    struct change c;
    if (m->nonce == 0) {
        return VERDICT_MALFORMED;
    }
    int rc = begin(f, &c);
    if (rc != 0) {
        return rc;
    }
    c.stage.sources_nonce = m->nonce;
    return commit(&c);
}

/* --- Waiting people --- */

int stage_fold_link_revoke(struct lifecycle_fold *f, const Weir__StageLinkRevoke *m)
{
    struct stage_link link;
    struct change c;
    int rc = stage_link_load(f->txn, f->name, m->link, &link);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? VERDICT_NOT_FOUND : rc;
    }
    rc = begin(f, &c);
    if (rc != 0) {
        return rc;
    }
    for (unsigned i = c.stage.n_speakers; i-- > 0;) {
        const struct speaker *s = &c.stage.speakers[i];
        if (s->state == SPEAKER_WAITING && s->link == link.id) {
            stage_drop(&c.stage, s->id);
        }
    }
    rc = view_delete(f->txn, KEY(stage_link_states, f->name, link.id, link.user));
    return rc == 0 ? commit(&c) : rc;
}

static bool is_valid_join(const Weir__StageJoin *m)
{
    size_t n_code_points = 0;
    return m->nonce != 0 && (m->user[0] == '\0' || name_valid(m->user)) &&
           text_valid(m->name, strlen(m->name), &n_code_points) && n_code_points > 0 &&
           n_code_points <= SPEAKER_NAME_CODEPOINTS_MAX;
}

static int add_waiting(struct change *c, const Weir__StageJoin *m)
{
    struct stage *stage = &c->stage;
    for (unsigned i = stage->n_speakers; m->user[0] != '\0' && i-- > 0;) {
        const struct speaker *earlier = &stage->speakers[i];
        if (earlier->state == SPEAKER_WAITING && strcmp(earlier->user, m->user) == 0) {
            stage_drop(stage, earlier->id);
        }
    }
    assert(stage->n_speakers < STAGE_SPEAKERS_MAX);
    struct speaker *s = &stage->speakers[stage->n_speakers++];
    s->nonce = m->nonce;
    s->link = m->link;
    s->joined_ms = c->now_ms;
    text_copy(s->name, sizeof(s->name), m->name);
    text_copy(s->user, sizeof(s->user), m->user);
    int rc = stage_next_id(c->f->txn, stage->channel, &s->id);
    c->f->detail = s->id;
    return rc == 0 ? commit(c) : rc;
}

int stage_fold_join(struct lifecycle_fold *f, const Weir__StageJoin *m)
{
    struct stage_link link;
    struct change c;
    int rc = is_valid_join(m) ? begin(f, &c) : VERDICT_MALFORMED;
    if (rc != 0) {
        return rc;
    }
    for (unsigned i = 0; i < c.stage.n_speakers; i++) {
        if (c.stage.speakers[i].nonce == m->nonce) {
            f->detail = c.stage.speakers[i].id;
            return VERDICT_DUPLICATE;
        }
    }
    rc = stage_link_load(f->txn, f->name, m->link, &link);
    if (rc == WEIR_ENOTFOUND || (rc == 0 && link.expires_ms <= c.now_ms)) {
        return VERDICT_NOT_FOUND;
    }
    if (rc == 0) {
        rc = (int)stage_judge_join(&c.stage, &link, m->user, c.now_ms);
    }
    if (rc == 0) {
        rc = stage_link_count_join(f->txn, f->name, &link, c.now_ms);
    }
    return rc == 0 ? add_waiting(&c, m) : rc;
}

/* --- Speakers --- */

/* 0: all are taken. */
static uint32_t free_seat(const struct stage *stage)
{
    for (uint32_t seat = 1; seat <= STAGE_SEATS; seat++) {
        if (stage_speaker_in_seat(stage, seat) == NULL) {
            return seat;
        }
    }
    return 0;
}

static bool is_switch(Weir__StageSwitch value)
{
    return (uint32_t)value <= WEIR__STAGE_SWITCH__STAGE_ON;
}

static bool switched(bool old, Weir__StageSwitch value)
{
    return value == WEIR__STAGE_SWITCH__STAGE_UNCHANGED ? old
                                                        : value == WEIR__STAGE_SWITCH__STAGE_ON;
}

int stage_fold_speaker_set(struct lifecycle_fold *f, const Weir__SpeakerSet *m)
{
    struct change c;
    struct speaker *s = NULL;
    if (m->state >= SPEAKER_STATES || !is_switch(m->muted) || !is_switch(m->may_broadcast)) {
        return VERDICT_MALFORMED;
    }
    int rc = begin_with(f, m->speaker, &c, &s);
    if (rc != 0) {
        return rc;
    }
    if (m->state != SPEAKER_WAITING && s->seat == 0) {
        s->seat = free_seat(&c.stage);
        if (s->seat == 0) {
            return VERDICT_LIMIT;
        }
    }
    if (m->state != SPEAKER_WAITING && m->state != s->state) {
        s->state = (enum speaker_state)m->state;
        s->on_air_ms = s->state == SPEAKER_ON_AIR ? c.now_ms : 0;
    }
    s->is_muted = switched(s->is_muted, m->muted);
    s->may_broadcast = switched(s->may_broadcast, m->may_broadcast);
    if (!s->may_broadcast) {
        text_copy(s->broadcasts_to, sizeof(s->broadcasts_to), "");
    }
    return commit(&c);
}

int stage_fold_broadcast(struct lifecycle_fold *f, const Weir__SpeakerBroadcast *m)
{
    struct change c;
    struct speaker *s = NULL;
    const bool begins = m->channel[0] != '\0';
    if (!name_valid(m->user) ||
        (begins && (!name_valid(m->channel) || strcmp(m->channel, f->name) == 0))) {
        return VERDICT_MALFORMED;
    }
    int rc = begin_with(f, m->speaker, &c, &s);
    if (rc != 0) {
        return rc;
    }
    if (strcmp(s->user, m->user) != 0) {
        return VERDICT_NOT_FOUND;
    }
    if (begins && (!s->may_broadcast || s->state == SPEAKER_WAITING)) {
        return VERDICT_FENCED;
    }
    text_copy(s->broadcasts_to, sizeof(s->broadcasts_to), m->channel);
    return commit(&c);
}

int stage_fold_speaker_remove(struct lifecycle_fold *f, const Weir__SpeakerRemove *m)
{
    struct change c;
    struct speaker *s = NULL;
    int rc = begin_with(f, m->speaker, &c, &s);
    if (rc != 0) {
        return rc;
    }
    if (s->nonce != m->nonce) {
        return VERDICT_NOT_FOUND;
    }
    stage_drop(&c.stage, m->speaker);
    return commit(&c);
}
