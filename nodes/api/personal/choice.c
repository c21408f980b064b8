#include "nodes/api/personal/choice.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/homes.h"
#include "nodes/api/personal/signal.h"
#include "nodes/api/slices.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/viewers/viewers.h"
#include "nodes/site/audience/related.h"
#include "nodes/site/audience/right.h"
#include "views/text.h"
#include "views/ties/ties.h"

struct choosing {
    struct choice choice;
    struct choice_options options;
    size_t n_sorted;
    json_t *related;   /* their names as keys */
    json_t *elsewhere; /* the names of the channels that other nodes must judge */
    json_t *verdicts;
};

static bool has_flag(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

/* --- Verdicts, at a home --- */

static json_t *live_json(const struct node *node, const char *channel)
{
    const struct lifecycle_channel *live = signal_unlisted_live(node->views, channel);
    if (live == NULL) {
        return json_null();
    }
    uint64_t viewers = node->viewers != NULL ? viewers_count(node->viewers, channel) : 0;
    return JSON_OBJECT(JSON_TAKE("broadcast", json_sprintf("%016" PRIx64, live->broadcast.id)),
                       JSON_INT("started_ms", live->since_ms), JSON_INT("viewers", viewers),
                       JSON_FLAG("rerun", lifecycle_is_rerun(&live->broadcast)));
}

static void add_verdict(struct api_request *req, struct choosing *c, const char *channel)
{
    const char *user = req->user.name;
    if (c->options.only_live && lifecycle_live(req->views, channel) == NULL) {
        return;
    }
    if (accounts_channel_state_of(req->views, channel) != ACCOUNT_ACTIVE ||
        !watch_admits(req->node, channel, user, NULL)) {
        return;
    }
    bool shows_live = watch_lists_live(req->node, channel, user);
    json_t *live = shows_live ? live_json(req->node, channel) : json_null();
    json_t *signal =
        c->options.with_signals ? signal_json(req->api, channel, user, shows_live) : json_null();
    json_t *verdict =
        JSON_OBJECT(JSON_TEXT("channel", channel),
                    JSON_FLAG("listed", watch_lists_channel(req->node, channel, user)),
                    JSON_FLAG("member", watch_is_member(req->node, channel, user)),
                    JSON_FLAG("shows_live", shows_live),
                    JSON_WHEN(!json_is_null(live), JSON_TAKE("live", live)),
                    JSON_WHEN(!json_is_null(signal), JSON_TAKE("signal", signal)));
    if (json_array_append_new(c->verdicts, verdict) != 0) {
        (void)api_check(req, WEIR_ENOMEM, "channels");
    }
}

static void judge_at_home(struct api_request *req)
{
    const json_t *names = json_object_get(req->body, "channels");
    api_prepare(req, 200, JSON_OBJECT(JSON_TAKE("verdicts", json_array())));
    struct choosing c = {.options.with_signals = has_flag(req->body, "with_signals"),
                         .options.only_live = has_flag(req->body, "only_live"),
                         .verdicts = json_object_get(req->prepared, "verdicts")};
    for (size_t i = 0; json_is_string(json_array_get(names, i)) && !req->answered; i++) {
        const char *channel = json_string_value(json_array_get(names, i));
        if (name_valid(channel) && api_covers(req, channel)) {
            add_verdict(req, &c, channel);
        }
        api_yield(req);
    }
}

const struct api_home_step home_judge_channels = {.name = "judge_channels", .run = judge_at_home};

/* --- Candidates --- */

static int by_name(const void *a, const void *b)
{
    const struct chosen_channel *x = a;
    const struct chosen_channel *y = b;
    return strcmp(x->name, y->name);
}

static void sort_candidates(struct choosing *c)
{
    qsort(c->choice.channels, c->choice.n, sizeof(struct chosen_channel), by_name);
    c->n_sorted = c->choice.n;
}

static struct chosen_channel *find_candidate(const struct choosing *c, const char *name)
{
    struct chosen_channel wanted = {0};
    text_copy(wanted.name, sizeof(wanted.name), name);
    return bsearch(&wanted, c->choice.channels, c->n_sorted, sizeof(wanted), by_name);
}

static struct chosen_channel *add_candidate(struct choosing *c, const char *name)
{
    struct chosen_channel *ch = &c->choice.channels[c->choice.n++];
    text_copy(ch->name, sizeof(ch->name), name);
    return ch;
}

static int gather_candidates(struct api_request *req, struct choosing *c, const json_t *follows)
{
    struct related_channels related;
    int rc = watch_related_channels(req->views, req->user.name, &related);
    if (rc == 0 && c->options.with_others) {
        rc = watch_add_untied_channels(req->views, req->user.name, &related);
    }
    if (rc != 0) {
        return rc;
    }
    size_t n_follows = json_array_size(follows);
    c->choice.channels =
        api_alloc(req, (n_follows + related.n + 1) * sizeof(struct chosen_channel));
    if (c->choice.channels == NULL) {
        return WEIR_ENOMEM;
    }
    req->is_incomplete |= related.is_incomplete;
    for (size_t i = 0; i < n_follows; i++) {
        const json_t *name = json_object_get(json_array_get(follows, i), "channel");
        if (!json_is_string(name)) {
            return WEIR_EPROTO;
        }
        add_candidate(c, json_string_value(name))->is_followed = true;
    }
    sort_candidates(c);
    for (size_t i = 0; i < related.n; i++) {
        if (json_object_set_new(c->related, related.names[i], json_true()) != 0) {
            return WEIR_ENOMEM;
        }
        if (find_candidate(c, related.names[i]) == NULL) {
            add_candidate(c, related.names[i])->is_tied = i < related.n_tied;
        }
    }
    sort_candidates(c);
    return 0;
}

/* --- The choice --- */

/* One read settles this for most channels. A poll needs no more about those. */
static bool has_no_audience(struct views *views, const char *channel)
{
    struct account_audience audience;
    return accounts_audience(views, channel, &audience) == 0 && audience.level == AUDIENCE_PUBLIC &&
           audience.live_since_ms == 0;
}

static void judge_or_put_off(struct api_request *req, struct choosing *c, struct chosen_channel *ch)
{
    bool is_here = node_serves_channel(req->node, ch->name);
    bool is_offline = is_here && lifecycle_live(req->views, ch->name) == NULL;
    if (c->options.only_live && (is_offline || has_no_audience(req->views, ch->name))) {
        return;
    }
    ch->is_visible = ch->shows_live = watch_site_lists_live(req->views, ch->name);
    if (ch->is_visible && !has_flag(c->related, ch->name)) {
        return;
    }
    if (is_here) {
        add_verdict(req, c, ch->name);
    } else {
        (void)api_check(req, api_add_name(c->elsewhere, ch->name), "channels");
    }
}

static bool judge_here(struct api_request *req, struct choosing *c)
{
    for (size_t i = 0; i < c->choice.n && !req->answered; i++) {
        judge_or_put_off(req, c, &c->choice.channels[i]);
        api_yield(req);
    }
    return !req->answered;
}

static bool ask_other_homes(struct api_request *req, const struct choosing *c)
{
    if (json_array_size(c->elsewhere) == 0) {
        return true;
    }
    req->body = api_own_json(req, JSON_OBJECT(JSON_SHARE("channels", c->elsewhere),
                                              JSON_FLAG("with_signals", c->options.with_signals),
                                              JSON_FLAG("only_live", c->options.only_live)));
    if (!api_check(req, req->body != NULL ? 0 : WEIR_ENOMEM, "channels")) {
        return false;
    }
    const json_t *answers = api_try_homes_of(req, &home_judge_channels, c->elsewhere);
    if (answers == NULL) {
        return false;
    }
    const int rc =
        json_array_extend(c->verdicts, api_own_json(req, api_joined(answers, "verdicts")));
    return api_check(req, rc == 0 ? 0 : WEIR_ENOMEM, "channels");
}

static void apply_verdict(const struct choosing *c, const json_t *verdict)
{
    const char *name = json_string_value(json_object_get(verdict, "channel"));
    struct chosen_channel *ch = name != NULL ? find_candidate(c, name) : NULL;
    /* An unlisted channel admits everybody, but only its followers and members know it. */
    if (ch == NULL || !(ch->is_followed || has_flag(verdict, "listed"))) {
        return;
    }
    ch->is_visible = true;
    ch->is_member = has_flag(verdict, "member");
    ch->shows_live = has_flag(verdict, "shows_live");
    ch->live = json_object_get(verdict, "live");
    ch->signal = json_object_get(verdict, "signal");
}

static int mark_owned(void *choosing, const char *channel)
{
    struct chosen_channel *ch = find_candidate(choosing, channel);
    if (ch != NULL) {
        ch->is_owned = true;
        ch->is_tied = false;
    }
    return 0;
}

static bool weigh_ties(struct api_request *req, struct choice *choice)
{
    const char *user = req->user.name;
    for (size_t i = 0; i < choice->n && !req->answered; i++) {
        struct chosen_channel *ch = &choice->channels[i];
        /* Nobody can answer until the upgrade is finalized. */
        if (ch->is_tied && ch->is_visible &&
            views_support(req->views, VIEW_ACCOUNTS, user, TIE_RULES)) {
            ch->is_unanswered = tie_to_channel(req->views, user, ch->name) != TIE_ACCEPTED;
        }
        api_yield(req);
    }
    return !req->answered;
}

static bool apply_verdicts(struct api_request *req, struct choosing *c)
{
    if (json_array_size(c->verdicts) == 0) {
        return true;
    }
    for (size_t i = 0; i < json_array_size(c->verdicts); i++) {
        apply_verdict(c, json_array_get(c->verdicts, i));
    }
    int rc = accounts_channels_of(req->views, req->user.name, mark_owned, c);
    return api_check(req, rc, "channels") && weigh_ties(req, &c->choice);
}

json_t *choice_add_tie(const struct chosen_channel *channel, json_t *object)
{
    if (channel->is_tied) {
        const char *tie = tie_names[channel->is_unanswered ? TIE_UNANSWERED : TIE_ACCEPTED];
        object = json_with_field(object, "tie", json_string(tie));
    }
    return object;
}

const struct choice *choose_channels(struct api_request *req, const json_t *follows,
                                     struct choice_options options)
{
    struct choosing *c = follows != NULL ? api_alloc(req, sizeof(*c)) : NULL;
    if (c == NULL) {
        return NULL;
    }
    c->options = options;
    c->related = api_own_json(req, json_object());
    c->elsewhere = api_own_json(req, json_array());
    c->verdicts = api_own_json(req, json_array());
    const int rc = gather_candidates(req, c, json_object_get(follows, "follows"));
    if (!api_check(req, rc, "channels") || !judge_here(req, c) || !ask_other_homes(req, c) ||
        !apply_verdicts(req, c)) {
        return NULL;
    }
    return &c->choice;
}
