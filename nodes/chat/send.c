/* The request `send`. The gateway adds what the fold can't know, and refuses early what the fold
 * would. */
#include <sodium.h>
#include <stdlib.h>

#include "nodes/chat/admission/pace.h"
#include "nodes/chat/checks.h"
#include "nodes/chat/evasion.h"
#include "nodes/chat/other_room.h"
#include "nodes/chat/person.h"
#include "nodes/chat/policy.h"
#include "nodes/chat/shown_names.h"
#include "nodes/site/gate/emote_scan.h"
#include "nodes/site/gate/text.h"
#include "nodes/site/gate/words.h"
#include "views/accounts/audience.h"

/* A message in preparation, with the memory of its fields. */
struct sending {
    struct conn *c;
    struct request *r;
    Weir__ChatMessage *m;
    const struct gate_policy *policy;
    int64_t now_ms;
    char *normal;
    char *emotes[CHAT_EMOTES_MAX];
    char nonce[33], color[PERSON_COLOR_SIZE], reply_user[NAME_LEN_MAX + 1], other[NAME_LEN_MAX + 1];
};

/* --- Facts --- */

struct emote_search {
    struct sending *sending;
    const Weir__ChatEmote *of_channel[CHAT_EMOTES_MAX];
    size_t n_of_channel;
    bool knows_tier;
    uint32_t tier; /* the author's */
};

static bool may_use(struct emote_search *search, const Weir__ChatEmote *emote)
{
    const struct sending *s = search->sending;
    if (emote->tier == 0 || strcmp(s->c->user, s->r->channel.owner) == 0) {
        return true;
    }
    if (!search->knows_tier) {
        struct chat_badge badge;
        int rc = chat_badge_of(s->c->chat->views, s->r->room, s->c->user, s->now_ms, &badge);
        search->tier = rc == 0 ? badge.tier : 0;
        search->knows_tier = true;
    }
    return emote->tier <= search->tier;
}

/* False: the channel has no such emote for this author. */
static bool use_emote(void *data, const struct emote_place *place)
{
    struct emote_search *search = data;
    struct sending *s = search->sending;
    for (size_t i = 0; i < search->n_of_channel; i++) {
        const Weir__ChatEmote *emote = search->of_channel[i];
        if (!emote_place_is(place, emote->name) || !may_use(search, emote)) {
            continue;
        }
        size_t at = 0;
        while (at < s->m->n_emotes && s->emotes[at] != emote->name) {
            at++;
        }
        s->emotes[at] = emote->name;
        s->m->n_emotes += at == s->m->n_emotes;
        return true;
    }
    return false;
}

static void find_emotes(struct sending *s)
{
    const Weir__ChatPolicy *stored = s->policy->stored;
    struct emote_search search = {.sending = s};
    for (size_t i = 0; i < stored->n_entries && search.n_of_channel < CHAT_EMOTES_MAX; i++) {
        if (stored->entries[i]->body_case == CHAT_BODY(EMOTE)) {
            search.of_channel[search.n_of_channel++] = stored->entries[i]->emote;
        }
    }
    s->m->emotes = s->emotes;
    s->m->only_emotes = emote_scan(s->m->text, use_emote, &search);
}

/* A quotation must not show what was written for an earlier audience. */
static int take_parent(void *data, const struct chat_item *item)
{
    struct sending *s = data;
    const Weir__ChatRecord *r = item->record;
    struct account_audience audience;
    if (r->body_case == CHAT_BODY(MESSAGE) &&
        accounts_audience(s->c->chat->views, s->r->room, &audience) == 0 &&
        item->append_ms >= audience.chat_from_ms) {
        memcpy(s->reply_user, r->message->user, strnlen(r->message->user, NAME_LEN_MAX));
        s->m->reply_user = s->reply_user;
    }
    return 0;
}

static void add_facts(struct sending *s)
{
    struct views *views = s->c->chat->views;
    Weir__ChatMessage *m = s->m;
    m->display_name = s->c->display_name;
    m->nonce = message_text(s->r->nonce);
    m->exempt = s->r->role >= ACCOUNT_VIP;
    m->role = message_text(person_badge(s->r->role));
    checks_color(s->c, s->r, s->color);
    m->color = s->color;
    m->has_link = words_have_link(m->text, s->normal);
    m->digest = words_digest(s->normal);
    find_emotes(s);
    m->follows_ms = checks_follows_ms(s->c, s->r);
    if (request_has(s->r, "reply_to")) {
        (void)chat_at(views, s->r->room, m->reply_to, take_parent, s);
    }
}

/* --- Checks. False: the client got an error. --- */

static bool passes_policy(struct sending *s)
{
    const struct gate_request request = conn_gate(s->c, s->r->room);
    struct gate_answer answer = {0};
    uint64_t began_ns = env_now_ns(request.env);
    gate_screen(&request, s->policy, s->r->role, s->m->text, s->normal, &answer);
    if (answer.verdict != VERDICT_OK) {
        conn_error(s->c, verdict_name(answer.verdict), s->r->nonce, "%s", answer.reason);
    } else if (answer.held_by != NULL) {
        s->m->hold = message_text("filter");
        s->m->hold_detail = answer.held_by;
    }
    if (answer.used_patterns) {
        conn_charge(s->c, began_ns);
    }
    return answer.verdict == VERDICT_OK;
}

/* The lists of rooms that this node does not serve. False also while the request waits. */
static bool passes_other_bans(struct sending *s)
{
    for (size_t i = 0; s->r->role < ACCOUNT_VIP && i < s->policy->stored->n_entries; i++) {
        const Weir__ChatRecord *e = s->policy->stored->entries[i];
        bool is_banned = false;
        if (e->body_case != CHAT_BODY(BAN_LIST) ||
            !chat_is_away(s->c->chat, e->ban_list->channel)) {
            continue;
        }
        int rc = other_room_bans(s->c, s->r, e->ban_list->channel, &is_banned);
        if (rc == SOURCE_WAITS || !request_read(s->c, s->r, rc)) {
            return false;
        }
        if (is_banned) {
            conn_error(s->c, "banned", s->r->nonce,
                       "you are banned from %s, and %s applies its bans", e->ban_list->channel,
                       s->r->room);
            return false;
        }
    }
    return true;
}

static bool passes(struct sending *s)
{
    struct chat *chat = s->c->chat;
    struct chat_forecast forecast;
    struct chat_ban ban;
    const bool is_off = checks_chat_is_off(chat, s->r->room);
    if (!request_read(s->c, s->r,
                      chat_forecast(chat->views, s->r->room, s->m, s->now_ms,
                                    is_off || s->policy->stored->n_entries > 0, &forecast))) {
        return false;
    }
    if (forecast.verdict == VERDICT_DUPLICATE) {
        return true;
    }
    if (is_off) { /* with the code of the mode that clients know, but also for the owner */
        conn_error(s->c, verdict_name(VERDICT_PAUSED), s->r->nonce,
                   "the owner of %s has turned the chat off", s->r->room);
        return false;
    }
    /* Bans and slow mode end by the log's time: a clock behind it would prolong them. */
    if (forecast.verdict != VERDICT_OK && s->now_ms + CHAT_CLOCK_BEHIND_MS >= chat->log_ms) {
        if (chat_ban_of(chat->views, s->r->room, s->c->user, s->now_ms, &ban) == 0) {
            request_refuse_banned(s->c, s->r, ban.reason,
                                  ban.until_ms == 0 ? 0 : ban.until_ms - s->now_ms);
        } else {
            request_refuse(s->c, s->r, forecast.verdict, forecast.detail);
        }
        return false;
    }
    const char *suspicion =
        forecast.screened ? evasion_suspect(s->c, &s->r->channel, s->other) : NULL;
    if (suspicion != NULL) {
        s->m->hold = message_text(suspicion);
        s->m->hold_detail = s->other;
    }
    return s->policy->stored->n_entries == 0 || (passes_other_bans(s) && passes_policy(s));
}

static bool send_message(struct sending *s)
{
    uint8_t random[16];
    if (!request_read(s->c, s->r,
                      s->normal == NULL ? WEIR_ENOMEM
                                        : policy_get(s->c->chat, s->r->room, &s->policy))) {
        return false;
    }
    add_facts(s);
    if (!passes(s)) {
        return false;
    }
    s->m->shown_name_version = shown_names_screen(s->c, s->r, s->policy);
    if (s->r->nonce[0] == '\0') {
        env_random(s->c->chat->env, random, sizeof(random));
        s->r->nonce = s->m->nonce =
            sodium_bin2hex(s->nonce, sizeof(s->nonce), random, sizeof(random));
    }
    return request_submit_to(s->c, s->r, VIEW_CHAT, s->r->room, &s->r->draft.record.base);
}

static void refuse_early(struct conn *c, const struct request *r, const struct pace_sender *sender,
                         int64_t wait_ms)
{
    struct pace pace = pace_exceeded(c->chat, sender);
    if (pace.burst == 1) {
        conn_error_wait(c, "rate_limited", r->nonce, wait_ms, "one message every %u ms",
                        pace.interval_ms);
    } else {
        conn_error_wait(c, "rate_limited", r->nonce, wait_ms,
                        "one message every %u ms, after a burst of %u", pace.interval_ms,
                        pace.burst);
    }
}

static void do_send(struct conn *c, struct request *r)
{
    struct chat *chat = c->chat;
    struct sending s = {.c = c, .r = r, .m = &r->draft.message, .now_ms = env_wall_ms(chat->env)};
    const char *text = member_text(r->json, "text"), *wrong = text_fault(text == NULL ? "" : text);
    const struct pace_sender sender = {c->user, r->room, r->role};
    int64_t wait_ms = pace_message_wait_ms(chat, &sender);
    bool announces = strcmp(s.m->style, "announcement") == 0;
    if (wrong != NULL) {
        conn_error(c, "bad_text", r->nonce, "%s", wrong);
    } else if (!request_fits(r, "style")) {
        request_wrong(c, r);
    } else if (announces && r->role < ACCOUNT_MODERATOR) {
        conn_error(c, "forbidden", r->nonce, "only moderators of %s may announce", r->room);
    } else if (wait_ms > 0) {
        refuse_early(c, r, &sender, wait_ms);
    } else if (request_may_submit(c, r)) { /* first, so that overload causes little work */
        s.m->text = message_text(text);
        s.normal = words_normal(text);
        if (send_message(&s)) {
            pace_count_message(chat, &sender, c->address);
            metric_add(chat->messages, 1);
        }
        free(s.normal);
    }
}

const struct command commands_send[] = {
    {"send", NEEDS_MEMBER, do_send, .body = CHAT_BODY(MESSAGE),
     .takes = IN_ROOM(REQUIRED("text", TEXT, .min = 1, .max = CHAT_TEXT_CODEPOINTS_MAX, DEFERRED),
                      OPTIONAL("style", STRING, ONE_OF("", "action", "announcement")),
                      OPTIONAL("reply_to", INTEGER, .min = -1, LONG_INTEGER)),
     .about = "Writes a message. The room gets `message`.",
     .usage = "style must be action or announcement, reply_to an offset",
     .limit = "too many messages wait for a moderator; try again later"},
    {0},
};
