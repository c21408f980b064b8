#include "views/accounts/draft.h"

#include "views/accounts/priv.h"
#include "views/recording/recording.h"

int draft_note_choice(struct account_fold *f, const Weir__AudienceSet *m)
{
    if (fold_rules(f->txn) < DRAFT_RULES || m->begins_draft || m->keeps_draft) {
        return 0;
    }
    return view_set(f->txn, KEY(account_published, m->channel, m->broadcast), true);
}

static int stop_at_guest(void *data, const char *user)
{
    (void)data;
    (void)user;
    return 1;
}

bool accounts_is_for_team(struct views *views, const struct account_audience *audience)
{
    return audience->level == AUDIENCE_INVITED && audience->groups.n == 0 &&
           accounts_guests(views, audience, stop_at_guest, NULL) <= 0;
}

bool accounts_is_published(struct views *views, const char *channel, uint64_t broadcast)
{
    return accounts_find(views, channel, KEY(account_published, channel, broadcast)) == 0;
}

bool accounts_is_draft(struct views *views, const char *channel, uint64_t broadcast,
                       const struct account_audience *audience)
{
    struct recording r;
    if (!audience_is_own(audience) || audience->kept != AUDIENCE_CHOSEN ||
        !accounts_is_for_team(views, audience) ||
        accounts_is_published(views, channel, broadcast)) {
        return false;
    }
    int rc = recording_open(views, channel, broadcast, &r);
    bool may_be_upload = rc != 0 || r.deleted || lifecycle_is_upload(&r.broadcast);
    recording_close(&r);
    return may_be_upload;
}
