/* What channels earned, and what was paid to their owners. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "nodes/api/field_error.h"
#include "nodes/api/list.h"
#include "nodes/api/payments/payments.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/channel_settings.h"

#define ENTRY_WORK 7 /* work of an entry, beyond other items */

static const char *const lines[LEDGER_LINES] = {
    [LEDGER_LINE_SUBS] = "subscriptions", [LEDGER_LINE_GIFTS] = "gifts",
    [LEDGER_LINE_REFUNDS] = "refunds",    [LEDGER_LINE_PAYOUTS] = "payouts",
    [LEDGER_LINE_TIPS] = "tips",          [LEDGER_LINE_REVERSALS] = "reversals"};

/* --- The statement --- */

struct statement {
    json_t *lines, *owed;
};

static int add_line(void *data, const struct ledger_earning *e)
{
    const struct statement *s = data;
    const char *currency = ledger_currency_name(e->currency);
    char month[16];
    (void)snprintf(month, sizeof(month), "%04u-%02u", e->month / 100, e->month % 100);
    json_t *owed = json_object_get(s->owed, currency);
    if (owed == NULL) {
        owed = JSON_OBJECT(JSON_INT("digits", payments_digits(currency)), JSON_INT("minor", 0));
        if (json_object_set_new(s->owed, currency, owed) != 0) {
            return WEIR_ENOMEM;
        }
    }
    json_int_t sum = json_integer_value(json_object_get(owed, "minor")) + e->minor;
    if (json_object_set_new(owed, "minor", json_integer(sum)) != 0) {
        return WEIR_ENOMEM;
    }
    return json_array_append_new(
        s->lines, JSON_OBJECT(JSON_TEXT("month", month), JSON_TEXT("currency", currency),
                              JSON_TEXT("line", e->line < LEDGER_LINES ? lines[e->line] : ""),
                              JSON_INT("tier", e->tier), JSON_INT("count", e->count),
                              JSON_INT("minor", e->minor)));
}

static void get_earnings(struct api_request *req)
{
    struct statement s = {json_array(), json_object()};
    int rc = ledger_earnings(req->views, req->name, add_line, &s);
    (void)api_check(req, rc, "earnings");
    api_reply_with(req, 200, JSON_OBJECT(JSON_TAKE("owed", s.owed), JSON_TAKE("lines", s.lines)),
                   "");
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
           (w->currency[0] == '\0' ||
            strcmp(ledger_currency_name(m->currency), w->currency) == 0) &&
           (w->tier == UINT32_MAX || w->tier == e->tier);
}

static int add_entry(void *data, const struct ledger_entry *e, const Weir__LedgerRecord *m)
{
    struct api_list *l = data;
    char cursor[API_CURSOR_MAX];
    int64_t minor = ledger_earned_minor(m), paid = 0;
    for (size_t i = 0; i < m->n_postings; i++) {
        paid += strncmp(m->postings[i]->account, "provider:", 9) == 0 ? m->postings[i]->amount_minor
                                                                      : 0;
    }
    bool is_hidden = ledger_is_anonymous(e);
    (void)snprintf(cursor, sizeof(cursor), "%lld/%lld", (long long)e->append_ms,
                   (long long)e->offset + 1);
    if (!is_wanted(l->state, e, m)) {
        return api_list_skip(l, cursor);
    }
    (void)api_list_spend(l, ENTRY_WORK);
    return api_list_add(
        l,
        JSON_OBJECT(JSON_INT("time_ms", e->append_ms), JSON_TEXT("kind", ledger_kind_name(e->kind)),
                    JSON_TEXT("key", e->key), JSON_TEXT("user", is_hidden ? "" : e->after.user),
                    JSON_INT("tier", e->tier),
                    JSON_TEXT("currency", ledger_currency_name(m->currency)),
                    JSON_INT("minor", minor), JSON_INT("paid_minor", paid),
                    JSON_INT("partition", e->partition), JSON_INT("offset", e->offset)),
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
    return ledger_entries_of(l->views, l->channel, from_ms, offset, w->until_ms, add_entry, l);
}

/* "2026-12" in UTC. False: it was answered. */
static bool parse_month(struct api_request *req, int64_t *ret_from_ms, int64_t *ret_until_ms)
{
    const char *text = api_query(req, "month");
    struct tm tm = {.tm_mday = 1};
    int year = 0, month = 0, n = 0;
    if (text == NULL) {
        *ret_from_ms = 0;
        *ret_until_ms = INT64_MAX;
        return true;
    }
    if (sscanf(text, "%4d-%2d%n", &year, &month, &n) != 2 || text[n] != '\0' || year < 1970 ||
        month < 1 || month > 12) {
        API_MALFORMED(req, "month", "expected a month such as 2030-01");
        return false;
    }
    tm.tm_year = year - 1900;
    tm.tm_mon = month - 1;
    *ret_from_ms = (int64_t)timegm(&tm) * 1000;
    tm = (struct tm){.tm_mday = 1, .tm_year = year - 1900, .tm_mon = month};
    *ret_until_ms = (int64_t)timegm(&tm) * 1000;
    return true;
}

static void get_entries(struct api_request *req)
{
    struct wanted w = {0};
    struct api_list *list = api_list_new_paged(req, "entries", entries_step);
    if (list == NULL || !parse_month(req, &list->from, &w.until_ms)) {
        return;
    }
    const char *line = api_query_text(req, "line"), *currency = api_query_text(req, "currency");
    const char *tier = api_query(req, "tier"); /* any other text counts as 0 */
    (void)snprintf(w.line, sizeof(w.line), "%s", line != NULL ? line : "");
    (void)snprintf(w.currency, sizeof(w.currency), "%s", currency != NULL ? currency : "");
    w.tier = tier != NULL ? (uint32_t)strtoul(tier, NULL, 10) : UINT32_MAX;
    list->state = &w;
    list->limit = list->limit == 0 ? API_PAGE_MAX : list->limit;
    memcpy(list->channel, req->name, sizeof(list->channel));
    api_list_send(list);
}

/* --- Own prices --- */

static void get_prices(struct api_request *req)
{
    struct prices site, lowest, highest;
    struct setting_value own;
    if (req->api->payments == NULL) {
        api_error(req, 404, "not_found", "nothing is sold on this site");
    }
    if (!api_find_channel(req, NULL) || !api_gate(req, GATE_PURCHASE, "")) {
        return;
    }
    policy_prices(req->node, &site);
    policy_price_limits(req->node, &lowest, &highest);
    channel_setting_get(req->node, channel_setting_find("prices"), req->name, &own);
    json_t *json = payments_json(req->api, req->name);
    json = json_with_fields(json, JSON_OBJECT(JSON_FLAG("own", own.text[0] != '\0'),
                                              JSON_TAKE("site", prices_json(&site)),
                                              JSON_TAKE("lowest", prices_json(&lowest)),
                                              JSON_TAKE("highest", prices_json(&highest))));
    api_reply(req, 200, json);
}

/* --- Payouts --- */

/* The channel's account, or that of the member `former`. */
static void payee_of(struct api_request *req, char ret_account[LEDGER_ACCOUNT_MAX + 1])
{
    char former[NAME_LEN_MAX + 1];
    api_name_parse(api_text(req, "former"), former);
    if (api_has(req, "former")) {
        ledger_former_account(req->name, former, ret_account);
    } else {
        ledger_channel_account(req->name, ret_account);
    }
}

/* Notes that the channel's owner got money; the reference is also the key. */
static void post_payout(struct api_request *req)
{
    char key[LEDGER_KEY_MAX + 1], payee[LEDGER_ACCOUNT_MAX + 1];
    struct postings postings = {.currency = api_text(req, "currency")};
    Weir__Payout m = WEIR__PAYOUT__INIT;
    m.reference = message_text(api_text(req, "reference"));
    m.by = req->who.user;
    /* Without an amount, the error says what is owed. */
    int64_t minor = api_has(req, "minor") ? api_number(req, "minor", 0) : 0, balance = 0;
    uint32_t partition = views_partition(req->views, VIEW_LEDGER, req->name);
    payee_of(req, payee);
    if (strlen(postings.currency) == strlen(LEDGER_CURRENCY)) {
        (void)api_check(
            req, ledger_balance_of(req->views, partition, postings.currency, payee, &balance),
            "channel");
    }
    const int64_t owed = -balance; /* more would be a mistake */
    if (!api_check_limits(req, "reference")) {
        return;
    }
    if (minor == 0 || minor > owed) {
        api_error(req, 409, "limit", "minor: %s is owed %lld %s", req->name, (long long)owed,
                  postings.currency);
    }
    (void)snprintf(key, sizeof(key), "payout:%s", m.reference);
    postings_add(&postings, payee, "", minor);
    postings_add(&postings, "paid_out", "", -minor);
    if (!payments_submit(req, req->name, key, &m.base, &postings, ACCEPT(DUPLICATE))) {
        return;
    }
    if (req->verdict == VERDICT_DUPLICATE) {
        api_field_error(req, "reference", 409, "exists", "this reference was booked before");
        return;
    }
    api_reply(req, 201,
              JSON_OBJECT(JSON_TEXT("channel", req->name), JSON_TEXT("currency", postings.currency),
                          JSON_INT("minor", minor), JSON_TEXT("reference", m.reference)));
}

/* --- Another owner --- */

/* Moves the first amount that is owed to the account for the former owner. Without one, the record
 * ends the handover. */
static bool submit_handover(struct api_request *req, struct account_channel *ch, json_t *all_owed)
{
    char key[LEDGER_KEY_MAX + 1], own[LEDGER_ACCOUNT_MAX + 1], former[LEDGER_ACCOUNT_MAX + 1];
    struct postings postings = {.currency = LEDGER_CURRENCY};
    Weir__Handover m = WEIR__HANDOVER__INIT;
    m.owner = ch->owner;
    ledger_channel_account(ch->name, own);
    ledger_former_account(ch->name, ch->owner, former);
    for (void *it = json_object_iter(all_owed); it != NULL && postings.n == 0;
         it = json_object_iter_next(all_owed, it)) {
        int64_t owed = json_integer_value(json_object_get(json_object_iter_value(it), "minor"));
        postings.currency = json_object_iter_key(it);
        postings_add(&postings, own, "", owed);
        postings_add(&postings, former, "", -owed);
    }
    payments_key(req->api, "handover", key);
    return payments_submit(req, req->name, key, &m.base, &postings,
                           ACCEPT(DUPLICATE) | ACCEPT(FENCED));
}

/* Money that arrives meanwhile makes the fold refuse the end, so this repeats until no line is
 * left. */
bool payments_hand_over(struct api_request *req)
{
    for (;;) {
        struct account_channel ch;
        struct statement s = {api_own_json(req, json_array()), api_own_json(req, json_object())};
        if (!api_find_channel(req, &ch) ||
            !api_check(req, ledger_earnings(req->views, req->name, add_line, &s), "earnings")) {
            return false;
        }
        if (json_array_size(s.lines) == 0) {
            return true;
        }
        if (!submit_handover(req, &ch, s.owed)) {
            return false;
        }
    }
}

#define WANTED_MAX(member) (sizeof((struct wanted){0}.member) - 1)

const struct endpoint api_earnings[] = {
    API_ROW("GET", "/api/channels/NAME/earnings", API_OWNER, AT_HOME, UNCACHED, get_earnings, NULL,
            "Earnings", "what the channel earned by month, and what it is owed"),
    API_ROW("GET", "/api/channels/NAME/earnings/entries", API_OWNER, AT_HOME, UNCACHED, get_entries,
            TAKES(OPTIONAL("month", STRING), OPTIONAL("line", STRING, .max = WANTED_MAX(line)),
                  OPTIONAL("tier", INTEGER),
                  OPTIONAL("currency", STRING, .max = WANTED_MAX(currency)), PAGE_FIELDS),
            "EarningsEntries",
            "the ledger entries behind the earnings; `minor` is the channel's share"),
    API_ROW("GET", "/api/channels/NAME/prices", API_USER, AT_HOME, UNCACHED, get_prices, NULL,
            "Offer", "what the channel charges, the site's prices, and the limits for own ones",
            .guard = GUARD_BUYERS, .takes_video_link = true),
    API_ROW("POST", "/api/admin/channels/NAME/payouts", API_OPERATOR, AT_HOME, NO_PURGE,
            post_payout,
            TAKES(REQUIRED("currency", STRING), REQUIRED("minor", INTEGER),
                  REQUIRED("reference", STRING, .min = 1, .max = LEDGER_KEY_MAX - 8, DEFERRED),
                  OPTIONAL("former", STRING)),
            "201 {channel, currency, minor: int, reference}",
            "notes that the owner was paid, or the earlier owner `former`"),
    {0},
};
