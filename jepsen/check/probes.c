/* How long relays serve video after its cut or deletion (jepsen/workloads/prober.h).
 *
 *   cut-served-late          a connected relay serves it for more than a second
 *   cut-served-after-lease   any relay serves it after its lease must have ended
 *
 * Both count from the acknowledgement to the invocation of a probe, so a late answer is no anomaly.
 * A busy machine may not run a process for a second. The second is therefore also counted in
 * probes, which are 100 ms apart. A probe counts only if all nodes refused the video in it, and no
 * fault was near: the relay and its node have then run, and could reach each other. */
#include "jepsen/check/lifecycle_priv.h"
#include "jepsen/check/windows.h"

#define SECOND_NS    INT64_C(1000000000)
#define PROBES_LATE  10
#define RECONNECT_NS (3 * SECOND_NS) /* after a fault */
/* The relay's 10 s, after the time in which its node may not know that it is cut off. */
#define LEASE_NS (15 * SECOND_NS)

struct probes {
    struct report *r;
    struct windows faults;
    struct table acknowledged; /* broadcast, msn -> time */
    struct table served;       /* segment, relay -> number of probes that count */
    uint64_t n, n_calm;
    int64_t longest_ns, longest_calm_ns;
};

static bool is_calm(const struct probes *p, const struct op *probe)
{
    for (size_t i = 0; i < p->faults.n; i++) {
        const struct window *w = &p->faults.at[i];
        if (w->start_ns <= probe->time_ns && probe->other->time_ns - w->stop_ns < RECONNECT_NS) {
            return false;
        }
    }
    const struct edn *refuse = edn_get(probe->value, "nodes-refuse");
    return refuse != NULL && refuse->type == EDN_BOOL && refuse->i != 0;
}

static void report(const struct probes *p, const char *anomaly, const struct op *probe,
                   const struct edn *relay, int64_t after_ns)
{
    report_anomaly(p->r, anomaly, "{:relay \"%.*s\" :channel %lld :after-ms %lld :index %lld}",
                   (int)relay->len, relay->text, (long long)lifecycle_field(probe, "channel"),
                   (long long)(after_ns / 1000000), (long long)probe->index);
}

static void judge_probe(struct probes *p, const struct op *probe, int64_t broadcast, int64_t msn)
{
    const struct edn *served = edn_get(probe->value, "served");
    int64_t acknowledged_ns = table_get(&p->acknowledged, broadcast, msn, -1);
    if (served == NULL || acknowledged_ns < 0) {
        return;
    }
    int64_t after_ns = probe->other->time_ns - acknowledged_ns;
    bool calm = is_calm(p, probe);
    p->n++;
    p->n_calm += calm;
    for (const struct edn *relay = served->first; relay != NULL; relay = relay->next) {
        int64_t *n =
            table_put(&p->served, table_key(broadcast, 31, msn), lifecycle_name(relay, 0), 0);
        *n += calm;
        if (after_ns > LEASE_NS) {
            report(p, "cut-served-after-lease", probe, relay, after_ns);
        } else if (calm && *n > PROBES_LATE && after_ns > SECOND_NS) {
            report(p, "cut-served-late", probe, relay, after_ns);
        }
        if (after_ns > p->longest_ns) {
            p->longest_ns = after_ns;
        }
        if (calm && after_ns > p->longest_calm_ns) {
            p->longest_calm_ns = after_ns;
        }
    }
}

void probes_check(struct lifecycle *l)
{
    struct probes p = {.r = l->r};
    windows_find(&p.faults, l->ops);
    table_open(&p.acknowledged);
    table_open(&p.served);
    for (size_t i = 0; i < l->ops->n; i++) {
        const struct op *op = &l->ops->at[i];
        int64_t broadcast = lifecycle_name(edn_get(op->value, "broadcast"), 0);
        if (op_is(op, HISTORY_OK, "remove")) {
            (void)table_put(&p.acknowledged, broadcast, lifecycle_field(op, "msn"), op->time_ns);
        } else if (op_is(op, HISTORY_OK, "probe") && op->other != NULL) {
            judge_probe(&p, op, broadcast, lifecycle_field(op, "msn"));
        }
    }
    if (p.n > 0) {
        report_figure(p.r,
                      ":probes {:all %llu, :without-faults %llu, :served-ms %lld, "
                      ":served-without-faults-ms %lld}",
                      (unsigned long long)p.n, (unsigned long long)p.n_calm,
                      (long long)(p.longest_ns / 1000000),
                      (long long)(p.longest_calm_ns / 1000000));
    }
    table_close(&p.served);
    table_close(&p.acknowledged);
    windows_free(&p.faults);
}
