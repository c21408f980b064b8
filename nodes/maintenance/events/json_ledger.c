/* Events of `weir.ledger`, with the names of a channel's statement. Keys and plans have identifiers
 * of the payment provider, so an entry refers to another one by its offset. The text of a tip is in
 * `weir.chat` only, where it expires. */
#include <string.h>

#include "nodes/maintenance/events/json.h"
#include "nodes/runtime/json/out.h"
#include "views/ledger/ledger.h"

#define BODY(name) WEIR__LEDGER_RECORD__BODY_##name
#define PROVIDER   "provider:"

static const struct ledger_entry *entry_of(const struct event_input *in)
{
    return &((const struct ledger_outcome *)in->event->outcome)->entry;
}

static void put_currency(struct bytes *out, const Weir__LedgerRecord *r)
{
    json_put_member(out, "currency", r->currency[0] != '\0' ? r->currency : LEDGER_CURRENCY);
}

static void put_money(struct bytes *out, const struct event_input *in, const void *record)
{
    const Weir__LedgerRecord *r = record;
    char channel[LEDGER_ACCOUNT_MAX + 1];
    int64_t earned = 0;
    int64_t paid = 0;
    (void)in;
    ledger_channel_account(r->channel, channel);
    for (size_t i = 0; i < r->n_postings; i++) {
        const Weir__Posting *p = r->postings[i];
        if (strcmp(p->account, channel) == 0) {
            earned -= p->amount_minor;
        } else if (strncmp(p->account, PROVIDER, sizeof(PROVIDER) - 1) == 0) {
            paid += p->amount_minor;
        }
    }
    put_currency(out, r);
    json_put_number(out, "minor", earned);
    json_put_number(out, "paid_minor", paid);
}

static void put_user(struct bytes *out, const struct ledger_entry *entry)
{
    json_put_member(out, "user", ledger_is_anonymous(entry) ? "" : entry->after.user);
}

static void put_subscription(struct bytes *out, const struct event_input *in, const void *record)
{
    if (ledger_is_gift(record)) {
        event_put_flag(out, "gift", true);
        json_put_member(out, "by", ledger_shown_payer(record));
    }
    json_put_number(out, "expires_ms", entry_of(in)->after.expires_ms);
    put_money(out, in, record);
}

static void put_tip(struct bytes *out, const struct event_input *in, const void *record)
{
    json_put_member(out, "user", ledger_shown_payer(record));
    put_money(out, in, record);
}

static void put_refund(struct bytes *out, const struct event_input *in, const void *record)
{
    const Weir__LedgerRecord *r = record;
    struct ledger_entry target;
    if (ledger_entry_by_key(in->folded, r->channel, entry_of(in)->of, &target) == 0) {
        json_put_number(out, "target", target.offset);
    }
    put_user(out, entry_of(in));
    put_money(out, in, record);
}

static void put_goal(struct bytes *out, const struct event_input *in, const void *record)
{
    const Weir__LedgerRecord *r = record;
    (void)in;
    put_currency(out, r);
    json_put_number(out, "minor", r->goal->amount_minor);
}

static const struct event_type types[] = {
    {BODY(GRANT), "sub", "user tier months", .more = put_subscription},
    {BODY(PAYMENT), "payment", "user tier months", .more = put_subscription},
    {BODY(PLAN), "plan", .members = "user tier renews until_ms ended_ms"},
    {BODY(TIP), "tip", .more = put_tip},
    {BODY(REFUND), "refund", .more = put_refund},
    {BODY(PARTIAL_REFUND), "partial_refund", .more = put_refund},
    {BODY(REVERSAL), "reversal", .more = put_refund},
    {BODY(PAYOUT), "payout", .more = put_money},
    {BODY(HANDOVER), "handover", .more = put_money},
    {BODY(GOAL), "goal", "title", .more = put_goal},
    {BODY(SUBSCRIPTION_RESET), "reset", .members = "user"},
};

const struct event_source ledger_events = {
    .view = VIEW_LEDGER,
    .topic = EVENT_TOPIC_LEDGER,
    .message = &weir__ledger_record__descriptor,
    .key = "channel",
    .types = types,
    .n_types = sizeof(types) / sizeof(types[0]),
};
