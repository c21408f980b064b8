#include "nodes/commands/restore/hold.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/url.h"
#include "clients/blocking/wait.h"
#include "clients/cli/admin.h"
#include "clients/cli/json.h"
#include "net/json/text.h"
#include "views/accounts/restored.h"

#define ASK_MS        2000 /* then the next node */
#define PAUSE_MS      200
#define PAYMENTS_PATH RESTORE_PATH "/payments"
#define PAYMENTS_MS   60000 /* an event may need several requests to the provider */
#define EVENTS_DAYS   30    /* for which Stripe lists events */
#define FAILURES_MAX  5     /* in a row: then the provider or the cluster may be down */
#define REPORT_EVENTS 100

static bool is_at(const json_t *state, enum restore_stage stage)
{
    return strcmp(admin_text(state, "stage"), restore_stage_name(stage)) == 0;
}

int restore_state_ask(const struct cli_cluster *cluster, json_t **ret_state)
{
    struct cli_cluster quick = *cluster;
    bool has_route = false, lacks_route = cluster->n_http == 0;
    quick.timeout_ms = MIN(cluster->timeout_ms, ASK_MS);
    for (unsigned i = 0; i < cluster->n_http; i++) {
        int status = web_get(&quick, &cluster->internal[i], RESTORE_PATH, ret_state);
        if (status == 200) {
            return 0;
        }
        json_decref(*ret_state);
        if (status == 401) {
            *ret_state = NULL;
            return WEIR_EAUTH;
        }
        lacks_route = lacks_route || status == 404;
        has_route = has_route || status == 503;
    }
    *ret_state = NULL;
    return lacks_route && !has_route ? 0 : WEIR_EUNAVAILABLE;
}

const char *restore_state_warning(const json_t *state)
{
    if (is_at(state, RESTORE_HELD)) {
        return "ON HOLD: this cluster was restored from a backup, and writes to no outside "
               "service, bucket or backup. When the original is gone, run: weir restore --finish";
    }
    if (is_at(state, RESTORE_CONFIRMED)) {
        return "UNFINISHED: this cluster was restored from a backup, and the payments since then "
               "are not booked. Run: weir restore --finish";
    }
    return NULL;
}

static enum cli_exit await_state(const struct cli_cluster *cluster, json_t **ret_state)
{
    uint64_t end_ns = blocking_now_ns() + cluster->timeout_ms * UINT64_C(1000000);
    int rc = restore_state_ask(cluster, ret_state);
    while (rc == WEIR_EUNAVAILABLE && blocking_now_ns() < end_ns) {
        blocking_sleep(PAUSE_MS);
        rc = restore_state_ask(cluster, ret_state);
    }
    if (rc == WEIR_EAUTH) {
        return cli_fail(CLI_FAILED, "a node refuses the cluster secret" CLI_SECRET_HELP);
    }
    if (rc != 0) {
        return cli_fail(CLI_UNAVAILABLE, "no node is ready; start the nodes, and see weir cluster "
                                         "status");
    }
    return CLI_OK;
}

enum cli_exit restore_refuse_if_held(const struct cli_cluster *cluster, const char *what)
{
    json_t *state = NULL;
    enum cli_exit rv = await_state(cluster, &state);
    if (rv == CLI_OK && is_at(state, RESTORE_HELD)) {
        rv = cli_fail(CLI_FAILED,
                      "this cluster was restored from a backup and is on hold, so it does not %s. "
                      "When the original is gone, run: weir restore --finish",
                      what);
    }
    json_decref(state);
    return rv;
}

/* --- weir restore --finish --- */

static enum cli_exit post(const struct cli_cluster *cluster, const char *path, json_t *body)
{
    const struct web_ask ask = {
        .method = "POST", .path = path, .body = body, .repeatable = true, .node = -1};
    json_t *answer = NULL;
    if (body == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    enum cli_exit rv = web_ask(cluster, &ask, &answer);
    json_decref(answer);
    json_decref(body);
    return rv;
}

static enum cli_exit enter_stage(const struct cli_cluster *cluster, enum restore_stage stage)
{
    return post(cluster, RESTORE_PATH, json_pack("{s:s}", "stage", restore_stage_name(stage)));
}

/* Events are kept as text, which takes a fraction of the memory. */
static enum cli_exit keep_events(json_t *texts, const json_t *events)
{
    for (size_t i = 0; i < json_array_size(events); i++) {
        char *text = json_to_text(json_array_get(events, i), JSON_COMPACT);
        int rc = text != NULL ? json_array_append_new(texts, json_string(text)) : -1;
        free(text);
        if (rc != 0) {
            return cli_fail(CLI_FAILED, "out of memory");
        }
    }
    return CLI_OK;
}

/* Newest first. */
static enum cli_exit list_events(const struct cli_cluster *cluster, json_t *texts)
{
    char path[512] = PAYMENTS_PATH;
    const struct web_ask ask = {.method = "GET", .path = path, .repeatable = true, .node = -1};
    enum cli_exit rv = CLI_OK;
    for (bool more = true; more && rv == CLI_OK;) {
        json_t *page = NULL;
        rv = web_ask(cluster, &ask, &page);
        const json_t *events = json_object_get(page, "events");
        size_t n = json_array_size(events);
        rv = rv == CLI_OK ? keep_events(texts, events) : rv;
        struct strbuf next = strbuf_over(path, sizeof(path));
        strbuf_put(&next, PAYMENTS_PATH "?after=");
        url_encode(&next, admin_text(json_array_get(events, n - 1), "id"), "");
        more = n > 0 && admin_flag(page, "more") && strbuf_fits(&next);
        json_decref(page);
        if (more && json_array_size(texts) % REPORT_EVENTS == 0) {
            (void)fprintf(stderr, "payments: %zu events listed\n", json_array_size(texts));
        }
    }
    return rv;
}

static bool lists_events(const struct cli_cluster *cluster)
{
    const struct web_ask ask = {
        .method = "GET", .path = PAYMENTS_PATH, .repeatable = true, .node = -1};
    json_t *page = NULL;
    enum cli_exit rv = web_ask(cluster, &ask, &page);
    json_decref(page);
    return rv == CLI_OK;
}

/* Oldest first. Those that are booked leave the list. */
static void book_events(const struct cli_cluster *cluster, json_t *texts)
{
    unsigned failures = 0;
    for (size_t i = json_array_size(texts); i > 0 && failures < FAILURES_MAX; i--) {
        json_t *event = json_loads(json_string_value(json_array_get(texts, i - 1)), 0, NULL);
        if (post(cluster, PAYMENTS_PATH, json_incref(event)) == CLI_OK) {
            (void)json_array_remove(texts, i - 1);
            failures = 0;
        } else {
            (void)fprintf(stderr, "payments: %s (%s) is not booked\n", admin_text(event, "id"),
                          admin_text(event, "type"));
            failures++;
        }
        if (failures == FAILURES_MAX && lists_events(cluster)) {
            failures = 0; /* only these events are bad */
        }
        json_decref(event);
        if (i % REPORT_EVENTS == 0) {
            (void)fprintf(stderr, "payments: %zu events left\n", i);
        }
    }
}

static enum cli_exit fetch_payments(const struct cli_cluster *cluster, const json_t *state,
                                    size_t *ret_events)
{
    struct cli_cluster patient = *cluster;
    json_t *texts = json_array();
    patient.timeout_ms = MAX(cluster->timeout_ms, PAYMENTS_MS);
    if (admin_number(state, "backup_age_ms") > EVENTS_DAYS * 86400000LL) {
        (void)fprintf(stderr,
                      "weir: Stripe lists only the events of the last %d days, and the backup is "
                      "older. Compare the ledger with Stripe's dashboard.\n",
                      EVENTS_DAYS);
    }
    enum cli_exit rv = list_events(&patient, texts);
    *ret_events = json_array_size(texts);
    /* Events of one second are listed in any order, so a failure gets a second try. */
    for (unsigned tries = 0; tries < 2 && rv == CLI_OK; tries++) {
        book_events(&patient, texts);
    }
    if (rv != CLI_OK || json_array_size(texts) > 0) {
        rv = cli_fail(rv != CLI_OK ? rv : CLI_FAILED,
                      "the hold has ended, but the payments since the backup are not all booked. "
                      "Run weir restore --finish again, or add --skip-payments to go on without");
    }
    json_decref(texts);
    return rv;
}

/* It may be repeated: an event is booked once. */
enum cli_exit restore_finish(const struct cli_cluster *cluster, bool skips_payments)
{
    json_t *state = NULL;
    size_t n_events = 0;
    enum cli_exit rv = await_state(cluster, &state);
    if (rv == CLI_OK && (state == NULL || is_at(state, RESTORE_NONE))) {
        rv =
            cli_fail(CLI_FAILED, "this cluster was not restored from a backup, so there is nothing "
                                 "to finish; does --config name the restored one?");
    }
    bool fetches = !skips_payments && admin_flag(state, "fetches_payments");
    rv = rv == CLI_OK ? enter_stage(cluster, RESTORE_CONFIRMED) : rv;
    if (rv == CLI_OK && fetches) {
        rv = fetch_payments(cluster, state, &n_events);
    }
    json_decref(state);
    rv = rv == CLI_OK ? enter_stage(cluster, RESTORE_FINISHED) : rv;
    if (rv != CLI_OK) {
        return rv;
    }
    if (cluster->json) {
        return cli_print_json(json_pack("{s:s, s:I}", "stage", restore_stage_name(RESTORE_FINISHED),
                                        "payment_events", (json_int_t)n_events));
    }
    if (fetches) {
        printf("%zu events of the payment provider were compared with the ledger.\n", n_events);
    }
    printf("The restore is finished, and the hold has ended. Start backups to a new target.\n");
    return CLI_OK;
}
