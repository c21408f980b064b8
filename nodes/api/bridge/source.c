#include "nodes/api/bridge/source.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "nodes/api/payments/payments.h"
#include "nodes/homes/homes.h"
#include "nodes/site/gate/gate.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/subscriptions.h"
#include "views/chat/room.h"
#include "views/ledger/ledger.h"
#include "views/outbox.h"
#include "views/record.h"
#include "views/text.h"

#define NOTICE_KIND_SUB     "sub"
#define NOTICE_KIND_SUB_END "sub_end" /* the badge changes or ends, without text in the room */

/* The room's rules may have changed since the payment, and follows were not checked at all. */
static bool passes(const struct node *node, const char *room, const char *user, enum gate_kind kind,
                   const char *text)
{
    const struct gate_request request = {node->env, node->views, room, user, NULL};
    struct gate_answer answer;
    return gate_check(&request, kind, text, &answer) == 0 && answer.verdict == VERDICT_OK;
}

static bool may_announce(const struct node *node, const char *room, const char *user)
{
    return user[0] == '\0' || passes(node, room, user, GATE_NOTICE, user);
}

static const char *who_paid(const Weir__LedgerRecord *m)
{
    const char *payer = ledger_shown_payer(m);
    return payer[0] == '\0' ? "Somebody" : payer;
}

/* A notice with the memory of its fields. */
struct notice {
    Weir__ChatNotice m;
    Weir__ChatTip tip;
    char text[CHAT_NOTICE_TEXT_MAX];
    int64_t tier_until_ms[LEDGER_TIER_MAX];
};

/* Returns the notice's `cause`. */
static const char *sub_text(const struct ledger_entry *e, const Weir__LedgerRecord *m, char *out,
                            size_t size)
{
    const struct ledger_sub *s = &e->after;
    if (e->months == 0) {
        (void)snprintf(out, size, "%s subscribes at tier %u now", s->user, e->tier);
        return "tier_change";
    }
    if (ledger_is_gift(m)) {
        (void)snprintf(out, size, "%s gifted a tier %u subscription to %s", who_paid(m), e->tier,
                       s->user);
        return "gift";
    }
    if (s->months_total > e->months) {
        (void)snprintf(out, size, "%s subscribed at tier %u, %u months in all", s->user, e->tier,
                       s->months_total);
        return "renewal";
    }
    (void)snprintf(out, size, "%s subscribed at tier %u", s->user, e->tier);
    return "first";
}

/* "vera tipped 5.00 EUR: thank you" */
static int tip_text(const char *payer, const Weir__ChatTip *tip, char *out, size_t size)
{
    const char *currency = tip->currency;
    double amount = (double)tip->minor;
    for (uint32_t i = 0; i < tip->digits; i++) {
        amount /= 10;
    }
    bool fits =
        str_format(out, size, "%s tipped %.*f %c%c%c%s%s", payer, (int)tip->digits, amount,
                   currency[0] - 'a' + 'A', currency[1] - 'a' + 'A', currency[2] - 'a' + 'A',
                   tip->message[0] != '\0' ? ": " : "", tip->message);
    return fits ? 0 : WEIR_ETOOBIG;
}

static int describe_tip(const struct node *node, const Weir__LedgerRecord *booked, struct notice *n)
{
    const char *words = booked->tip->text;
    n->tip.minor = ledger_record_minor(booked);
    n->tip.currency = message_text(ledger_currency_name(booked->currency));
    n->tip.digits = (uint32_t)payments_digits(n->tip.currency);
    n->tip.anonymous = booked->tip->anonymous;
    if (words[0] != '\0' && passes(node, booked->channel, booked->tip->user, GATE_MESSAGE, words)) {
        n->tip.message = message_text(words);
    }
    n->m.kind = message_text(CHAT_NOTICE_TIP);
    n->m.tip = &n->tip;
    return tip_text(who_paid(booked), &n->tip, n->text, sizeof(n->text));
}

static void describe_purchase(const struct ledger_entry *e, const Weir__LedgerRecord *booked,
                              bool has_level_8, struct notice *n)
{
    n->m.cause = message_text(sub_text(e, booked, n->text, sizeof(n->text)));
    n->m.kind = message_text(NOTICE_KIND_SUB);
    if (ledger_is_gift(booked)) {
        n->m.gift = e->months;
        n->m.by = message_text(ledger_shown_payer(booked));
    }
    if (has_level_8) {
        n->m.tier = e->tier; /* the badge follows tier_until_ms */
    }
    if (has_level_8 && e->kind == LEDGER_PAYMENT) {
        n->m.count = booked->payment->count;
        n->m.index = booked->payment->index;
    }
}

/* The tiers are the present ones. If they are newer than the entry, another notice follows. */
static int add_tiers(struct views *views, const struct ledger_entry *e, struct notice *n)
{
    struct ledger_sub sub;
    int rc = ledger_sub_of(views, e->after.channel, e->after.user, &sub);
    n->m.tier_until_ms = n->tier_until_ms;
    n->m.n_tier_until_ms = LEDGER_TIER_MAX;
    return rc == 0 ? ledger_sub_tiers(views, &sub, e->append_ms, n->tier_until_ms) : rc;
}

static bool is_hidden(const struct node *node, const char *room, const char *user,
                      const Weir__ChatNotice *m)
{
    if (m->text[0] == '\0') {
        return accounts_channel_state_of(node->views, room) == ACCOUNT_CLOSED;
    }
    return !may_announce(node, room, user) || !may_announce(node, room, m->by);
}

static int notice_pack(const struct node *node, const struct ledger_entry *e,
                       struct bridge_event *event)
{
    char key[RECORD_KEY_MAX];
    const char *room = e->after.channel;
    bool has_level_8 = views_support(node->views, VIEW_CHAT, room, VIEW_RULES_8);
    struct notice n = {.m = WEIR__CHAT_NOTICE__INIT, .tip = WEIR__CHAT_TIP__INIT};
    Weir__LedgerRecord *booked = NULL;
    int rc = ledger_entry_record(node->views, e->partition, e->offset, &booked);
    if (rc != 0) {
        return rc;
    }
    n.m.source_topic = message_text("ledger");
    n.m.source_partition = e->partition;
    n.m.source_offset = e->offset;
    n.m.kind = message_text(NOTICE_KIND_SUB_END);
    n.m.user = message_text(ledger_is_anonymous(e) ? room : e->after.user);
    n.m.tier = e->after.tier;
    n.m.months = e->after.months_total;
    n.m.expires_ms = e->after.expires_ms;
    n.m.text = n.text;
    if (e->kind == LEDGER_TIP) {
        rc = describe_tip(node, booked, &n);
    } else if (e->kind == LEDGER_GRANT || e->kind == LEDGER_PAYMENT) {
        describe_purchase(e, booked, has_level_8, &n);
    }
    if (!views_support(node->views, VIEW_CHAT, room, VIEW_RULES_16)) {
        n.m.tip = NULL; /* an older node would not erase its message */
        n.m.cause = message_text("");
    }
    if (rc == 0 && has_level_8 && e->after.tier > 0) {
        rc = add_tiers(node->views, e, &n);
    }
    n.m.hidden = is_hidden(node, room, e->after.user, &n.m);
    if (!n.m.hidden && n.text[0] != '\0') {
        text_copy(event->actors[0], sizeof(event->actors[0]), e->after.user);
        text_copy(event->actors[1], sizeof(event->actors[1]), n.m.by);
    }
    if (rc == 0) {
        record_pack(VIEW_CHAT, room, &n.m.base, &event->record, key);
    }
    weir__ledger_record__free_unpacked(booked, NULL);
    return rc;
}

static bool is_for_home(const struct node *node, const struct bridge_event *event)
{
    return homes_partition(node->homes, event->room) == event->home;
}

static int next_entry(const struct node *node, uint32_t partition, struct bridge_event *event)
{
    struct ledger_entry e;
    bool seen = false;
    int rc = ledger_entry_from(node->views, partition, event->number, &e);
    if (rc != 0) {
        return rc;
    }
    event->number = e.offset;
    if (e.kind == LEDGER_PAYOUT || e.kind == LEDGER_GOAL || e.kind == LEDGER_PARTIAL_REFUND ||
        e.kind == LEDGER_REVERSAL || e.kind == LEDGER_HANDOVER) {
        return 0;
    }
    memcpy(event->room, e.after.channel, sizeof(event->room));
    if (!is_for_home(node, event)) {
        return 0;
    }
    rc = chat_notice_seen(node->views, event->room, "ledger", partition, e.offset, &seen);
    return rc == 0 && !seen ? notice_pack(node, &e, event) : rc;
}

const char *bridge_source_actor(const Weir__ChatRecord *r)
{
    return r->copy->user[0] != '\0' ? r->copy->user : r->copy->channel;
}

int bridge_source_prepare(const struct node *node, Weir__ChatRecord *r, bool *ret_is_missing)
{
    bool seen = false;
    int rc =
        views_rules(node->views, VIEW_CHAT, chat_partition(node->views, r->room)) >= VIEW_RULES_6
            ? chat_copy_seen(node->views, r, &seen)
            : WEIR_EUNAVAILABLE;
    if (rc == 0 && !seen) {
        r->copy->hidden = !may_announce(node, r->room, bridge_source_actor(r)) ||
                          accounts_channel_state_of(node->views, r->room) == ACCOUNT_CLOSED;
    }
    *ret_is_missing = rc == 0 && !seen;
    return rc;
}

static int next_copy(const struct node *node, enum view_topic topic, uint32_t partition,
                     struct bridge_event *event)
{
    Weir__ChatRecord *r = NULL;
    bool is_missing = false;
    int rc = outbox_from(node->views, topic, partition, event->number, &r);
    if (rc != 0) {
        return rc;
    }
    event->number = r->copy->number;
    (void)snprintf(event->room, sizeof(event->room), "%s", r->room);
    r->copy->posted_ms = 0;
    r->copy->rerun = false;
    if (is_for_home(node, event) && strcmp(r->copy->kind, OUTBOX_KIND_CLIP) != 0) {
        rc = bridge_source_prepare(node, r, &is_missing);
    }
    if (is_missing && !r->copy->hidden) {
        text_copy(event->actors[0], sizeof(event->actors[0]), bridge_source_actor(r));
    }
    if (is_missing) {
        message_pack(&event->record, &r->base);
    }
    weir__chat_record__free_unpacked(r, NULL);
    return rc;
}

int bridge_source_next(const struct node *node, enum view_topic topic, uint32_t partition,
                       struct bridge_event *event)
{
    int rc = topic == VIEW_LEDGER ? next_entry(node, partition, event)
                                  : next_copy(node, topic, partition, event);
    return rc != 0 ? rc : bytes_error(&event->record);
}

int bridge_source_hide(struct bridge_event *event)
{
    Weir__ChatRecord *r = weir__chat_record__unpack(NULL, event->record.len, event->record.data);
    if (r == NULL) {
        return WEIR_ENOMEM;
    }
    if (r->body_case == CHAT_BODY(NOTICE)) {
        r->notice->hidden = true;
    } else {
        r->copy->hidden = true;
    }
    bytes_reset(&event->record);
    message_pack(&event->record, &r->base);
    weir__chat_record__free_unpacked(r, NULL);
    return bytes_error(&event->record);
}

/* --- The index of subscriptions --- */

static int pack_for_index(const char *name, const ProtobufCMessage *message,
                          struct bridge_event *event)
{
    char key[RECORD_KEY_MAX];
    text_copy(event->room, sizeof(event->room), name);
    record_pack(VIEW_ACCOUNTS, name, message, &event->record, key);
    return bytes_error(&event->record);
}

/* The mark numbers the finer of the two partitions. One of the ledger stays true when the homes get
 * more partitions, because it contains theirs of the same number. */
static int end_index(const struct node *node, uint32_t partition, struct bridge_event *event)
{
    Weir__PartitionIndexed m = WEIR__PARTITION_INDEXED__INIT;
    m.partition = MAX(event->home, partition);
    int rc = accounts_partitions_indexed(node->views, m.partition, m.partition + 1);
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? WEIR_ENOTFOUND : rc;
    }
    event->number--; /* it takes the place of no entry */
    return pack_for_index(INDEXED_PARTITIONS_KEY, &m.base, event);
}

int bridge_source_next_for_index(const struct node *node, uint32_t partition,
                                 struct bridge_event *event)
{
    Weir__SubscriptionIndexed m = WEIR__SUBSCRIPTION_INDEXED__INIT;
    struct ledger_entry e;
    int rc = ledger_entry_from(node->views, partition, event->number, &e);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? end_index(node, partition, event) : rc;
    }
    event->number = e.offset;
    if ((e.kind != LEDGER_GRANT && e.kind != LEDGER_PAYMENT && e.kind != LEDGER_PLAN) ||
        homes_partition(node->homes, e.after.channel) != event->home) {
        return 0;
    }
    m.user = e.after.user;
    m.channel = e.after.channel;
    rc = accounts_subscription_indexed(node->views, m.user, m.channel);
    return rc == WEIR_ENOTFOUND ? pack_for_index(m.user, &m.base, event) : rc;
}

bool bridge_source_changed(const struct view_event *event)
{
    if (event->verdict != VERDICT_OK) {
        return false;
    }
    if (event->topic == VIEW_CHAT) {
        return ((const Weir__ChatRecord *)event->record)->body_case == CHAT_BODY(RAID);
    }
    if (event->topic != VIEW_LIFECYCLE) {
        return true;
    }
    Weir__LifecycleRecord__BodyCase body =
        ((const Weir__LifecycleRecord *)event->record)->body_case;
    return body == WEIR__LIFECYCLE_RECORD__BODY_SESSION_CLAIM ||
           body == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_END ||
           body == WEIR__LIFECYCLE_RECORD__BODY_FOLLOWER_CHANGE;
}
