#include "nodes/services/stage/room.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits/token_bucket.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/timing/timing.h"
#include "nodes/runtime/channel_owner.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/relays/relays.h"
#include "nodes/services/stage/ice_servers.h"
#include "nodes/services/stage/routing.h"
#include "nodes/services/stage/state.h"
#include "nodes/site/channel_look.h"
#include "nodes/site/stage/right.h"
#include "nodes/site/stage/upkeep.h"

#define TICK_US        200000
#define IDLE_TICK_US   1000000 /* OBS keeps its sources connected to a closed stage all day */
#define SURVEY_TICKS   5
#define RESEND_TICKS   300 /* the credentials of a TURN server change with time */
#define ENTRY_NS       UINT64_C(1000000000)
#define ENTRY_BURST_NS (10 * ENTRY_NS)

METRIC_STATIC(gauge, open_rooms, "weir_stage_rooms", "Stages whose room is at this node.");
METRIC_STATIC_ARRAY(gauge, pages, "weir_stage_pages",
                    "Pages in the rooms of stages at this node.", [STAGE_AS_HOST] = "role=\"host\"",
                    [STAGE_AS_SPEAKER] = "role=\"speaker\"", [STAGE_AS_SOURCE] = "role=\"source\"");
METRIC_STATIC(counter, restarts, "weir_stage_pair_restarts_total",
              "Connections between two pages of a stage that were replaced at a page's request.");

struct stage_room {
    struct map_link link;
    char channel[NAME_LEN_MAX + 1];
    struct stage_rooms *rooms;
    const struct node *node;
    uint64_t id;
    struct env_timer timer;
    unsigned n_ticks;
    uint64_t confirmed_ns; /* when the views were last known to be current */

    struct roster roster;
    struct stage_facts facts;
    bool has_news;              /* for the next tick, which limits the traffic that a page causes */
    uint64_t published_version; /* of the roster */

    struct token_bucket speaker_entries[STAGE_SEATS], source_entries[STAGE_SEATS];

    struct stage_routing *routing;
    struct stage_survey rivals;
    struct stage_upkeep upkeep;
};

static struct stage_participant *participant_of(struct roster_member *member)
{
    return container_of(member, struct stage_participant, member);
}

/* --- To the pages --- */

static void tell(struct stage_room *room, struct stage_participant *p)
{
    json_t *servers = stage_ice_servers(room->node->config, env_wall_ms(room->node->env));
    stage_outlet_send_state(&p->outlet,
                            stage_state_json(&room->roster, &p->member, &room->facts, servers));
    json_decref(servers);
}

static void publish(struct stage_room *room)
{
    room->has_news = false;
    room->published_version = room->roster.version;
    LIST_FOREACH(it, &room->roster.members)
    {
        tell(room, participant_of(ROSTER_MEMBER(it)));
    }
}

/* After each change. Pairs can't wait for the tick. */
static void settle(struct stage_room *room)
{
    stage_routing_follow(room->routing);
    if (room->published_version != room->roster.version) {
        publish(room);
    }
}

static void on_routes(void *data)
{
    struct stage_room *room = data;
    room->has_news = true;
    settle(room);
}

static void remove_participant(struct stage_participant *p)
{
    metric_add(pages[p->member.role], -1);
    roster_leave(&p->room->roster, &p->member);
    p->room->has_news = true;
    p->room = NULL;
}

static void dismiss(struct stage_participant *p, const char *code, const char *text)
{
    remove_participant(p);
    stage_outlet_refuse(&p->outlet, code, text);
}

/* --- Opening and closing --- */

static void room_close(struct stage_room *room, const char *reason)
{
    LIST_FOREACH_SAFE(it, next, &room->roster.members)
    {
        dismiss(participant_of(ROSTER_MEMBER(it)), PAGE_UNAVAILABLE,
                "The room moves to another server. Connect again.");
    }
    log_info("stage_room_closed", "channel=%s reason=%s", room->channel, reason);
    metric_add(open_rooms, -1);
    map_remove(&room->rooms->by_channel, &room->link);
    stage_survey_cancel(&room->rivals);
    stage_routing_free(room->routing);
    env_timer_close(&room->timer);
    free(room);
}

static void draw_random(void *env, void *ret_bytes, size_t n)
{
    env_random(env, ret_bytes, n);
}

static struct stage_room *room_open(struct stage_rooms *rooms, const char *channel)
{
    const struct node *node = rooms->node;
    struct stage_room *room = calloc(1, sizeof(*room));
    if (room == NULL) {
        return NULL;
    }
    roster_init(&room->roster, draw_random, node->env);
    room->routing = stage_routing_new(node, &room->roster, on_routes, room);
    if (room->routing == NULL || env_timer_init(node->env, &room->timer) != 0) {
        stage_routing_free(room->routing);
        free(room);
        return NULL;
    }
    (void)snprintf(room->channel, sizeof(room->channel), "%s", channel);
    room->rooms = rooms;
    room->node = node;
    room->id = env_random_u64(node->env) | 1;
    room->timer.data = room;
    map_add(&rooms->by_channel, &room->link, map_hash_text(channel));
    metric_add(open_rooms, 1);
    log_info("stage_room_opened", "channel=%s", channel);
    return room;
}

void stage_rooms_close(struct stage_rooms *rooms)
{
    rooms->is_closed = true;
    MAP_FOREACH(it, &rooms->by_channel)
    {
        room_close(container_of(it, struct stage_room, link), "stopping");
    }
}

/* --- One room for each channel --- */

static bool may_have_room(const struct stage_rooms *rooms, const char *channel)
{
    return !rooms->is_closed && !rooms->node->is_stopping &&
           node_serves_channel(rooms->node, channel);
}

struct stage_claim stage_rooms_claim(const struct stage_rooms *rooms, const char *channel)
{
    const struct node *node = rooms->node;
    const struct stage_room *room =
        MAP_GET(&rooms->by_channel, channel, struct stage_room, channel);
    struct stage_claim claim = {.node_id = node->self->id};
    if (!may_have_room(rooms, channel)) {
        return claim;
    }
    claim.can_open = weir_client_no_majority_ns(node->client) <= timing_ns(TIMING_NO_MAJORITY);
    if (room == NULL) {
        return claim;
    }
    claim.room = room->id;
    LIST_FOREACH(it, &room->roster.members)
    {
        const struct roster_member *m = ROSTER_MEMBER(it);
        if (m->role == STAGE_AS_HOST) {
            claim.host_since_ms = m->joined_ms;
        } else if (m->role == STAGE_AS_SPEAKER && roster_is_active(&room->roster, m)) {
            claim.n_admitted++;
        }
    }
    return claim;
}

static void on_rivals(void *data, const struct stage_claim *best)
{
    struct stage_room *room = data;
    const struct stage_claim own = stage_rooms_claim(room->rooms, room->channel);
    if (best->room != 0 && stage_claim_wins(room->channel, best, &own)) {
        room_close(room, "other_room");
    }
}

/* --- Following the views --- */

static int read_stage(const struct node *node, const char *channel, struct stage *ret_stage)
{
    return stage_read(node->views, channel, env_wall_ms(node->env), ret_stage);
}

static void update_roster(struct stage_room *room, const struct stage *stored)
{
    struct stage stage;
    memcpy(&stage, stored, sizeof(stage));
    for (unsigned i = 0; i < stage.n_speakers; i++) {
        struct speaker *speaker = &stage.speakers[i];
        if (stage_broadcast_check(room->node, speaker) == WEIR_EAUTH) {
            memset(speaker->broadcasts_to, 0, sizeof(speaker->broadcasts_to));
        }
    }
    /* NOLINTNEXTLINE(bugprone-suspicious-memory-comparison): its unused bytes are zero */
    if (memcmp(&stage, &room->roster.stage, sizeof(stage)) != 0) {
        roster_set_stage(&room->roster, &stage);
    }
}

static struct stage_facts facts_of(const struct node *node, const struct stage *stage)
{
    struct stage_facts facts = {.is_recorded = stage_is_recorded(node, stage)};
    const struct channel_owner owner = channel_owner_of(node, stage->channel);
    struct shown_name shown;
    const bool has_shown_name = channel_shown_name(node->views, stage->channel, shown.text) == 0 ||
                                shown_name_of(node->views, owner.name, &shown);
    (void)snprintf(facts.host_name, sizeof(facts.host_name), "%s",
                   has_shown_name ? shown.text : stage->channel);
    return facts;
}

static void follow(struct stage_room *room, const struct stage *stage)
{
    LIST_FOREACH_SAFE(it, next, &room->roster.members)
    {
        struct stage_participant *p = participant_of(ROSTER_MEMBER(it));
        uint32_t id = 0;
        const struct page_refusal refusal =
            stage_admission_check(room->node, stage, &p->credential, &id);
        if (refusal.code != NULL) {
            dismiss(p, refusal.code, refusal.text);
        }
    }
    update_roster(room, stage);
    const struct stage_facts facts = facts_of(room->node, &room->roster.stage);
    room->has_news |= facts.is_recorded != room->facts.is_recorded ||
                      strcmp(facts.host_name, room->facts.host_name) != 0;
    room->facts = facts;
}

/* Without pairs, a late removal does no harm. So an idle source causes no confirmations. */
static bool is_behind(struct stage_room *room)
{
    const uint64_t now_ns = env_now_ns(room->node->env);
    if (room->roster.n_pairs == 0 ||
        relays_rights_are_confirmed(room->node->relays, room->channel)) {
        room->confirmed_ns = now_ns;
    }
    return now_ns - room->confirmed_ns > timing_ns(TIMING_STAGE_BEHIND);
}

static bool is_connected(const void *roster, uint32_t id)
{
    return roster_person(roster, id) != NULL;
}

/* Why the room must close, or NULL. */
static const char *refresh(struct stage_room *room)
{
    struct stage stage;
    if (!may_have_room(room->rooms, room->channel)) {
        return room->node->is_stopping ? "stopping" : "no_home";
    }
    if (is_behind(room) || read_stage(room->node, room->channel, &stage) != 0) {
        return "behind";
    }
    follow(room, &stage);
    stage_upkeep_run(&room->upkeep, room->node, &stage,
                     roster_person(&room->roster, STAGE_HOST) != NULL);
    stage_upkeep_remove_absent(&room->upkeep, room->node, &stage, is_connected, &room->roster);
    return list_empty(&room->roster.members) ? "empty" : NULL;
}

static void on_tick(struct env_timer *timer);

static void schedule_tick(struct stage_room *room)
{
    const bool is_idle = !room->roster.stage.is_open;
    env_timer_start_aligned(&room->timer, is_idle ? IDLE_TICK_US : TICK_US, on_tick);
}

static void on_tick(struct env_timer *timer)
{
    struct stage_room *room = timer->data;
    const char *end = refresh(room);
    if (end != NULL) {
        room_close(room, end);
        return;
    }
    schedule_tick(room);
    settle(room);
    if (room->has_news || room->n_ticks % RESEND_TICKS == 0) {
        publish(room);
    }
    const bool is_survey_due = room->n_ticks++ % SURVEY_TICKS == 0 && room->roster.stage.is_open;
    if (is_survey_due && room->rivals.n_open == 0) {
        (void)stage_survey_start(&room->rivals, room->node, room->channel, STAGE_SURVEY_RIVALS,
                                 on_rivals, room);
    }
}

/* --- From the pages --- */

/* Each entry of an active page makes the browsers of its peers build new connections. */
static bool may_enter_now(struct stage_room *room, const struct roster_member *m)
{
    if (m->role == STAGE_AS_HOST || !roster_is_active(&room->roster, m)) {
        return true;
    }
    struct token_bucket *entries =
        m->role == STAGE_AS_SOURCE
            ? &room->source_entries[m->seat - 1]
            : &room->speaker_entries[stage_speaker(&room->roster.stage, m->id)->seat - 1];
    return token_bucket_take(entries, ENTRY_NS, ENTRY_BURST_NS, env_now_ns(room->node->env));
}

static void add_participant(struct stage_room *room, struct stage_participant *p)
{
    p->member.joined_ms = env_wall_ms(room->node->env);
    struct roster_member *rival = roster_rival(&room->roster, &p->member);
    if (rival != NULL) {
        dismiss(participant_of(rival), "replaced", "Another page has taken this place.");
    }
    roster_join(&room->roster, &p->member);
    metric_add(pages[p->member.role], 1);
    p->room = room;
    room->has_news = true;
}

struct page_refusal stage_room_enter(struct stage_rooms *rooms, const char *channel,
                                     struct stage_participant *p)
{
    static const struct page_refusal unavailable = {
        PAGE_UNAVAILABLE, "This server can't open the room now. Connect again.", false};
    struct stage stage;
    assert(p->room == NULL);
    if (!may_have_room(rooms, channel) || read_stage(rooms->node, channel, &stage) != 0) {
        return unavailable;
    }
    const struct page_refusal refusal =
        stage_admission_check(rooms->node, &stage, &p->credential, &p->member.id);
    if (refusal.code != NULL) {
        return refusal;
    }
    struct stage_room *room = MAP_GET(&rooms->by_channel, channel, struct stage_room, channel);
    const bool is_new = room == NULL;
    if (is_new) {
        room = room_open(rooms, channel);
    }
    if (room == NULL) {
        return unavailable;
    }
    const bool was_open = room->roster.stage.is_open;
    room->confirmed_ns = env_now_ns(rooms->node->env);
    follow(room, &stage);
    if (is_new || stage.is_open != was_open) {
        schedule_tick(room);
    }
    p->member.role = p->credential.role;
    p->member.seat = p->credential.seat;
    if (!may_enter_now(room, &p->member)) {
        return (struct page_refusal){PAGE_UNAVAILABLE, "This page connects too often.", false};
    }
    add_participant(room, p);
    settle(room);
    tell(room, p);
    return (struct page_refusal){0};
}

void stage_room_leave(struct stage_participant *p)
{
    struct stage_room *room = p->room;
    if (room != NULL) {
        remove_participant(p);
        settle(room); /* the tick closes an empty room */
    }
}

static void pass_description(struct stage_participant *p, const struct stage_message *message)
{
    struct roster_member *to = roster_describe(&p->room->roster, &p->member, message);
    if (to == NULL) {
        return; /* usually, the pair has just ended */
    }
    stage_outlet_send(&participant_of(to)->outlet, JSON_OBJECT(JSON_TEXT("type", "description"),
                                                               JSON_TEXT("pair", message->pair),
                                                               JSON_TEXT("sdp", message->sdp)));
}

void stage_room_receive(struct stage_participant *p, const struct stage_message *message)
{
    struct stage_room *room = p->room;
    if (message->type == STAGE_MESSAGE_STATUS) {
        p->member.status = message->status;
        room->has_news = true;
    } else if (message->type == STAGE_MESSAGE_DESCRIPTION) {
        pass_description(p, message);
    } else {
        assert(message->type == STAGE_MESSAGE_RESTART);
        metric_add(restarts, roster_restart(&room->roster, &p->member, message->pair));
    }
    settle(room);
}
