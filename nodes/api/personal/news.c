/* What is live for the user: followed channels, and streams for an audience that has the user. */
#include <inttypes.h>
#include <string.h>

#include "nodes/api/follows/follows.h"
#include "nodes/api/homes.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/personal/choice.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/directory/directory.h"
#include "nodes/services/directory/live_set.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/channel_look.h"
#include "views/ties/ties.h"

static bool is_asked_for(struct api_request *req, const char *parameter)
{
    const char *value = api_query(req, parameter);
    return value != NULL && strcmp(value, "1") == 0;
}

/* Takes `fields`. */
static json_t *news_json(struct api_request *req, const char *channel, json_t *fields)
{
    struct notify_channel about;
    notifier_channel(req->api, channel, &about);
    json_t *json =
        JSON_OBJECT(JSON_TEXT("channel", channel), JSON_TEXT("display_name", about.display_name),
                    JSON_TEXT("title", about.title), JSON_TEXT("category", about.category));
    if (json_object_update_new(json, fields) != 0) {
        json_decref(json);
        return NULL;
    }
    json = channel_byline_add(req->views, channel, json);
    return json;
}

static json_t *listed_fields(const struct live_channel *live)
{
    return JSON_OBJECT(JSON_TAKE("broadcast", json_sprintf("%016" PRIx64, live->broadcast)),
                       JSON_INT("started_ms", live->started_ms));
}

/* No public list has this stream, so it gets all that a card and the filters need. */
static json_t *unlisted_fields(struct views *views, const struct chosen_channel *chosen)
{
    struct account_channel ch = {0};
    (void)accounts_channel(views, chosen->name, &ch);
    json_t *tags = json_array();
    for (uint32_t i = 0; i < ch.n_tags; i++) {
        tags = json_with_element(tags, json_string(ch.tags[i]));
    }
    json_t *json = JSON_OBJECT(JSON_FLAG("unlisted", true), JSON_TEXT("owner", ch.owner),
                               JSON_TEXT("language", ch.language), JSON_TAKE("tags", tags));
    if (json_object_update(json, chosen->live) != 0) {
        json_decref(json);
        return NULL;
    }
    json = choice_add_tie(chosen, json);
    return json;
}

static json_int_t start_of(const json_t *item)
{
    return json_integer_value(json_object_get(item, "started_ms"));
}

static bool is_unanswered(const json_t *item)
{
    const char *tie = json_string_value(json_object_get(item, "tie"));
    return tie != NULL && strcmp(tie, tie_names[TIE_UNANSWERED]) == 0;
}

/* The newest first, and unanswered ties last. */
static bool comes_before(const json_t *a, const json_t *b)
{
    if (is_unanswered(a) != is_unanswered(b)) {
        return is_unanswered(b);
    }
    return start_of(a) > start_of(b);
}

/* Takes `item`. */
static int insert_in_order(json_t *list, json_t *item)
{
    size_t low = 0;
    for (size_t high = json_array_size(list); low < high;) {
        size_t middle = low + ((high - low) / 2);
        if (!comes_before(item, json_array_get(list, middle))) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return json_array_insert_new(list, low, item) == 0 ? 0 : WEIR_ENOMEM;
}

/* All but `news` may be NULL: they are not wanted. */
struct news_lists {
    json_t *news, *others, *follows, *signals;
};

/* Owners need no notice of their own streams. */
static bool is_newsworthy(const struct chosen_channel *ch)
{
    return ch->is_followed || (ch->is_member && !ch->is_owned);
}

static int add_stream(struct api_request *req, const struct chosen_channel *ch,
                      const struct news_lists *lists)
{
    if (ch->live != NULL) {
        bool is_news = is_newsworthy(ch) && !json_is_true(json_object_get(ch->live, "rerun"));
        json_t *list = is_news ? lists->news : lists->others;
        if (list == NULL) {
            return 0;
        }
        return insert_in_order(list, news_json(req, ch->name, unlisted_fields(req->views, ch)));
    }
    const struct node_directory *directory = req->node->live_channels;
    const struct live_channel *live = live_set_find(directory_live_set(directory), ch->name);
    if (live == NULL && ch->is_followed && !req->is_incomplete) {
        req->is_incomplete = directory_lacks_channels(directory);
    }
    if (live == NULL || !ch->is_followed || !watch_site_lists_live(req->views, ch->name)) {
        return 0;
    }
    return insert_in_order(lists->news, news_json(req, ch->name, listed_fields(live)));
}

/* A member always gets one, because the owner may choose the audience just before the start. */
static bool needs_signal(struct views *views, const struct chosen_channel *ch, bool with_others)
{
    if (ch->is_member && !ch->is_owned) {
        return true;
    }
    return ch->shows_live && (ch->is_followed || with_others) &&
           !watch_site_lists_live(views, ch->name);
}

static int add_channel(struct api_request *req, const struct chosen_channel *ch,
                       const struct news_lists *lists)
{
    if (ch->signal != NULL && needs_signal(req->views, ch, lists->others != NULL) &&
        json_array_append(lists->signals, ch->signal) != 0) {
        return WEIR_ENOMEM;
    }
    if (lists->follows != NULL && ch->is_followed && api_add_name(lists->follows, ch->name) != 0) {
        return WEIR_ENOMEM;
    }
    return add_stream(req, ch, lists);
}

static void reply_news(struct api_request *req, const struct choice *choice)
{
    struct news_lists lists = {.news = json_array(), .signals = api_own_json(req, json_array())};
    const bool has_others = is_asked_for(req, "others");
    const bool has_follows = is_asked_for(req, "follows");
    lists.others = has_others ? json_array() : NULL;
    lists.follows = has_follows ? json_array() : NULL;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < choice->n; i++) {
        rc = add_channel(req, &choice->channels[i], &lists);
    }
    const bool has_signals = json_array_size(lists.signals) > 0;
    api_reply_query(req, rc, "news",
                    JSON_OBJECT(JSON_TAKE("news", lists.news),
                                JSON_WHEN(has_others, JSON_TAKE("others", lists.others)),
                                JSON_WHEN(has_follows, JSON_TAKE("follows", lists.follows)),
                                JSON_WHEN(has_signals, JSON_SHARE("signals", lists.signals)),
                                JSON_WHEN(req->is_incomplete, JSON_FLAG("incomplete", true))));
}

/* A page asks for the follows when it loads, and when it then keeps the news current by itself. */
static const struct choice *choose(struct api_request *req)
{
    const bool is_poll = !is_asked_for(req, "follows");
    const struct choice_options options = {
        .with_others = is_asked_for(req, "others"), .with_signals = !is_poll, .only_live = is_poll};
    const json_t *follows = is_poll ? follows_fetch_recent(req) : follows_fetch(req);
    return choose_channels(req, follows, options);
}

static void get_news(struct api_request *req)
{
    if (!directory_has_live_copy(req->node->live_channels) && api_hand_to_directory(req)) {
        return;
    }
    const struct choice *choice = api_find_self(req) ? choose(req) : NULL;
    if (choice != NULL) {
        reply_news(req, choice);
    }
}

const struct endpoint api_news[] = {
    API_ROW("GET", "/api/me/news", API_USER, AT_CHOSEN, UNCACHED, get_news,
            TAKES(OPTIONAL("follows", STRING), OPTIONAL("others", STRING)), "NewsList",
            "the user's channels that are live; `follows=1` adds all follows, and `others=1` "
            "further protected streams that the user may watch",
            .ignores_private = true),
    {0},
};
