#include "clients/cli/plan/limit.h"

#include <math.h>

#include "config/shard.h"
#include "views/accounts/relays.h"

#define US          1e-6
#define HEARTBEAT_S 0.05 /* the default of raft.heartbeat_ms */
#define SORT_CORES  0.05 /* the most that the directory spends on sorting its list */
#define GROWTH_MIN  1e-6
#define GROWTH_MAX  1e9
#define BISECTIONS  16

#define MEASURED true
#define DERIVED  false

const struct plan_limit_row plan_limit_table[LIMIT_COUNT] = {
    [LIMIT_LOG_THREADS] = {"log_threads", "CPU of 16 log nodes with 16 shards each", MEASURED},
    [LIMIT_LOG_SYNCS] = {"log_syncs", "syncs of the disks of 16 log nodes", MEASURED},
    [LIMIT_LOG_NETWORK] = {"log_network", "network of 16 log nodes", DERIVED},
    [LIMIT_LOG_DISKS] = {"log_disks", "disk space of 16 log nodes", DERIVED},
    [LIMIT_HOMES] = {"homes", "CPU of 3,072 homes: three for each of 1,024 partitions", MEASURED},
    [LIMIT_FRONT_NODES] = {"front_nodes", "4,096 front nodes, one on each front machine", MEASURED},
    [LIMIT_RELAYS] = {"relays", "CPU or network of 2,000 relays", DERIVED},
    [LIMIT_HOTTEST_CHANNEL] = {"hottest_channel",
                               "the loop of a home of the largest channel, with one home lost",
                               MEASURED},
    [LIMIT_ACCOUNTS_SEND] = {"accounts_send",
                             "50 ms for sending an account's change to all front nodes", DERIVED},
    [LIMIT_ACCOUNTS_FOLD] = {"accounts_fold", "the loop of each front node, for all accounts",
                             MEASURED},
    [LIMIT_DIRECTORY] = {"directory", "the loop of a home of the directory", DERIVED},
    [LIMIT_CONTROLLER] = {"controller", "the thread of the controller", MEASURED},
    [LIMIT_SEARCH] = {"search", "the directory's three threads for searches, with one lost",
                      DERIVED},
    [LIMIT_BACKUP] = {"backup", "the busiest process of a backup", DERIVED},
    [LIMIT_PICTURES] = {"pictures", "disk or network of a log node that has all pictures", DERIVED},
};

static double front_machines(const struct site_plan *p)
{
    for (size_t i = 0; i < p->n_groups; i++) {
        if (p->groups[i].kind == PLAN_FRONT) {
            return p->groups[i].count;
        }
    }
    return p->groups[0].count;
}

/* Each front machine runs one process. The busiest has also taken over the shares of a lost one. */
static double use_of_backup(const struct plan_site *site, const double *cost,
                            const struct site_plan *p)
{
    const struct plan_demand *d = &p->demand;
    double bits = 8 * cost[COST_RECORD_BYTES] * d->records;
    if (!site->backs_up_media) {
        return bits / (site->gbit * 1e9);
    }
    double shares = p->layout.partitions;
    double part = fmin(1, 2 * ceil(shares / front_machines(p)) / shares);
    double files = (site->streams + d->encoded_qualities) / PLAN_SEGMENT_S;
    return fmax((bits + part * d->stored_bits) / (site->gbit * 1e9),
                part * files / fmax(cost[COST_BACKUP_FILES], 1));
}

/* `private` has one partition. Two of its replicas send the uploads when the third is lost. */
static double use_of_pictures(const struct plan_site *site, const struct plan_demand *d)
{
    return fmax(d->picture_bytes * PLAN_UNCOMPACTED / (site->disk_tb * 1e12),
                d->upload_bits / (PLAN_REPLICAS - 1) / (site->gbit * 1e9));
}

static void measure_use(const struct plan_site *site, const struct plan_costs *costs,
                        double use[LIMIT_COUNT])
{
    struct site_plan p;
    site_plan_make(site, costs, &p);
    const struct plan_demand *d = &p.demand;
    const double *cost = costs->of;
    double bits = site->gbit * 1e9;
    double fronts = fmax(p.layout.fronts, front_machines(&p));
    double directory = site->streams * cost[COST_DIRECTORY_ENTRY] +
                       p.layout.partitions * cost[COST_DIRECTORY_PARTITION] +
                       fronts * cost[COST_DIRECTORY_FRONT] / (PLAN_HOMES - 1);
    double searches = site->viewers * site->pages_percent / 100 * cost[COST_SEARCHES] / 3600;
    use[LIMIT_LOG_THREADS] =
        fmax(d->log_cores / site->cores, d->shard_cores / SHARDS_MAX) / CONFIG_NODES_MAX;
    use[LIMIT_LOG_SYNCS] = d->syncs / site->syncs / CONFIG_NODES_MAX;
    use[LIMIT_LOG_NETWORK] = d->log_bits / bits / CONFIG_NODES_MAX;
    use[LIMIT_LOG_DISKS] = p.disks.log / (site->disk_tb * 1e12) / CONFIG_NODES_MAX;
    use[LIMIT_HOMES] = (d->front_cores - d->front_io_cores) / PLAN_HOMES_MAX;
    use[LIMIT_FRONT_NODES] = front_machines(&p) / PLAN_FRONTS_MAX;
    use[LIMIT_RELAYS] =
        fmax(d->relay_cores / site->cores, d->relay_bits / bits) / ACCOUNT_RELAYS_MAX;
    use[LIMIT_HOTTEST_CHANNEL] = d->hottest_home_cores;
    use[LIMIT_ACCOUNTS_SEND] = d->account_round_s / HEARTBEAT_S;
    use[LIMIT_ACCOUNTS_FOLD] = d->account_fold_cores;
    use[LIMIT_DIRECTORY] = directory * US + fmin(SORT_CORES, site->streams * US);
    use[LIMIT_SEARCH] = searches * cost[COST_SEARCH] * US / (PLAN_HOMES - 1);
    use[LIMIT_BACKUP] = use_of_backup(site, cost, &p);
    use[LIMIT_PICTURES] = use_of_pictures(site, d);
    use[LIMIT_CONTROLLER] = fronts * cost[COST_CONTROLLER_FRONT] * US;
}

/* The limit that the site uses most, when it has grown by `factor`. */
static enum plan_limit most_used(struct plan_site site, const struct plan_costs *costs,
                                 double factor, double *ret_use)
{
    double use[LIMIT_COUNT];
    site.streams = ceil(site.streams * factor);
    site.viewers *= factor;
    site.users *= factor;
    site.chat_per_minute *= factor;
    measure_use(&site, costs, use);
    enum plan_limit most = LIMIT_LOG_THREADS;
    for (unsigned i = 0; i < LIMIT_COUNT; i++) {
        if (use[i] > use[most]) {
            most = (enum plan_limit)i;
        }
    }
    *ret_use = use[most];
    return most;
}

void plan_limits_of(const struct plan_site *site, const struct plan_costs *costs,
                    struct plan_limits *ret_limits)
{
    struct plan_site any_size = *site;
    any_size.nodes = any_size.relays = any_size.partitions = 0;
    measure_use(&any_size, costs, ret_limits->use);

    double use = 0;
    (void)most_used(any_size, costs, 1, &use);
    double fits = use <= 1 ? 1 : GROWTH_MIN;
    double too_large = use <= 1 ? GROWTH_MAX : 1;
    for (unsigned i = 0; i < BISECTIONS; i++) {
        double middle = sqrt(fits * too_large);
        (void)most_used(any_size, costs, middle, &use);
        if (use <= 1) {
            fits = middle;
        } else {
            too_large = middle;
        }
    }
    ret_limits->growth = fits;
    ret_limits->first = most_used(any_size, costs, too_large, &use);
}
