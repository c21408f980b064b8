/* The user's channels, as a list in pages and for the home screen. */
#include <string.h>
#include <sys/param.h>

#include "nodes/api/follows/follows.h"
#include "nodes/api/personal/choice.h"
#include "nodes/api/personal/upcoming.h"
#include "nodes/api/slices.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/runtime/conventions.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/channel_look.h"
#include "views/ties/ties.h"

#define PAGE_MAX      100
#define HOME_CHANNELS 12

static bool is_yours(const struct chosen_channel *ch)
{
    return ch->is_followed || ch->is_member;
}

/* The user may see it, and the site's list lacks it. */
static bool is_unlisted(struct views *views, const struct chosen_channel *ch)
{
    return ch->is_visible && !watch_site_lists_channel(views, ch->name);
}

static json_t *personal_channel_json(struct views *views, const struct chosen_channel *chosen)
{
    struct account_channel ch;
    if (!chosen->is_visible || accounts_channel(views, chosen->name, &ch) != 0) {
        return JSON_OBJECT(JSON_TEXT("name", chosen->name));
    }
    json_t *json = JSON_OBJECT(JSON_TEXT("name", ch.name), JSON_TEXT("owner", ch.owner),
                               JSON_TEXT("title", chosen->shows_live ? ch.title : ""),
                               JSON_TEXT("language", ch.language));
    json = channel_byline_add(views, ch.name, json);
    json = choice_add_tie(chosen, json);
    return json;
}

/* NULL: the request is answered. */
static const struct choice *choose(struct api_request *req)
{
    if (!api_find_self(req)) {
        return NULL;
    }
    return choose_channels(req, follows_fetch(req), (struct choice_options){.with_others = true});
}

/* --- The list --- */

/* `tie` NULL: any. Follows and the user's own channels count as accepted. */
static bool has_tie(const struct chosen_channel *ch, const char *tie)
{
    return tie == NULL || ch->is_unanswered == (strcmp(tie, tie_names[TIE_UNANSWERED]) == 0);
}

static void get_channels(struct api_request *req)
{
    const struct choice *choice = choose(req);
    if (choice == NULL) {
        return;
    }
    const char *after = api_query_text(req, "after");
    const char *tie = api_query_text(req, "tie");
    const size_t wanted = api_query_number(req, "limit", PAGE_MAX), limit = MIN(wanted, PAGE_MAX);
    bool wants_unlisted = api_query_number(req, "unlisted", 0) == 1;
    json_t *list = json_array();
    const char *last = NULL;
    const char *next = NULL;
    for (size_t i = 0; i < choice->n && !req->answered; i++) {
        const struct chosen_channel *ch = &choice->channels[i];
        if ((after != NULL && strcmp(ch->name, after) <= 0) || !has_tie(ch, tie) ||
            !(wants_unlisted ? is_unlisted(req->views, ch) : is_yours(ch))) {
            continue;
        }
        if (json_array_size(list) == limit) {
            next = last;
            break;
        }
        if (json_array_append_new(list, personal_channel_json(req->views, ch)) != 0) {
            (void)api_check(req, WEIR_ENOMEM, "channels");
        }
        last = ch->name;
    }
    api_reply(req, 200,
              JSON_OBJECT(JSON_TAKE("channels", list), JSON_TEXT_OR_NULL("next", next),
                          JSON_FLAG("incomplete", req->is_incomplete)));
}

/* --- The home screen --- */

struct shelf {
    struct fair_list places;
    json_t *channels; /* in the response */
    struct upcoming events;
};

/* A class or a subscription comes before a follow, but only with the user's consent. */
enum rank { RANK_MEMBER, RANK_PLAIN, RANK_UNANSWERED };

static enum rank rank_of(const struct chosen_channel *ch)
{
    if (ch->is_unanswered) {
        return RANK_UNANSWERED;
    }
    return ch->is_member ? RANK_MEMBER : RANK_PLAIN;
}

static void add_to_shelf(struct api_request *req, const struct chosen_channel *ch,
                         struct shelf *shelf)
{
    const struct channel_owner owner = channel_owner_of(req->node, ch->name);
    const struct fair_claim claim = fair_claim_of(owner.name, rank_of(ch), 0);
    if (fair_list_has_room(&shelf->places, &claim)) {
        json_t *json = personal_channel_json(req->views, ch);
        (void)api_check(req, fair_list_add_json(&shelf->places, &claim, shelf->channels, json),
                        "channels");
    }
    if (ch->is_visible) {
        upcoming_add(req, ch, &shelf->events);
    }
}

static void shelf_init(struct shelf *shelf, const json_t *home, const char *channels,
                       const char *events)
{
    fair_list_init_page(&shelf->places, HOME_CHANNELS);
    shelf->channels = json_object_get(home, channels);
    upcoming_init(&shelf->events, json_object_get(home, events));
}

static void get_home(struct api_request *req)
{
    const struct choice *choice = choose(req);
    if (choice == NULL) {
        return;
    }
    json_t *home = api_own_json(req, JSON_OBJECT(JSON_TAKE("channels", json_array()),
                                                 JSON_TAKE("events", json_array()),
                                                 JSON_TAKE("other_channels", json_array()),
                                                 JSON_TAKE("other_events", json_array()),
                                                 JSON_FLAG("incomplete", req->is_incomplete)));
    struct shelf own = {0}, other = {0};
    shelf_init(&own, home, "channels", "events");
    shelf_init(&other, home, "other_channels", "other_events");
    for (size_t i = 0; i < choice->n && !req->answered; i++) {
        const struct chosen_channel *ch = &choice->channels[i];
        if (is_yours(ch)) {
            add_to_shelf(req, ch, &own);
        } else if (is_unlisted(req->views, ch)) {
            add_to_shelf(req, ch, &other);
        }
        api_yield(req);
    }
    api_reply(req, 200, json_incref(home));
}

const struct endpoint api_own_channels[] = {
    API_ROW("GET", "/api/me/channels", API_USER, AT_ANY, UNCACHED, get_channels,
            TAKES(PAGE_LIMIT_FIELD, AFTER_FIELD, OPTIONAL("unlisted", INTEGER, .max = 1),
                  OPTIONAL("tie", STRING, ONE_OF("accepted", "unanswered"))),
            "PersonalChannels",
            "the channels that the user follows or belongs to; with `unlisted=1`, all that admit "
            "the user and are not public"),
    API_ROW("GET", "/api/me/home", API_USER, AT_ANY, UNCACHED, get_home, NULL, "PersonalHome",
            "the channels of the user's home screen, and their next events"),
    {0},
};
