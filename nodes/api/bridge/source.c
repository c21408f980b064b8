#include "nodes/api/bridge/source.h"

#include <stdio.h>
#include <string.h>

#include "nodes/api/payments/payments.h"
#include "nodes/common/gate/gate.h"
#include "proto/lifecycle.pb-c.h"
#include "views/chat/room.h"
#include "views/ledger/ledger.h"
#include "views/outbox.h"
#include "views/record.h"

#define NOTICE_KIND_SUB     "sub"
#define NOTICE_KIND_SUB_END "sub_end" /* the badge changes or ends, without text in the room */

/* The room's rules may have changed since the payment, and follows were not checked at all. */
static bool passes(const struct node *node, const char *room, const char *user, enum gate_kind kind,
                   const char *text)
{
    const struct gate_request request = {node->env, node->views, room, user};
    struct gate_answer answer;
    return gate_check(&request, kind, text, &answer) == 0 && answer.verdict == VERDICT_OK;
}

static bool may_announce(const struct node *node, const char *room, const char *user)
{
    return user[0] == '\0' || passes(node, room, user, GATE_NOTICE, user);
}

static const char *who_gave(const struct ledger_sub *s)
{
    return s->by[0] == '\0' ? "Somebody" : s->by;
}

static void notice_text(const struct ledger_entry *e, char *out, size_t size)
{
    const struct ledger_sub *s = &e->after;
    if (e->kind == LEDGER_REFUND || e->kind == LEDGER_PLAN) {
        out[0] = '\0';
    } else if (e->months == 0) {
        (void)snprintf(out, size, "%s subscribes at tier %u now", s->user, e->tier);
    } else if (s->gift && strcmp(s->by, s->user) != 0) {
        (void)snprintf(out, size, "%s gifted a tier %u subscription to %s", who_gave(s), e->tier,
                       s->user);
    } else if (s->months_total > e->months) {
        (void)snprintf(out, size, "%s subscribed at tier %u, %u months in all", s->user, e->tier,
                       s->months_total);
    } else {
        (void)snprintf(out, size, "%s subscribed at tier %u", s->user, e->tier);
    }
}

/* "vera tipped 5.00 EUR: thank you" */
static int tip_text(const struct node *node, const struct ledger_entry *e, char *out, size_t size)
{
    Weir__LedgerRecord *m = NULL;
    int rc = ledger_entry_record(node->views, e->partition, e->offset, &m);
    if (rc != 0) {
        return rc;
    }
    const char *currency = m->currency[0] == '\0' ? LEDGER_CURRENCY : m->currency;
    int digits = payments_digits(currency);
    int64_t minor = m->n_postings > 0 ? m->postings[0]->amount_minor : 0;
    double amount = (double)minor;
    for (int i = 0; i < digits; i++) {
        amount /= 10;
    }
    bool has_text = m->tip->text[0] != '\0' &&
                    passes(node, e->after.channel, e->after.user, GATE_MESSAGE, m->tip->text);
    int n = snprintf(out, size, "%s tipped %.*f %c%c%c%s%s", who_gave(&e->after), digits, amount,
                     currency[0] - 'a' + 'A', currency[1] - 'a' + 'A', currency[2] - 'a' + 'A',
                     has_text ? ": " : "", has_text ? m->tip->text : "");
    weir__ledger_record__free_unpacked(m, NULL);
    return n < 0 || (size_t)n >= size ? WEIR_ETOOBIG : 0;
}

static int notice_pack(const struct node *node, struct ledger_entry *e, struct bytes *out)
{
    char line[CHAT_NOTICE_TEXT_MAX], key[RECORD_KEY_MAX];
    Weir__ChatNotice m = WEIR__CHAT_NOTICE__INIT;
    char topic[] = "ledger", sub[] = NOTICE_KIND_SUB, sub_end[] = NOTICE_KIND_SUB_END;
    char tip[] = CHAT_NOTICE_TIP;
    int rc = 0;
    if (e->kind == LEDGER_TIP) {
        rc = tip_text(node, e, line, sizeof(line));
    } else {
        notice_text(e, line, sizeof(line));
    }
    m.source_topic = topic;
    m.source_partition = e->partition;
    m.source_offset = e->offset;
    m.kind = e->kind == LEDGER_TIP ? tip : line[0] == '\0' ? sub_end : sub;
    m.user = ledger_is_anonymous(e) ? e->after.channel : e->after.user;
    m.tier = e->after.tier;
    m.months = e->after.months_total;
    m.expires_ms = e->after.expires_ms;
    m.text = line;
    if (m.kind == sub && e->months > 0 && e->after.gift &&
        strcmp(e->after.by, e->after.user) != 0) {
        m.gift = e->months;
        m.by = e->after.by;
    }
    m.hidden = line[0] != '\0' && !(may_announce(node, e->after.channel, e->after.user) &&
                                    may_announce(node, e->after.channel, m.by));
    if (rc == 0) {
        record_pack(VIEW_CHAT, e->after.channel, &m.base, out, key);
    }
    return rc;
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
        e.kind == LEDGER_REVERSAL) {
        return 0;
    }
    memcpy(event->room, e.after.channel, sizeof(event->room));
    rc = chat_notice_seen(node->views, event->room, "ledger", partition, e.offset, &seen);
    return rc == 0 && !seen ? notice_pack(node, &e, &event->record) : rc;
}

static int next_copy(const struct node *node, enum view_topic topic, uint32_t partition,
                     struct bridge_event *event)
{
    Weir__ChatRecord *r = NULL;
    bool seen = false;
    int rc = outbox_from(node->views, topic, partition, event->number, &r);
    if (rc != 0) {
        return rc;
    }
    event->number = r->copy->number;
    (void)snprintf(event->room, sizeof(event->room), "%s", r->room);
    rc = views_rules(node->views, VIEW_CHAT, chat_partition(node->views, r->room)) >= VIEW_RULES_6
             ? chat_copy_seen(node->views, r, &seen)
             : WEIR_EUNAVAILABLE;
    if (rc == 0 && !seen) {
        const char *actor = r->copy->user[0] != '\0' ? r->copy->user : r->copy->channel;
        r->copy->hidden = !may_announce(node, r->room, actor) ||
                          accounts_channel_state_of(node->views, r->room) == ACCOUNT_CLOSED;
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
           body == WEIR__LIFECYCLE_RECORD__BODY_BROADCAST_END;
}
