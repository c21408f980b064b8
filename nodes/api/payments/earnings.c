/* What channels earned, and what was paid to their owners. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "nodes/api/endpoint.h"
#include "nodes/api/list.h"
#include "nodes/api/payments/payments.h"

#define ENTRY_WORK 7 /* work of an entry, beyond other items */

static const char *const lines[LEDGER_LINES] = {
    [LEDGER_LINE_SUBS] = "subscriptions", [LEDGER_LINE_GIFTS] = "gifts",
    [LEDGER_LINE_REFUNDS] = "refunds",    [LEDGER_LINE_PAYOUTS] = "payouts",
    [LEDGER_LINE_TIPS] = "tips",          [LEDGER_LINE_REVERSALS] = "reversals"};

static const char *shown(const char *currency)
{
    return currency[0] == '\0' ? LEDGER_CURRENCY : currency;
}

/* --- The statement --- */

struct statement {
    json_t *lines, *owed;
};

static int add_line(void *data, const struct ledger_earning *e)
{
    const struct statement *s = data;
    const char *currency = shown(e->currency);
    char month[16];
    (void)snprintf(month, sizeof(month), "%04u-%02u", e->month / 100, e->month % 100);
    json_t *owed = json_object_get(s->owed, currency);
    if (owed == NULL) {
        owed = json_pack("{s:i, s:I}", "digits", payments_digits(currency), "minor", (json_int_t)0);
        (void)json_object_set_new(s->owed, currency, owed);
    }
    json_int_t sum = json_integer_value(json_object_get(owed, "minor")) + e->minor;
    (void)json_object_set_new(owed, "minor", json_integer(sum));
    return json_array_append_new(
        s->lines,
        json_pack("{s:s, s:s, s:s, s:i, s:I, s:I}", "month", month, "currency", currency, "line",
                  e->line < LEDGER_LINES ? lines[e->line] : "", "tier", (int)e->tier, "count",
                  (json_int_t)e->count, "minor", (json_int_t)e->minor));
}

static void get_earnings(const struct api_call *call)
{
    struct statement s = {json_array(), json_object()};
    int rc = ledger_earnings(call->api->node->views, call->name, add_line, &s);
    json_t *answer = json_pack("{s:o, s:o}", "owed", s.owed, "lines", s.lines);
    if (rc != 0) {
        json_decref(answer);
        api_failed(call->ex, rc, "earnings");
        return;
    }
    api_reply_with(call->ex, 200, answer, "");
}

/* --- The entries behind it --- */

/* What the list is about; a line of the statement, or all. */
struct wanted {
    int64_t until_ms;
    char line[16], currency[4]; /* "": all */
    uint32_t tier;              /* UINT32_MAX: all */
};

static bool is_wanted(const struct wanted *w, const struct ledger_entry *e,
                      const Weir__LedgerRecord *m)
{
    return (w->line[0] == '\0' || strcmp(lines[ledger_line_of(m)], w->line) == 0) &&
           (w->currency[0] == '\0' || strcmp(shown(m->currency), w->currency) == 0) &&
           (w->tier == UINT32_MAX || w->tier == e->tier);
}

static int add_entry(void *data, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    struct api_list *l = data;
    char cursor[API_CURSOR_MAX];
    int64_t minor = 0, paid = 0;
    char account[LEDGER_ACCOUNT_MAX + 1];
    (void)snprintf(account, sizeof(account), "channel:%s", l->channel);
    for (size_t i = 0; i < m->n_postings; i++) {
        bool is_own = strcmp(m->postings[i]->account, account) == 0;
        minor -= is_own ? m->postings[i]->amount_minor : 0;
        paid += strncmp(m->postings[i]->account, "provider:", 9) == 0 ? m->postings[i]->amount_minor
                                                                      : 0;
    }
    bool is_hidden = ledger_is_anonymous(e);
    (void)snprintf(cursor, sizeof(cursor), "%lld/%lld", (long long)e->append_ms,
                   (long long)e->offset + 1);
    if (!is_wanted(l->state, e, m)) {
        memcpy(l->cursor, cursor, sizeof(l->cursor));
        return api_list_spend(l, 1) ? 1 : 0;
    }
    (void)api_list_spend(l, ENTRY_WORK);
    return api_list_add(l,
                        json_pack("{s:I, s:s, s:s, s:s, s:i, s:s, s:I, s:I, s:i, s:I}", "time_ms",
                                  (json_int_t)e->append_ms, "kind", ledger_kind_name(e->kind),
                                  "key", e->key, "user", is_hidden ? "" : e->after.user, "tier",
                                  (int)e->tier, "currency", shown(m->currency), "minor",
                                  (json_int_t)minor, "paid_minor", (json_int_t)paid, "partition",
                                  (int)e->partition, "offset", (json_int_t)e->offset),
                        cursor);
}

static int entries_step(struct api_list *l)
{
    long long from_ms = 0, offset = 0;
    const struct wanted *w = l->state;
    if (sscanf(l->cursor, "%lld/%lld", &from_ms, &offset) < 1 || from_ms < l->from) {
        from_ms = l->from;
        offset = 0;
    }
    return ledger_entries_of(api_list_views(l), l->channel, from_ms, offset, w->until_ms, add_entry,
                             l);
}

/* "2026-12" in UTC. False: it was answered. */
static bool take_month(struct http_exchange *ex, int64_t *ret_from_ms, int64_t *ret_until_ms)
{
    const char *text = http_query(ex, "month");
    struct tm tm = {.tm_mday = 1};
    int year = 0, month = 0, n = 0;
    if (text == NULL) {
        *ret_from_ms = 0;
        *ret_until_ms = INT64_MAX;
        return true;
    }
    if (sscanf(text, "%4d-%2d%n", &year, &month, &n) != 2 || text[n] != '\0' || year < 1970 ||
        month < 1 || month > 12) {
        api_error(ex, 400, "malformed", "month: expected a month such as 2030-01");
        return false;
    }
    tm.tm_year = year - 1900;
    tm.tm_mon = month - 1;
    *ret_from_ms = (int64_t)timegm(&tm) * 1000;
    tm = (struct tm){.tm_mday = 1, .tm_year = year - 1900, .tm_mon = month};
    *ret_until_ms = (int64_t)timegm(&tm) * 1000;
    return true;
}

static void get_entries(const struct api_call *call)
{
    struct api_list list = {
        .what = "entries", .bracket = '[', .step = entries_step, .free_state = free};
    const char *line = http_query(call->ex, "line"), *currency = http_query(call->ex, "currency");
    const char *tier = http_query(call->ex, "tier");
    struct wanted w = {0};
    if (!api_list_page(&list, call->ex) || !take_month(call->ex, &list.from, &w.until_ms)) {
        return;
    }
    (void)snprintf(w.line, sizeof(w.line), "%s", line != NULL ? line : "");
    (void)snprintf(w.currency, sizeof(w.currency), "%s", currency != NULL ? currency : "");
    w.tier = tier != NULL ? (uint32_t)strtoul(tier, NULL, 10) : UINT32_MAX;
    struct wanted *state = malloc(sizeof(*state));
    if (state == NULL) {
        api_failed(call->ex, WEIR_ENOMEM, "entries");
        return;
    }
    *state = w;
    list.state = state;
    list.limit = list.limit == 0 ? API_PAGE_MAX : list.limit;
    memcpy(list.channel, call->name, sizeof(list.channel));
    api_list_start(call->api, &list, call->ex);
}

/* --- Payouts --- */

static void paid_out(struct api_request *req, enum verdict verdict)
{
    if (verdict == VERDICT_DUPLICATE) {
        api_error(req->ex, 409, "exists", "this reference was booked before");
    } else if (verdict != VERDICT_OK) {
        api_rejected(req->ex, verdict, "payout");
    } else {
        api_reply(req->ex, 201, api_take_answer(req));
    }
}

/* More than the channel is owed would be a mistake. */
static int owed_in(struct views *views, const char *channel, const char *currency, int64_t *ret)
{
    struct statement s = {json_array(), json_object()};
    int rc = ledger_earnings(views, channel, add_line, &s);
    *ret = json_integer_value(json_object_get(json_object_get(s.owed, currency), "minor"));
    json_decref(s.lines);
    json_decref(s.owed);
    return rc;
}

static void post_payout(const struct api_call *call)
{
    struct http_exchange *ex = call->ex;
    const char *currency = NULL, *reference = NULL;
    uint32_t minor = 0;
    int64_t owed = 0;
    struct api_request *req = NULL;
    json_t *body = api_body(ex);
    if (body == NULL) {
        return;
    }
    if (api_string(ex, body, "currency", NULL, &currency) &&
        api_string(ex, body, "reference", NULL, &reference) &&
        api_uint(ex, body, "minor", 0, &minor)) {
        int rc = owed_in(call->api->node->views, call->name, currency, &owed);
        if (rc != 0) {
            api_failed(ex, rc, "channel");
        } else if (reference[0] == '\0' || strlen(reference) > LEDGER_KEY_MAX - 8) {
            api_error(ex, 400, "malformed", "reference: 1 to %d bytes were expected",
                      LEDGER_KEY_MAX - 8);
        } else if (minor == 0 || minor > owed) {
            api_error(ex, 409, "limit", "minor: %s is owed %lld %s", call->name, (long long)owed,
                      currency);
        } else if ((req = api_request_new(call->api, ex)) != NULL) {
            memcpy(req->channel, call->name, sizeof(req->channel));
            req->answer = json_pack("{s:s, s:s, s:I, s:s}", "channel", call->name, "currency",
                                    currency, "minor", (json_int_t)minor, "reference", reference);
            payments_payout(req, currency, minor, reference, call->who.user, paid_out);
        }
    }
    json_decref(body);
}

const struct api_endpoint api_earnings[] = {
    {"GET", "/api/channels/NAME/earnings", API_OWNER, get_earnings, "",
     "what the channel earned by month, and what it is owed"},
    {"GET", "/api/channels/NAME/earnings/entries", API_OWNER, get_entries,
     "month?, line?, tier?, currency?, limit?, after?",
     "the entries behind it; `minor` is the channel's part"},
    {"POST", "/api/admin/channels/NAME/payouts", API_OPERATOR, post_payout,
     "currency, minor, reference", "notes that the owner was paid"},
    {0},
};
