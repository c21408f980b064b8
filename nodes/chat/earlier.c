#include "nodes/chat/earlier.h"

#include "views/accounts/audience.h"

int64_t earlier_until_ms(struct views *views, const char *room)
{
    struct account_audience audience;
    return accounts_audience(views, room, &audience) == 0 ? audience.chat_from_ms : INT64_MAX;
}

static int take_time(void *ret_ms, const struct chat_item *item)
{
    *(int64_t *)ret_ms = item->append_ms;
    return 0;
}

/* `assumed_ms` counts if the item is not kept. */
static bool is_earlier(struct views *views, const char *room, int64_t offset, int64_t assumed_ms)
{
    int64_t until_ms = earlier_until_ms(views, room);
    int64_t made_ms = assumed_ms;
    if (until_ms == 0) {
        return false;
    }
    return chat_at(views, room, offset, take_time, &made_ms) != 0 || made_ms < until_ms;
}

bool earlier_message(struct views *views, const char *room, int64_t offset)
{
    return is_earlier(views, room, offset, 0);
}

/* A moderator's decision replaces `ends`, so the event of the start is the better source. */
bool earlier_contest(struct views *views, const char *room, const Weir__ChatContest *contest)
{
    return is_earlier(views, room, contest->id, contest->ends - (int64_t)contest->seconds * 1000);
}

bool earlier_contest_event(struct views *views, const Weir__ChatRecord *event)
{
    return event->body_case == CHAT_BODY(CONTEST) &&
           earlier_contest(views, event->room, event->contest);
}
