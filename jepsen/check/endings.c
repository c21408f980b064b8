/* A broadcast never ends while its encoder sends. This judges the channels whose :publish has
 * :steady true. Their one publisher reconnects after every failure, until its :unpublish has
 * :how :ended.
 *
 *   broadcast-ended   before that, a playlist of the broadcast has :ended true, or a :publish or
 *                     :playlist names a new broadcast
 *
 * An end is allowed after the encoder could not send for SILENT_MAX_NS: no node accepted it, or
 * nodes were stopped with its connection open. Missing video is no such reason. */
#include "jepsen/check/lifecycle_priv.h"
#include "jepsen/check/windows.h"

/* Two thirds of the workloads' media.grace_ms. A publisher may notice a failure late. */
#define SILENT_MAX_NS (40 * INT64_C(1000000000))

struct channel {
    int64_t number;
    struct report *report;
    const struct windows *faults;
    struct table known; /* broadcast, 0 -> 1 */
    int64_t broadcast, began_ns;
    bool may_end; /* also before the first broadcast, and after a reported end */
    bool is_connected;
    int64_t disconnected_ns;
};

static bool is_long(int64_t from_ns, int64_t to_ns)
{
    return to_ns > from_ns && (uint64_t)to_ns - (uint64_t)from_ns >= SILENT_MAX_NS;
}

static bool stops_nodes(const struct window *fault)
{
    static const char *const names[] = {"pause-one", "pause-minority", "pause-all", "homes-pause"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (window_is(fault, names[i])) {
            return true;
        }
    }
    return false;
}

static bool had_long_pause(const struct channel *c, int64_t now_ns)
{
    for (size_t i = 0; i < c->faults->n; i++) {
        const struct window *fault = &c->faults->at[i];
        int64_t from_ns = fault->start_ns > c->began_ns ? fault->start_ns : c->began_ns;
        int64_t to_ns = fault->stop_ns < now_ns ? fault->stop_ns : now_ns;
        if (stops_nodes(fault) && is_long(from_ns, to_ns)) {
            return true;
        }
    }
    return false;
}

static bool has_flag(const struct op *op, const char *name)
{
    const struct edn *flag = edn_get(op->value, name);
    return flag != NULL && flag->type == EDN_BOOL && flag->i != 0;
}

static void judge_end(struct channel *c, const struct op *op)
{
    if (!c->may_end && !had_long_pause(c, op->time_ns)) {
        report_anomaly(c->report, "broadcast-ended", "{:channel %lld :index %lld}",
                       (long long)c->number, (long long)op->index);
    }
    c->may_end = true;
}

static void judge_broadcast(struct channel *c, const struct op *op)
{
    const struct edn *id = edn_get(op->value, "broadcast");
    if (id == NULL || id->type != EDN_STRING || id->len == 0) {
        return;
    }
    /* An edge that lags may still show an earlier one. */
    int64_t broadcast = lifecycle_name(id, 0);
    if (table_find(&c->known, broadcast, 0) == NULL) {
        judge_end(c, op);
        (void)table_put(&c->known, broadcast, 0, 1);
        c->broadcast = broadcast;
        c->began_ns = op->time_ns;
        c->disconnected_ns = op->time_ns;
        c->may_end = false;
    }
    if (broadcast == c->broadcast && has_flag(op, "ended")) {
        judge_end(c, op);
    }
}

static void judge_channel(struct channel *c, const struct ops *ops)
{
    for (size_t i = 0; i < ops->n; i++) {
        const struct op *op = &ops->at[i];
        if (lifecycle_field(op, "channel") != c->number) {
            continue;
        }
        if (!c->is_connected && is_long(c->disconnected_ns, op->time_ns)) {
            c->may_end = true;
        }
        if (op_is(op, HISTORY_INVOKE, "unpublish")) {
            if (edn_is(edn_get(op->value, "how"), "ended")) {
                return;
            }
            c->is_connected = false;
            c->disconnected_ns = op->time_ns;
        } else if (op_is(op, HISTORY_OK, "publish")) {
            c->is_connected = true;
            judge_broadcast(c, op);
        } else if (op_is(op, HISTORY_OK, "playlist")) {
            judge_broadcast(c, op);
        }
    }
}

void endings_check(struct lifecycle *l)
{
    struct windows faults;
    struct table judged; /* channel, 0 -> 1 */
    windows_find(&faults, l->ops);
    table_open(&judged);
    for (size_t i = 0; i < l->ops->n; i++) {
        const struct op *op = &l->ops->at[i];
        int64_t number = lifecycle_field(op, "channel");
        if (!has_flag(op, "steady") || table_find(&judged, number, 0) != NULL) {
            continue;
        }
        (void)table_put(&judged, number, 0, 1);
        struct channel c = {.number = number, .report = l->r, .faults = &faults, .may_end = true};
        table_open(&c.known);
        judge_channel(&c, l->ops);
        table_close(&c.known);
    }
    if (judged.n > 0) {
        report_figure(l->r, ":steady-channels %zu", judged.n);
    }
    table_close(&judged);
    windows_free(&faults);
}
