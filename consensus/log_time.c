/* The current time for a group, and the age of its records. With a cluster clock (cluster_clock.h)
 * no single wall clock decides them. Without one, as in tests, this node's clock does. */
#include <sys/param.h>

#include "base/logging.h"
#include "consensus/group_impl.h"

#define NOTE_NS     1000000000u
#define SAVE_NS_MIN 10000000000u
#define SAVE_NS_MAX 600000000000u

void log_time_open(struct group *g)
{
    struct error err = {0};
    if (g->options.clock != NULL && ages_load(&g->ages, g->env, g->dir, &err) != 0) {
        log_warn("raft_ages_ignored", "group=%u reason=\"%s\"", g->options.id, err.text);
    }
    ages_open(&g->ages, env_now_ns(g->env));
}

int64_t log_time_now(struct group *g)
{
    int64_t wall_ms = env_wall_ms(g->env);
    return g->options.clock == NULL
               ? wall_ms
               : cluster_clock_ms(g->options.clock, wall_ms, env_now_ns(g->env),
                                  partition_last_timestamp_ms(g->partition));
}

static bool passed(struct group *g, uint64_t age_ms, int64_t *ret_ms)
{
    *ret_ms = env_wall_ms(g->env);
    return g->options.clock == NULL ||
           cluster_clock_passed(g->options.clock, *ret_ms, env_now_ns(g->env), age_ms, ret_ms);
}

int64_t log_time_oldest(struct group *g)
{
    int64_t now_ms;
    return g->options.retain_ms > 0 && passed(g, g->options.retain_ms, &now_ms)
               ? now_ms - (int64_t)g->options.retain_ms
               : 0;
}

struct log_offset log_time_expired(struct group *g)
{
    int64_t high = partition_high_watermark(g->partition).v;
    int64_t older = g->options.retain_ms > 0
                        ? ages_older(&g->ages, g->options.retain_ms, env_now_ns(g->env))
                        : 0;
    return LOG_OFFSET(older < high ? older : high);
}

struct log_offset log_time_older(struct group *g, uint64_t age_ms)
{
    int64_t now_ms, older = ages_older(&g->ages, age_ms, env_now_ns(g->env));
    struct log_offset young;
    if (passed(g, age_ms, &now_ms) &&
        partition_offset_for_time(g->partition, now_ms - (int64_t)age_ms, &young, NULL) == 0) {
        older = MAX(older, young.v);
    }
    return LOG_OFFSET(MIN(older, partition_high_watermark(g->partition).v));
}

/* --- Marks --- */

/* The log's append times do not show how old its records are. */
static bool needs_marks(struct group *g)
{
    int64_t newest_ms = partition_last_timestamp_ms(g->partition), now_ms;
    if (newest_ms > log_time_now(g) + CLUSTER_CLOCK_SLACK_MS) {
        return true;
    }
    return g->options.retain_ms > 0 && (!passed(g, g->options.retain_ms, &now_ms) ||
                                        newest_ms > now_ms + CLUSTER_CLOCK_SLACK_MS);
}

/* If the file is not written, records only look younger after a restart. */
static void save(struct group *g, uint64_t now_ns)
{
    struct error err = {0};
    g->ages_saved_ns = now_ns;
    if (ages_save(&g->ages, g->env, g->dir, now_ns, &err) != 0) {
        log_debug("raft_ages_not_saved", "group=%u reason=\"%s\"", g->options.id, err.text);
    }
}

void log_time_tick(struct group *g)
{
    uint64_t now_ns = env_now_ns(g->env), every_ns = g->options.retain_ms * 1000000u / 16;
    if (g->options.clock == NULL || g->phase != GROUP_UP || now_ns - g->ages_noted_ns < NOTE_NS) {
        return;
    }
    g->ages_noted_ns = now_ns;
    if (!needs_marks(g)) {
        return;
    }
    ages_note(&g->ages, partition_high_watermark(g->partition).v,
              partition_start_offset(g->partition).v, now_ns);
    every_ns = every_ns < SAVE_NS_MIN ? SAVE_NS_MIN : every_ns;
    every_ns = every_ns > SAVE_NS_MAX ? SAVE_NS_MAX : every_ns;
    /* Otherwise one write to all partitions would make all save in the same tick. */
    if (g->ages_saved_ns == 0 && g->ages.n > 0 && transport_has_many_groups(g->transport)) {
        g->ages_saved_ns = now_ns - env_random_u64(g->env) % every_ns;
    }
    if (g->ages.n > 0 && now_ns - g->ages_saved_ns >= every_ns && !group_disk_stalls(g)) {
        save(g, now_ns);
    }
}

void log_time_close(struct group *g)
{
    if (g->ages.n > 0 && g->partition != NULL) {
        save(g, env_now_ns(g->env));
    }
    ages_close(&g->ages);
}

int group_offset_for_time(struct group *g, int64_t ms, struct log_offset *ret_offset,
                          struct error *err)
{
    struct log_offset at;
    int rv = partition_offset_for_time(g->partition, ms, &at, err);
    if (rv != 0) {
        return rv;
    }
    if (g->ages.n > 0) {
        int64_t now_ms = log_time_now(g), high = partition_high_watermark(g->partition).v;
        int64_t older =
            ages_older(&g->ages, now_ms > ms ? (uint64_t)(now_ms - ms) : 0, env_now_ns(g->env));
        older = older < high ? older : high;
        at.v = older > at.v ? older : at.v;
    }
    *ret_offset = at;
    return 0;
}
