/* The fold of a channel's side: it takes the newest version of each follow. */
#include "views/follows/priv.h"
#include "views/outbox.h"

/* With the time of the follow, a delivery after a restore causes no second webhook. */
static int announce(struct lifecycle_fold *f, const Weir__FollowerChange *m)
{
    Weir__ChatCopy event = WEIR__CHAT_COPY__INIT;
    event.user = m->user;
    event.posted_ms = m->since_ms;
    return outbox_post(f->txn, f->name, "follow", &event);
}

int follows_fold_follower(struct lifecycle_fold *f, const Weir__FollowerChange *m)
{
    struct follow follow = {
        .txn = f->txn, .side = FOLLOWS_OF_CHANNEL, .owner = f->name, .other = m->user};
    if (!name_valid(m->user) || m->version <= 0 || m->since_ms < 0 || m->earlier_ms < 0) {
        return VERDICT_MALFORMED;
    }
    int rc = follow_load(&follow);
    if (rc != 0) {
        return rc;
    }
    if (m->version <= follow.version) {
        return VERDICT_DUPLICATE;
    }
    rc = follow_import(&follow, m->earlier_ms);
    if (rc != 0) {
        return rc;
    }
    bool was_provisional =
        follow.since_ms != 0 && follow.version == follows_provisional_version(m->version / 2);
    bool has_begun = m->since_ms != 0 && m->since_ms != follow.since_ms && !was_provisional;
    rc = follow_store(&follow, m->since_ms, m->version);
    return rc == 0 && has_begun ? announce(f, m) : rc;
}
