#include "views/stage/links.h"

#include <string.h>

#include "views/lifecycle/priv.h"
#include "views/stage/priv.h"
#include "views/text.h"

/* --- Reading --- */

struct link_walk {
    int64_t now_ms;
    stage_link_cb cb;
    void *data;
};

static int visit(void *data, const struct stored_key *kv)
{
    const struct link_walk *walk = data;
    const Weir__StoredStageLink *m = NULL;
    int rc = stored_message(kv, &m);
    if (rc != 0 || m->expires_ms <= walk->now_ms) {
        return rc;
    }
    struct stage_link link = {.id = (uint64_t)stored_number(kv, "link"),
                              .created_ms = m->created_ms,
                              .expires_ms = m->expires_ms,
                              .joins = m->joins,
                              .period_ms = m->period_ms,
                              .period_joins = m->period_joins};
    return stored_name(kv, "user", link.user) ? walk->cb(walk->data, &link) : WEIR_ECORRUPT;
}

int stage_links(struct views *views, const char *channel, int64_t now_ms, stage_link_cb cb,
                void *data)
{
    struct fold_txn *txn = NULL;
    int rc = stage_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    struct link_walk walk = {now_ms, cb, data};
    rc = view_scan(txn, KEY(stage_link_states, channel), visit, &walk);
    views_read_end(txn);
    return rc;
}

static int take_link(void *ret_link, const struct stage_link *link)
{
    *(struct stage_link *)ret_link = *link;
    return 1;
}

static int find(struct fold_txn *txn, const char *channel, uint64_t id, int64_t now_ms,
                struct stage_link *ret_link)
{
    struct link_walk walk = {now_ms, take_link, ret_link};
    int rc = view_scan(txn, KEY(stage_link_states, channel, id), visit, &walk);
    if (rc < 0) {
        return rc;
    }
    return rc == 1 ? 0 : WEIR_ENOTFOUND;
}

int stage_link_load(struct fold_txn *txn, const char *channel, uint64_t id,
                    struct stage_link *ret_link)
{
    return find(txn, channel, id, INT64_MIN, ret_link);
}

int stage_link_find(struct views *views, const char *channel, uint64_t id, int64_t now_ms,
                    struct stage_link *ret_link)
{
    struct fold_txn *txn = NULL;
    int rc = stage_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = find(txn, channel, id, now_ms, ret_link);
    views_read_end(txn);
    return rc;
}

/* --- Joining --- */

static bool is_in_period(const struct stage_link *link, int64_t now_ms)
{
    return now_ms < link->period_ms + STAGE_LINK_PERIOD_MS;
}

/* A user's new request replaces the one that waits. */
static bool has_room(const struct stage *stage, const struct stage_link *link, const char *user)
{
    unsigned n_waiting = 0;
    unsigned n_of_link = 0;
    for (unsigned i = 0; i < stage->n_speakers; i++) {
        const struct speaker *s = &stage->speakers[i];
        const bool is_replaced = user[0] != '\0' && strcmp(s->user, user) == 0;
        if (s->state == SPEAKER_WAITING && !is_replaced) {
            n_waiting++;
            n_of_link += s->link == link->id;
        }
    }
    const unsigned n_reserved = link->user[0] != '\0' ? 0 : STAGE_PERSONAL_PLACES;
    return n_waiting + n_reserved < STAGE_WAITING_MAX && n_of_link < STAGE_LINK_WAITING_MAX;
}

enum verdict stage_judge_join(const struct stage *stage, const struct stage_link *link,
                              const char *user, int64_t now_ms)
{
    if (link->user[0] != '\0' && strcmp(link->user, user) != 0) {
        return VERDICT_FENCED;
    }
    if (!stage->is_open) {
        return VERDICT_CLOSED;
    }
    if (link->joins >= STAGE_LINK_JOINS_MAX || !has_room(stage, link, user)) {
        return VERDICT_LIMIT;
    }
    if (is_in_period(link, now_ms) && link->period_joins >= STAGE_LINK_PERIOD_JOINS) {
        return VERDICT_RATE;
    }
    return VERDICT_OK;
}

/* --- The fold --- */

static int store(struct fold_txn *txn, const char *channel, const struct stage_link *link)
{
    Weir__StoredStageLink m = WEIR__STORED_STAGE_LINK__INIT;
    m.created_ms = link->created_ms;
    m.expires_ms = link->expires_ms;
    m.joins = link->joins;
    m.period_ms = link->period_ms;
    m.period_joins = link->period_joins;
    return view_put(txn, KEY(stage_link_states, channel, link->id, link->user), &m.base);
}

int stage_link_count_join(struct fold_txn *txn, const char *channel, struct stage_link *link,
                          int64_t now_ms)
{
    if (!is_in_period(link, now_ms)) {
        link->period_ms = now_ms;
        link->period_joins = 0;
    }
    link->period_joins++;
    link->joins++;
    return store(txn, channel, link);
}

static int count_link(void *n, const struct stage_link *link)
{
    (void)link;
    ++*(unsigned *)n;
    return 0;
}

static int delete_if_expired(void *now_ms, const struct stored_key *kv)
{
    const Weir__StoredStageLink *m = NULL;
    int rc = stored_message(kv, &m);
    if (rc != 0 || m->expires_ms > *(const int64_t *)now_ms) {
        return rc;
    }
    return view_delete(kv->txn, kv->parts);
}

int stage_fold_link_create(struct lifecycle_fold *f, const Weir__StageLinkCreate *m)
{
    int64_t now_ms = f->record->append_ms;
    struct stage_link link;
    unsigned n_valid = 0;
    if (m->link == 0 || m->valid_s == 0 || m->valid_s > STAGE_LINK_VALID_S_MAX ||
        (m->user[0] != '\0' && !name_valid(m->user))) {
        return VERDICT_MALFORMED;
    }
    int rc = stage_link_load(f->txn, f->name, m->link, &link);
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? VERDICT_DUPLICATE : rc;
    }
    struct link_walk walk = {now_ms, count_link, &n_valid};
    rc = view_scan(f->txn, KEY(stage_link_states, f->name), visit, &walk);
    if (rc != 0) {
        return rc;
    }
    if (n_valid >= STAGE_LINKS_MAX) {
        return VERDICT_LIMIT;
    }
    link = (struct stage_link){
        .id = m->link, .created_ms = now_ms, .expires_ms = now_ms + (m->valid_s * INT64_C(1000))};
    text_copy(link.user, sizeof(link.user), m->user);
    rc = view_scan(f->txn, KEY(stage_link_states, f->name), delete_if_expired, &now_ms);
    return rc == 0 ? store(f->txn, f->name, &link) : rc;
}
