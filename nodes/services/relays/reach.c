/* Checks that the public address of a relay leads to that relay. Each node checks the relays that
 * have a link to it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"
#include "nodes/services/relays/priv.h"

#define TIMEOUT_MS       5000
#define RUNNING_MAX      32
#define ANSWER_MAX       (64u << 10)
#define FAILURES_MAX     2 /* in a row */
#define AFTER_SUCCESS_US 10000000
#define AFTER_FAILURE_US 1000000
#define WHILE_FAILING_US 4000000

struct reach_check {
    struct list link;
    struct node_relays *relays;
    struct relay_handle handle;
    struct transfer *transfer;
};

static void note_success(struct node_relays *r, struct relay *relay)
{
    if (relay->reach == REACH_FAILS) {
        log_info("relay_reachable", "name=%s", relay->entry.name);
    }
    relay->reach = REACH_WORKS;
    relay->n_failed_checks = 0;
    relay->check_at_us = relays_now_us(r) + AFTER_SUCCESS_US;
}

static void note_failure(struct node_relays *r, struct relay *relay, const char *reason)
{
    if (++relay->n_failed_checks == FAILURES_MAX) {
        relay->reach = REACH_FAILS;
        log_warn("relay_unreachable", "name=%s public=%s reason=" LOG_Q, relay->entry.name,
                 relay->entry.public_url, reason);
    }
    relay->check_at_us =
        relays_now_us(r) + (relay->reach == REACH_FAILS ? WHILE_FAILING_US : AFTER_FAILURE_US);
}

static bool is_answer_of(const struct transfer *t, const char *name)
{
    return t->status == 200 && t->answer.len == strlen(name) &&
           memcmp(t->answer.data, name, t->answer.len) == 0;
}

static void on_answer(struct transfer *t)
{
    struct reach_check *check = t->data;
    struct node_relays *r = check->relays;
    struct relay *relay = tokens_find_valid(r, &check->handle);
    list_remove(&check->link);
    free(check);
    if (relay == NULL) {
        return;
    }
    relay->is_being_checked = false;
    if (t->error != 0) {
        note_failure(r, relay, t->reason);
    } else if (!is_answer_of(t, relay->entry.name)) {
        note_failure(r, relay, "the answer at this address is not the relay's");
    } else {
        note_success(r, relay);
    }
}

/* After a failure here, the next tick tries again. */
static void start_check(struct node_relays *r, struct relay *relay)
{
    if (r->lane == NULL) {
        r->lane = transfer_lane_new(r->node->transfers, RUNNING_MAX, RELAY_LIST_MAX);
    }
    struct reach_check *check = r->lane != NULL ? calloc(1, sizeof(*check)) : NULL;
    struct transfer *t = check != NULL ? transfer_new(r->lane, 0) : NULL;
    if (t == NULL) {
        free(check);
        return;
    }
    check->relays = r;
    check->transfer = t;
    memcpy(check->handle.name, relay->entry.name, sizeof(check->handle.name));
    memcpy(check->handle.hash, relay->hash, sizeof(check->handle.hash));
    (void)snprintf(t->url, sizeof(t->url), "%s" RELAY_NAME_PATH, relay->entry.public_url);
    t->data = check;
    t->direct = true;
    t->is_probe = true;
    t->timeout_ms = TIMEOUT_MS;
    t->answer.max = ANSWER_MAX;
    if (transfer_start(t, on_answer) != 0) {
        free(check);
        return;
    }
    relay->is_being_checked = true;
    list_push_back(&r->checks, &check->link);
}

void reach_check_due(struct node_relays *r)
{
    int64_t now_us = relays_now_us(r);
    for (size_t i = 0; i < r->n && r->node->config->relay_check_address; i++) {
        struct relay *relay = &r->all[i];
        if (relay->n_conns == 0) {
            relay->reach = REACH_UNKNOWN;
            relay->n_failed_checks = 0;
            relay->check_at_us = now_us;
        } else if (!relay->is_being_checked && relay->check_at_us <= now_us) {
            start_check(r, relay);
        }
    }
}

void reach_stop(struct node_relays *r)
{
    while (!list_empty(&r->checks)) {
        struct reach_check *check = list_entry(list_pop(&r->checks), struct reach_check, link);
        transfer_cancel(check->transfer);
        free(check);
    }
}
