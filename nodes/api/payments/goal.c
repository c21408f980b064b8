/* What a channel collects for. */

#include "nodes/api/payments/goal.h"
#include "nodes/api/limits.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/request.h"
#include "nodes/runtime/json/build.h"

static json_t *goal_json(const struct ledger_goal *g)
{
    const char *currency = ledger_currency_name(g->currency);
    return JSON_OBJECT(JSON_TEXT("title", g->title), JSON_TEXT("currency", currency),
                       JSON_INT("digits", payments_digits(currency)), JSON_INT("minor", g->minor),
                       JSON_INT("paid_minor", g->paid_minor));
}

static void get_goal(struct api_request *req)
{
    struct ledger_goal g;
    bool is_closed = accounts_channel_state_of(req->views, req->name) == ACCOUNT_CLOSED;
    int rc = is_closed ? WEIR_ENOTFOUND : ledger_goal_of(req->views, req->name, &g);
    api_reply_query(req, rc == WEIR_ENOTFOUND ? 0 : rc, "goal",
                    JSON_OBJECT(JSON_TAKE("goal", rc == 0 ? goal_json(&g) : json_null())));
}

static void put_goal(struct api_request *req)
{
    char key[LEDGER_KEY_MAX + 1];
    struct postings none = {.currency = api_text_or(req, "currency", LEDGER_CURRENCY)};
    Weir__Goal m = WEIR__GOAL__INIT;
    m.title = message_text(api_text(req, "title"));
    m.amount_minor = api_number(req, "minor", 0);
    m.by = req->who.user;
    if (!api_is_within_limits(req, "title") || (m.title[0] != '\0') != (m.amount_minor > 0)) {
        api_refuse(req, "title", "goal", "Write a short title and an amount.");
    }
    payments_key(req->api, "goal", key);
    if (payments_submit(req, req->name, key, &m.base, &none, 0)) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TEXT("title", m.title), JSON_TEXT("currency", none.currency),
                              JSON_INT("minor", m.amount_minor)));
    }
}

bool channel_erase_goal(struct api_request *req)
{
    char key[LEDGER_KEY_MAX + 1];
    struct ledger_goal g;
    struct postings none = {.currency = LEDGER_CURRENCY};
    Weir__Goal m = WEIR__GOAL__INIT;
    m.by = req->who.user;
    if (ledger_goal_of(req->views, req->name, &g) != 0) {
        return !req->answered;
    }
    payments_key(req->api, "goal", key);
    return payments_submit(req, req->name, key, &m.base, &none, 0);
}

const struct endpoint api_goal[] = {
    API_ROW("GET", "/api/channels/NAME/goal", API_ANYONE, AT_HOME, UNCACHED, get_goal,
            TAKES(SHARED_FIELD), "ChannelGoal",
            "what the channel collects for, and what was paid since; or null"),
    API_ROW("PUT", "/api/channels/NAME/goal", API_OWNER, AT_HOME, NO_PURGE, put_goal,
            TAKES(OPTIONAL("title", STRING, .max = LEDGER_GOAL_MAX, DEFERRED),
                  OPTIONAL("minor", INTEGER), OPTIONAL("currency", STRING)),
            "{title, currency, minor: int}", "sets a new goal; an empty object removes it",
            .pass = true, .limit = LIMIT_CHANNEL_CHANGES),
    {0},
};
