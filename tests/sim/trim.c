/* --trim: the second topic is `chat`, which is only trimmed on request. Clients stand in for the
 * views: they allow limits that lag behind the log, as those of snapshots do. */
#include <inttypes.h>

#include "clients/log/trim.h"
#include "sim.h"
#include "workload.h"

static int64_t allowed[SIM_GROUPS_MAX]; /* the highest limit that a client has sent */

static bool is_trimmed(unsigned group)
{
    uint32_t partition = 0;
    return group < sim.n_written && config_is_trimmed(topic_of(group, &partition)->name);
}

/* Limits rise seldom, so that the retention alone would often delete more. */
void trim_tick(struct weir_client *client)
{
    uint32_t partition = 0;
    unsigned group = (unsigned)sim_below(sim.n_written);
    if (!is_trimmed(group)) {
        return;
    }
    int64_t end = check_end_offset(group);
    if (!sim.healing && end > allowed[group] && sim_one_in(40)) {
        allowed[group] += (int64_t)sim_below((uint64_t)(end - allowed[group]));
    }
    const char *topic = topic_of(group, &partition)->name;
    client_trim(client, topic, partition, allowed[group]);
}

void trim_check_start(unsigned group, int64_t start)
{
    if (is_trimmed(group) && start > allowed[group]) {
        sim_violate(SIM_LOST, "%s starts at offset %" PRId64 ", but only %" PRId64 " was allowed",
                    group_text(group), start, allowed[group]);
    }
}

const char *trim_missing(void)
{
    for (unsigned group = 0; group < sim.n_written; group++) {
        if (is_trimmed(group) && check_start_offset(group) < allowed[group]) {
            return "a log is not trimmed up to its limit";
        }
    }
    return NULL;
}
