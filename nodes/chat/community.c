/* Requests for polls, predictions, points and raids, and for a room's present state. */
#include "nodes/chat/admission/pace.h"
#include "nodes/chat/earlier.h"
#include "nodes/chat/other_room.h"
#include "nodes/chat/person.h"
#include "nodes/chat/policy.h"
#include "nodes/site/alerts/style.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/audience/standing.h"
#include "views/lifecycle/lifecycle.h"

#define CONTEST_USAGE                                                                              \
    "expected a title (400 bytes), 2 to 10 options (160 bytes each) and 1 to 1800 seconds"
#define CONTEST_FIELDS                                                                             \
    REQUIRED("title", STRING, .min = 1, .max = CHAT_QUESTION_MAX),                                 \
        REQUIRED("options", STRINGS, .min = 1, .max = CHAT_OPTION_MAX,                             \
                 .items_max = CHAT_OPTIONS_MAX),                                                   \
        REQUIRED("seconds", INTEGER, .min = 1, .max = CHAT_CONTEST_SECONDS_MAX)

struct state_out {
    struct chat *chat;
    const char *room, *user;
    struct bytes *json;
};

static void put_item(struct state_out *o, const Weir__ChatRecord *r)
{
    json_put_comma(o->json);
    chat_event_put(o->json, o->chat->views, &(struct chat_item){.offset = -1, .record = r}, "");
}

/* Moderators still see an earlier one while it is undecided: it prevents the next one. */
static bool shows_contest(const struct state_out *o, const Weir__ChatContest *contest)
{
    enum account_role role = ACCOUNT_NONE;
    if (contest->id == 0) {
        return false;
    }
    if (!earlier_contest(o->chat->views, o->room, contest)) {
        return true;
    }
    return o->user[0] != '\0' && chat_contest_is_undecided(contest) &&
           standing_role(o->chat->views, o->room, o->user, env_wall_ms(o->chat->env), &role) == 0 &&
           role >= ACCOUNT_MODERATOR;
}

static void put_state(void *data, const struct chat_state *state)
{
    struct state_out *o = data;
    const Weir__ChatVote *votes[] = {state->standing->vote, state->standing->stake};
    struct chat_draft d;
    json_put_number(o->json, "points", state->standing->points);
    bytes_printf(o->json, ",\"votes\":[");
    for (unsigned i = 0; i < 2; i++) {
        if (votes[i] != NULL) {
            json_put_comma(o->json);
            bytes_printf(o->json, "{\"id\":%lld,\"option\":%u,\"points\":%u}",
                         (long long)votes[i]->id, votes[i]->option, votes[i]->points);
        }
    }
    bytes_printf(o->json, "],\"items\":[");
    if (state->pin != NULL && !earlier_message(o->chat->views, o->room, state->pin->target)) {
        chat_draft(&d, o->room, CHAT_BODY(PIN));
        d.pin = *state->pin;
        put_item(o, &d.record);
    }
    for (unsigned i = 0; i < 2; i++) {
        if (shows_contest(o, state->contests[i])) {
            chat_draft(&d, o->room, CHAT_BODY(CONTEST));
            d.contest = *state->contests[i];
            put_item(o, &d.record);
        }
    }
}

static void put_own_ban(struct bytes *out, const struct conn *c, const char *room)
{
    struct chat_ban ban;
    if (c->user[0] != '\0' &&
        chat_ban_of(c->chat->views, room, c->user, env_wall_ms(c->chat->env), &ban) == 0) {
        bytes_printf(out, ",\"ban\":{\"until\":%lld", (long long)ban.until_ms);
        json_put_member(out, "reason", ban.reason);
        bytes_put_u8(out, '}');
    }
}

static void put_pace(struct bytes *out, const struct conn *c, const char *room)
{
    struct pace_sender sender = {c->user, room, ACCOUNT_NONE};
    if (c->user[0] == '\0') {
        return;
    }
    (void)standing_role(c->chat->views, room, c->user, env_wall_ms(c->chat->env), &sender.role);
    struct pace pace = pace_advised(c->chat, &sender);
    bytes_printf(out, ",\"pace\":{\"interval_ms\":%u,\"burst\":%u}", pace.interval_ms, pace.burst);
}

int chat_state_put(struct bytes *out, struct conn *c, const char *room)
{
    struct state_out o = {c->chat, room, c->user, out};
    const struct gate_policy *policy = NULL;
    person_put(out, c, room);
    put_own_ban(out, c, room);
    put_pace(out, c, room);
    int rc = chat_state(c->chat->views, room, c->user, put_state, &o);
    rc = rc == 0 ? policy_get(c->chat, room, &policy) : rc;
    for (size_t i = 0; rc == 0 && i < policy->stored->n_entries; i++) {
        if (policy->stored->entries[i]->body_case == CHAT_BODY(EMOTE)) {
            put_item(&o, policy->stored->entries[i]);
        }
    }
    bytes_put_u8(out, ']');
    return rc;
}

static void do_contest(struct conn *c, struct request *r)
{
    r->draft.contest.kind = message_text(r->command->name);
    policy_contested(c->chat, r->room);
    request_submit(c, r);
}

static void do_decide(struct conn *c, struct request *r)
{
    if (strcmp(r->draft.decide.status, "resolved") == 0 && !request_has(r, "winner")) {
        request_wrong(c, r);
    } else {
        request_submit(c, r);
    }
}

static void do_watch(struct conn *c, struct request *r)
{
    int64_t earned_ms = 0;
    bool watching = conn_sub(c, r->room) != NULL && lifecycle_live(c->chat->views, r->room) != NULL;
    int rc =
        watching ? chat_earned_ms(c->chat->views, r->room, c->user, &earned_ms) : WEIR_ENOTFOUND;
    if (!request_read(c, r, rc)) {
        return;
    }
    int64_t wait_ms = earned_ms + CHAT_WATCH_MS - env_wall_ms(c->chat->env);
    if (wait_ms > 0) {
        request_refuse(c, r, VERDICT_RATE, wait_ms);
    } else {
        request_submit(c, r);
    }
}

static void do_raid(struct conn *c, struct request *r)
{
    struct views *views = c->chat->views;
    const struct lifecycle_channel *live = lifecycle_live(views, r->room);
    struct lifecycle_viewers viewers;
    struct account_channel target;
    struct other_room other = {0};
    int rc = accounts_channel(views, r->draft.raid.channel, &target);
    rc = rc == 0 ? other_room_read(c, r, target.name, r->channel.owner, &other) : rc;
    if (rc == SOURCE_WAITS || !request_read(c, r, rc)) {
        return;
    }
    if (other.refuses_raids || other.is_banned || !watch_site_lists_live(views, target.name)) {
        request_refuse(c, r, VERDICT_FENCED, 0);
        return;
    }
    if (live != NULL && lifecycle_viewers(views, r->room, live->broadcast.id, &viewers) == 0) {
        r->draft.raid.viewers = viewers.now;
    }
    request_submit(c, r);
}

/* It travels as a copy from a topic that has no events of its own, so its numbers can't hide those
 * of real ones. It names nobody, and only the alerts page shows it. Its `category` is the kind of
 * alert. */
static void do_test_alert(struct conn *c, struct request *r)
{
    Weir__ChatCopy *m = &r->draft.copy;
    const char *kind = request_text(r, "kind");
    if (kind == NULL) {
        request_wrong(c, r);
        return;
    }
    m->kind = message_text(r->command->name);
    m->user = message_text("");
    m->category = message_text(kind);
    m->source_topic = VIEW_PRIVATE;
    m->number = env_wall_ms(c->chat->env);
    request_submit(c, r);
}

const struct command commands_community[] = {
    {"state", NEEDS_TIME | RUNS_ON_NODE_FOR_USERS | WRITES_NOTHING, .run = request_state,
     .takes = ONLY_ROOM, .returns = "State",
     .about =
         "Reads the user's standing in a room, and the room's pin, poll, prediction and emotes."},
    {"poll", NEEDS_MODERATOR, do_contest, VIEW_RULES_6, CHAT_BODY(CONTEST),
     .takes = IN_ROOM(CONTEST_FIELDS), .about = "Starts a poll. The room gets `poll`.",
     .usage = CONTEST_USAGE, .exists = "another poll is open"},
    {"prediction", NEEDS_MODERATOR, do_contest, VIEW_RULES_6, CHAT_BODY(CONTEST),
     .takes = IN_ROOM(CONTEST_FIELDS), .about = "Starts a prediction. The room gets `prediction`.",
     .usage = CONTEST_USAGE, .exists = "resolve or cancel the last prediction first"},
    {"vote", NEEDS_MEMBER | NEEDS_PACE, NULL, VIEW_RULES_6, CHAT_BODY(VOTE),
     .takes = IN_ROOM(REQUIRED("id", INTEGER, LONG_INTEGER), REQUIRED("option", INTEGER),
                      OPTIONAL("points", INTEGER, .max = CHAT_STAKE_MAX)),
     .about = "Votes in a poll, or stakes points in a prediction.",
     .usage = "expected id, option (from 0), and in a prediction 1 to 250000 points",
     .exists = "you have already chosen", .not_found = "this poll or prediction is not open",
     .limit = "you do not have so many points"},
    {"decide", NEEDS_MODERATOR, do_decide, VIEW_RULES_6, CHAT_BODY(DECIDE),
     .takes = IN_ROOM(REQUIRED("id", INTEGER, LONG_INTEGER),
                      REQUIRED("status", STRING, ONE_OF("closed", "cancelled", "resolved")),
                      OPTIONAL("winner", INTEGER)),
     .about = "Ends a poll or a prediction. The room gets `poll` or `prediction`.",
     .usage = "expected id and status: closed, cancelled, or for a prediction resolved with winner "
              "(from 0)",
     .exists = "this is already decided", .not_found = "there is no such poll or prediction",
     .fenced = "you have staked points: another moderator must choose the winner"},
    {"watch", NEEDS_MEMBER | NEEDS_PACE, do_watch, VIEW_RULES_6, CHAT_BODY(WATCH),
     .takes = ONLY_ROOM, .about = "Claims the points for five minutes in a live channel's room.",
     .not_found = "points are earned in the room of a live channel"},
    {"raid", NEEDS_OWNER, do_raid, VIEW_RULES_6, CHAT_BODY(RAID),
     .takes = IN_ROOM(REQUIRED("channel", STRING)),
     .about =
         "Takes the viewers to another channel. This room gets `raid`, and the other one `raided`.",
     .usage = "channel must be another channel", .exists = "wait a minute between raids",
     .not_found = "there is no such channel", .fenced = "this channel does not accept your raid"},
    {"test_alert", NEEDS_MODERATOR | NEEDS_PACE, do_test_alert, VIEW_RULES_10, CHAT_BODY(COPY),
     .takes = IN_ROOM(OPTIONAL("kind", STRING, ONE_IN(alert_kinds))),
     .usage = "kind must be follow, sub, gift, tip or raid",
     .about = "Sends the event `test_alert`, which only alert overlays should show."},
    {0},
};
