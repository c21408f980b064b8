/* The lists of a channel's followers and subscribers. */
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/api/list.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/shown_name.h"
#include "views/accounts/standing.h"
#include "views/follows/follows.h"
#include "views/ledger/ledger.h"

#define SLICE_FOLLOWERS 32

/* Without `limit`, the answer is the first page of the greatest size. */
static void send_list(struct api_request *req, const char *what, api_list_step step)
{
    struct api_list *list =
        api_find_channel(req, NULL) ? api_list_new_paged(req, what, step) : NULL;
    if (list == NULL) {
        return;
    }
    if (list->cursor[0] != '\0' && !name_valid(list->cursor)) {
        API_MALFORMED(req, "after", "`next` of the page before was expected");
    }
    list->limit = list->limit == 0 ? API_PAGE_MAX : list->limit;
    memcpy(list->channel, req->name, sizeof(list->channel));
    api_list_send(list);
}

static int add_person(struct api_list *l, const char *user, json_t *row)
{
    row = shown_name_add(l->views, user, row, "shown_name");
    return api_list_add(l, row, user);
}

/* --- Followers --- */

static int add_follower(void *data, const char *user, int64_t since_ms)
{
    struct api_list *l = data;
    if (accounts_user_state(l->views, user) != ACCOUNT_ACTIVE) {
        return api_list_skip(l, user);
    }
    return add_person(l, user,
                      JSON_OBJECT(JSON_TEXT("user", user), JSON_INT("since_ms", since_ms)));
}

static int followers_step(struct api_list *l)
{
    char after[NAME_LEN_MAX + 1];
    if (!str_copy(after, sizeof(after), l->cursor)) {
        return WEIR_EINVAL;
    }
    return follows_slice(l->views, FOLLOWS_OF_CHANNEL, l->channel, after, SLICE_FOLLOWERS,
                         add_follower, l);
}

static void get_followers(struct api_request *req)
{
    send_list(req, "followers", followers_step);
}

/* --- Subscribers --- */

static int add_subscriber(void *data, const struct ledger_sub *stored)
{
    struct api_list *l = data;
    int64_t now_ms = api_now_ms(l->req);
    if (stored->expires_ms <= now_ms ||
        accounts_user_state(l->views, stored->user) != ACCOUNT_ACTIVE) {
        return api_list_skip(l, stored->user);
    }
    const struct ledger_sub s = ledger_sub_at(l->views, stored, now_ms);
    return add_person(
        l, s.user,
        JSON_OBJECT(JSON_TEXT("user", s.user), JSON_INT("tier", s.tier), JSON_FLAG("gift", s.gift),
                    JSON_INT("months_total", s.months_total), JSON_INT("started_ms", s.started_ms),
                    JSON_INT("expires_ms", s.expires_ms)));
}

static int subscribers_step(struct api_list *l)
{
    return ledger_subs_by_channel_after(l->views, l->channel, l->cursor, add_subscriber, l);
}

static void get_subscribers(struct api_request *req)
{
    send_list(req, "subscribers", subscribers_step);
}

const struct endpoint api_supporters[] = {
    API_ROW("GET", "/api/channels/NAME/followers", API_OWNER, AT_HOME, UNCACHED, get_followers,
            TAKES(PAGE_FIELDS), "Paged & {followers: Follower[]}", "who follows the channel",
            .catch_up = WITH_LIFECYCLE, .scopes = "read"),
    API_ROW("GET", "/api/channels/NAME/subscribers", API_OWNER, AT_HOME, UNCACHED, get_subscribers,
            TAKES(PAGE_FIELDS), "Paged & {subscribers: Subscriber[]}",
            "the channel's current subscribers", .scopes = "read"),
    {0},
};
