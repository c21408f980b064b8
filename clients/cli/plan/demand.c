/* Sums the unit costs over all channels. Viewers, chatters and encoders reach a random node,
 * unless they are steered to a relay. docs/operating/sizing.md states the assumptions. */
#include "clients/cli/plan/demand.h"

#include <math.h>

#include "clients/cli/plan/encoding.h"

#define US               1e-6
#define FIXED_PARTITIONS 9    /* of the topics that are not keyed by channel */
#define SAMPLE_PER_S     20   /* the default of chat.sample_per_s */
#define VIEWERS_EACH     2000 /* the default of relay.viewers_each */
#define WATCH_EVERY_S    300  /* a logged-in viewer reports its watch time */
#define WATCH_COMBINED_S 1    /* a home combines a partition's reports of this time */
#define COMBINED_MAX     64
#define WEBHOOK_RECORDS  4    /* a delivery, the collector's position, the result, the erasure */
#define RANK_STEP        1.03 /* channels whose ranks differ less count as equal */

/* The loads of ./dev bench costs. */
#define SLOW_PER_S          32.0
#define FAST_PER_S          2000.0
#define FOLLOW_RECORDS      5 /* its rate, change, delivery, confirmation and notice */
#define MEASURED_PARTITIONS 8

struct model {
    const struct plan_site *site;
    const double *cost;
    const struct plan_layout *layout;
    double homes; /* of a channel */
    double away;  /* the share of the front nodes that are no home of it */
    /* Roughly, per second. */
    double partition_records; /* in an average partition */
    double shard_records;     /* that one shard stores */
    double home_commands;     /* that an average home folds */
    double watches;           /* reports of watch time a second in an average partition */
};

struct channel {
    double viewers, logged_in, messages;
    double pages;
    struct plan_encoding ladder;
};

/* Of one channel, per second. CPU time is in microseconds. */
struct work {
    double log, homes, other_fronts, worker, relays;
    double homes_io; /* the part of `homes` that is not on their loops */
    double records, syncs;
    double node_requests;
    double home_fetches, relay_fetches; /* qualities that leave its homes, and that leave relays */
};

double plan_ledger_partitions(double partitions)
{
    return fmod(partitions, 2) == 0 ? partitions / 2 : partitions;
}

double plan_replicas(const struct plan_layout *layout)
{
    double partitions = 2 * layout->partitions + plan_ledger_partitions(layout->partitions);
    return (partitions + FIXED_PARTITIONS) * fmin(layout->log_nodes, PLAN_REPLICAS);
}

/* How many of `places` get at least one of `people`, who choose at random. */
static double occupied(double places, double people)
{
    if (people <= 0) {
        return 0;
    }
    return fmin(people, places * (1 - pow(1 - 1 / places, people)));
}

/* Events share their wake-ups, writes and syncs, so each costs less at a higher rate. The cost
 * follows a power of the rate between the two measured rates, and is constant outside. */
static double at_rate(double rate, double cost_slow, double cost_fast)
{
    double position = log(fmax(rate, SLOW_PER_S) / SLOW_PER_S) / log(FAST_PER_S / SLOW_PER_S);
    position = fmin(position, 1);
    return pow(cost_slow, 1 - position) * pow(cost_fast, position);
}

static void add_records(const struct model *m, double records, struct work *w)
{
    const double *cost = m->cost;
    double in_partition = fmax(records, m->partition_records) * MEASURED_PARTITIONS;
    double in_shard = fmax(records, m->shard_records);
    w->records += records;
    w->syncs += records * at_rate(in_partition, cost[COST_LOG_SYNCS], cost[COST_LOG_SYNCS_BUSY]);
    w->log += records * at_rate(in_shard, cost[COST_LOG_RECORD], cost[COST_LOG_RECORD_BUSY]);
}

static double batches_of_video(const double *cost, double records)
{
    return records / fmax(1, cost[COST_SEGMENT_RECORDS]);
}

/* Only the first record of a segment needs syncs and wake-ups of its own. */
static void add_video_records(const struct model *m, double records, struct work *w)
{
    double batches = batches_of_video(m->cost, records);
    add_records(m, batches, w);
    w->records += records - batches;
    w->log += (records - batches) * m->cost[COST_LOG_RECORD_FURTHER];
}

static double stored_mbit(const struct model *m, const struct channel *c)
{
    return m->site->mbit * (1 + c->ladder.bytes);
}

static void add_stream(const struct model *m, const struct channel *c, struct work *w)
{
    const double *cost = m->cost;
    double lower = c->ladder.offered * c->ladder.encoded;
    double of_qualities = (1 + lower * cost[COST_LOWER_QUALITY]) * cost[COST_STREAM];
    double of_bytes = stored_mbit(m, c) * cost[COST_STREAM_MBIT];
    add_video_records(m, (1 + lower) * cost[COST_RENDITION_RECORDS], w);
    w->homes += of_qualities + of_bytes;
    w->homes_io += (of_qualities + of_bytes) * cost[COST_STREAM_IO_SHARE];
    if (m->site->backs_up_media) { /* a home sends it each segment once */
        w->homes += (1 + lower) / PLAN_SEGMENT_S * cost[COST_PAGE_REQUEST];
        w->homes += stored_mbit(m, c) * (cost[COST_VIEWER_MBIT] + cost[COST_HTTPS_MBIT]);
    }
    w->other_fronts += m->away * cost[COST_STREAM_FORWARDED];
    w->worker += cost[COST_WORKER] + m->site->mbit * cost[COST_WORKER_MBIT];
}

/* At a low rate, a claim of watch time counts as a message: both are mostly wake-ups. */
static void add_commands(const struct model *m, const struct channel *c, struct work *w)
{
    const double *cost = m->cost;
    double watches = c->logged_in / WATCH_EVERY_S;
    double rate = fmax(c->messages + watches, m->home_commands);
    double forwarded = m->layout->relays > 0 ? 1 : m->away;
    double cost_alone = cost[COST_MESSAGE] + forwarded * cost[COST_COMMAND];
    double at_home = fmax(watches, m->watches) / m->homes;
    double combined = fmin(1 + at_home * WATCH_COMBINED_S, COMBINED_MAX);
    add_records(m, c->messages + watches / combined, w);
    w->homes += c->messages * at_rate(rate, cost_alone, cost[COST_MESSAGE_BUSY]);
    w->homes += watches * at_rate(rate, cost_alone, cost[COST_CLAIM_BUSY]);
}

/* `watched` counts each quality once for every home that serves it. */
static void add_home_output(const struct model *m, const struct channel *c, double watched,
                            double feeds, struct work *w)
{
    const double *cost = m->cost;
    double fetch = cost[COST_FETCH_SEND] + m->site->mbit * cost[COST_VIEWER_MBIT];
    w->homes += watched * cost[COST_WATCHED] + w->home_fetches * fetch;
    w->homes += feeds * c->messages * cost[COST_FEED_SEND];
}

static double cost_of_receiving(const struct model *m, const struct channel *c, double fetches,
                                double feeds)
{
    const double *cost = m->cost;
    double fetch = cost[COST_FETCH_RECEIVE] + m->site->mbit * cost[COST_VIEWER_MBIT];
    double shown = fmin(c->messages, SAMPLE_PER_S);
    return fetches * fetch + feeds * (cost[COST_FEED_OPEN] + shown * cost[COST_FEED_RECEIVE]);
}

static double cost_per_mbit(const struct model *m)
{
    return m->cost[COST_VIEWER_MBIT] + (m->site->is_plain ? 0 : m->cost[COST_HTTPS_MBIT]);
}

static double cost_of_viewers(const struct model *m, const struct channel *c)
{
    double video = m->cost[COST_VIEWER] + m->site->mbit * cost_per_mbit(m);
    return c->viewers * (video + fmin(c->messages, SAMPLE_PER_S) * m->cost[COST_DELIVERY]);
}

/* Counts each quality once for each of `places` where it has viewers, at most `max` times. */
static double watched_at(const struct channel *c, double places, double max)
{
    double of_source = occupied(places, c->viewers - c->ladder.offered * c->ladder.lower_viewers);
    double of_lower =
        fmin(occupied(places, c->ladder.lower_viewers), c->ladder.encoded * fmin(places, max));
    return fmin(of_source, max) + c->ladder.offered * of_lower;
}

static void add_viewers_at_nodes(const struct model *m, const struct channel *c, struct work *w)
{
    double fronts = m->layout->fronts;
    double feeds = m->away * occupied(fronts, c->viewers);
    w->home_fetches = m->away * watched_at(c, fronts, INFINITY);
    add_home_output(m, c, watched_at(c, fronts, m->homes), feeds, w);
    w->other_fronts += cost_of_viewers(m, c) + cost_of_receiving(m, c, w->home_fetches, feeds);
}

/* Steering keeps a channel's players and pages on so many relays. */
static double steered_relays(const struct model *m, const struct channel *c)
{
    return fmax(1, fmin(m->layout->relays, ceil(c->viewers / VIEWERS_EACH)));
}

static double processes_with_pages(const struct model *m, const struct channel *c)
{
    return occupied(steered_relays(m, c) * m->layout->processes, c->pages);
}

/* Chat clients other than the page are on any relay. */
static double processes_with_readers(const struct model *m, const struct channel *c)
{
    double all = m->layout->relays * m->layout->processes;
    double with_pages = processes_with_pages(m, c);
    return with_pages + (1 - with_pages / all) * occupied(all, c->viewers - c->pages);
}

/* Only the root of each tree fetches from a home, and one process of a relay from another relay. */
static void add_viewers_at_relays(const struct model *m, const struct channel *c, struct work *w)
{
    const struct plan_layout *layout = m->layout;
    double relays = steered_relays(m, c);
    double fetches = watched_at(c, relays * layout->processes, INFINITY);
    double feeds = processes_with_readers(m, c);
    double home_feeds = fmin(1, feeds);
    w->home_fetches = watched_at(c, 1, 1);
    w->relay_fetches = watched_at(c, relays, INFINITY) - w->home_fetches;
    add_home_output(m, c, w->home_fetches, home_feeds, w);
    w->relays += cost_of_viewers(m, c) + cost_of_receiving(m, c, fetches, feeds);
    w->relays += (fetches - w->home_fetches) *
                 (m->cost[COST_FETCH_SEND] + m->site->mbit * m->cost[COST_VIEWER_MBIT]);
    w->relays += (feeds - home_feeds) * fmin(c->messages, SAMPLE_PER_S) * m->cost[COST_FEED_SEND];
}

/* A cache asks for a channel's state when a page does, but only so often. */
static double state_fetches(const struct model *m, double requests, double caches)
{
    return fmin(requests, caches * m->cost[COST_STATE_FETCHES]);
}

/* A page's own requests are not about its channel, so they are even over the nodes. */
static void add_pages(const struct model *m, const struct channel *c, struct work *w)
{
    const struct plan_layout *layout = m->layout;
    const double *cost = m->cost;
    double shared = c->pages * cost[COST_PAGE_REQUESTS] / 60;
    double own = c->pages * cost[COST_PAGE_OWN_REQUESTS] / 60;
    double at_homes = 0;
    if (layout->relays > 0) {
        double caches = processes_with_pages(m, c);
        double forwarded = own + state_fetches(m, shared, caches);
        at_homes = state_fetches(m, shared, 1);
        w->relays += shared * cost[COST_PAGE_CACHED] + forwarded * cost[COST_PAGE_FORWARDED];
        w->node_requests = own + at_homes;
    } else {
        double fetches = state_fetches(m, m->away * shared, m->away * layout->fronts);
        at_homes = (1 - m->away) * shared + fetches;
        w->other_fronts += m->away * shared * cost[COST_PAGE_CACHED];
        w->other_fronts += fetches * cost[COST_PAGE_FORWARDED];
        w->node_requests = own + shared;
    }
    w->homes += at_homes * cost[COST_PAGE_REQUEST];
    w->other_fronts += own * cost[COST_PAGE_REQUEST];
}

static struct work work_of(const struct model *m, const struct channel *c)
{
    struct work w = {0};
    add_stream(m, c, &w);
    add_commands(m, c, &w);
    add_pages(m, c, &w);
    if (m->layout->relays > 0) {
        add_viewers_at_relays(m, c, &w);
    } else {
        add_viewers_at_nodes(m, c, &w);
    }
    return w;
}

/* 1 + 1/2 + ... + 1/n */
static double harmonic(double n)
{
    const double euler = 0.5772156649;
    return n < 2 ? n : log(n) + euler + 1 / (2 * n) - 1 / (12 * n * n);
}

static double ladders_of(const struct plan_site *site)
{
    return ceil(site->streams * site->ladder_percent / 100);
}

static double watched_streams(const struct plan_site *site)
{
    return ceil(site->streams * (100 - site->unwatched_percent) / 100);
}

/* Of the audience, for each of the `n` channels that follow the first `before`. */
static double share_at(const struct plan_site *site, double before, double n)
{
    double watched = watched_streams(site);
    if (before >= watched) {
        return 0;
    }
    double weight = site->is_even ? 1 : (harmonic(before + n) - harmonic(before)) / n;
    double all = site->is_even ? watched : harmonic(watched);
    if (site->top_percent == 0 || watched == 1) {
        return weight / all;
    }
    double top = site->top_percent / 100;
    return before == 0 ? top : (1 - top) * weight / (all - harmonic(1));
}

double plan_top_percent_min(const struct plan_site *site)
{
    struct plan_site by_rank = *site;
    by_rank.top_percent = 0;
    double second = share_at(&by_rank, 1, 1);
    double others = 1 - share_at(&by_rank, 0, 1);
    return second > 0 ? 100 * second / (second + others) : 100;
}

/* How many channels after the first `before` count as equal. */
static double equals_after(const struct plan_site *site, double before)
{
    double last = before < ladders_of(site) ? ladders_of(site) : site->streams;
    if (before < watched_streams(site)) {
        last = fmin(last, watched_streams(site));
    }
    return fmin(floor(before * RANK_STEP) + 1, last) - before;
}

/* An average one of the `n` channels that follow the first `before`. */
static struct channel channel_at(const struct model *m, double before, double n)
{
    const struct plan_site *site = m->site;
    double share = share_at(site, before, n);
    struct channel c = {
        .viewers = share * site->viewers,
        .logged_in = share * site->viewers * site->logged_in_percent / 100,
        .pages = share * site->viewers * site->pages_percent / 100,
        .messages = share * site->chat_per_minute / 60,
    };
    if (before < ladders_of(site)) {
        c.ladder = plan_encoding_of(site, m->cost, c.viewers);
    }
    return c;
}

static double encoded_qualities(const struct model *m)
{
    double all = 0, before = 0;
    while (before < ladders_of(m->site)) {
        double n = equals_after(m->site, before);
        struct channel c = channel_at(m, before, n);
        all += n * c.ladder.offered * c.ladder.encoded;
        before += n;
    }
    return all;
}

static void add_channels(const struct model *m, struct plan_demand *d)
{
    const double bits = 1e6 * m->site->mbit;
    double requests_each = (m->cost[COST_PAGE_REQUESTS] + m->cost[COST_PAGE_OWN_REQUESTS]) / 60;
    double before = 0;
    while (before < m->site->streams) {
        double n = equals_after(m->site, before);
        struct channel c = channel_at(m, before, n);
        struct work w = work_of(m, &c);
        d->log_cores += n * w.log * US;
        d->front_cores += n * (w.homes + w.other_fronts) * US;
        d->front_io_cores += n * w.homes_io * US;
        d->worker_cores += n * w.worker * US;
        d->encoding_cores += n * c.ladder.cores;
        d->decoded_streams += n * c.ladder.decoded;
        d->offered_qualities += n * c.ladder.offered;
        d->encoded_qualities += n * c.ladder.offered * c.ladder.encoded;
        d->relay_cores += n * w.relays * US;
        d->records += n * w.records;
        d->syncs += n * w.syncs;
        d->page_requests += n * c.pages * requests_each;
        d->node_requests += n * w.node_requests;
        d->stored_bits += n * 1e6 * stored_mbit(m, &c);
        d->front_bits += n * w.home_fetches * bits;
        d->relay_bits += n * w.relay_fetches * bits;
        if (before == 0) {
            d->hottest_viewers = c.viewers;
            d->hottest_home_cores = (w.homes - w.homes_io) * US;
        }
        before += n;
    }
}

static double picture_uploads(const struct model *m)
{
    return m->site->viewers * m->cost[COST_PICTURE_UPLOADS] / 3600;
}

/* Every front node receives each upload. Its record counts as a change of an account. */
static void add_pictures(const struct model *m, struct plan_demand *d)
{
    const struct plan_site *site = m->site;
    const double *cost = m->cost;
    double of_users = site->users * cost[COST_USER_PICTURES];
    double of_channels = site->users * cost[COST_USER_CHANNELS] * cost[COST_CHANNEL_PICTURES];
    d->pictures = of_users + of_channels;
    d->picture_bytes = of_users * cost[COST_PICTURE_BYTES] + of_channels * cost[COST_ARTWORK_BYTES];

    double bits_each = 8 * d->picture_bytes / fmax(1, d->pictures);
    d->upload_bits = picture_uploads(m) * bits_each * m->layout->fronts;
    d->log_bits += d->upload_bits;

    double fetches = site->viewers * site->pages_percent / 100 * cost[COST_PICTURE_FETCHES] / 3600;
    d->page_requests += fetches;
    d->node_requests += fetches;
    d->front_bits += (1 + m->away) * fetches * bits_each;
    d->front_cores +=
        fetches * (cost[COST_PAGE_REQUEST] + m->away * cost[COST_PAGE_FORWARDED]) * US;
    if (m->layout->relays > 0) {
        d->relay_cores += fetches * cost[COST_PAGE_FORWARDED] * US;
    }
}

/* Every front node reads `accounts` and `private` from one of their replicas. Changes that come
 * during one round of answers share the next one. */
static void add_accounts(const struct model *m, struct plan_demand *d)
{
    double fronts = m->layout->fronts;
    double changes = m->site->viewers * m->cost[COST_ACCOUNT_CHANGES] / 3600 + picture_uploads(m);
    changes += WEBHOOK_RECORDS * m->site->streams * m->site->webhooks_per_hour / 3600;
    double sending = fronts * m->cost[COST_ACCOUNT_SEND] * US;
    struct work w = {0};
    add_records(m, changes, &w);
    d->account_round_s = sending / fmin(m->layout->log_nodes, PLAN_REPLICAS);
    d->account_fold_cores = changes * m->cost[COST_ACCOUNT_FOLD] * US;
    d->records += w.records;
    d->syncs += w.syncs;
    d->log_cores += w.log * US + sending * changes / (1 + changes * d->account_round_s);
    d->front_cores += fronts * d->account_fold_cores;
    d->log_bits += 8 * m->cost[COST_RECORD_BYTES] * changes * fronts;
}

/* Only homes fold a follow's records, each like a change of an account. */
static void add_follows(const struct model *m, struct plan_demand *d)
{
    double records = FOLLOW_RECORDS * m->site->viewers * m->cost[COST_FOLLOW_CHANGES] / 3600;
    struct work w = {0};
    add_records(m, records, &w);
    d->records += w.records;
    d->syncs += w.syncs;
    d->log_cores += w.log * US;
    d->front_cores += m->homes * records * m->cost[COST_ACCOUNT_FOLD] * US;
    d->log_bits += 8 * m->cost[COST_RECORD_BYTES] * records * m->homes;
}

/* The cost of an idle front node includes its links to three shards. */
static void add_idle(const struct model *m, struct plan_demand *d)
{
    const struct plan_layout *layout = m->layout;
    const double *cost = m->cost;
    double shards = layout->log_nodes * layout->shards;
    double front = cost[COST_FRONT_IDLE] + fmax(0, shards - PLAN_REPLICAS) * cost[COST_LOG_LINK];
    double shard = cost[COST_LOG_IDLE] + layout->fronts * cost[COST_LOG_LINK];
    d->front_cores += layout->fronts * front * US;
    d->front_cores += m->homes * layout->partitions * cost[COST_HOME_PARTITION] * US;
    d->front_cores += layout->relays * layout->processes * cost[COST_RELAY_LINK] * US;
    d->relay_cores += layout->relays * layout->processes * cost[COST_RELAY_IDLE] * US;
    d->log_cores += layout->fronts * cost[COST_CONTROLLER_FRONT] * US;
    d->log_cores += (shards * shard + plan_replicas(layout) * cost[COST_LOG_REPLICA]) * US;
}

/* A node has one for each partition of other homes in which it has logged-in chatters. Those
 * include the chatters of its relays, whose processes each have a link to one node. */
static void add_command_links(const struct model *m, struct plan_demand *d)
{
    const struct plan_layout *layout = m->layout;
    double logged_in = m->site->viewers * m->site->logged_in_percent / 100;
    double of_relays = fmin(layout->relays * layout->processes, logged_in);
    double entries = layout->relays > 0 ? occupied(layout->fronts, of_relays) : layout->fronts;
    double pairs = entries * fmin(layout->partitions, m->site->streams);
    double links = of_relays + m->away * occupied(pairs, logged_in);
    d->front_cores += links * m->cost[COST_COMMAND_LINK] * US;
}

static void add_traffic(const struct model *m, struct plan_demand *d)
{
    const struct plan_site *site = m->site;
    double copies = fmin(m->homes, PLAN_MEDIA_COPIES);
    double readers = fmin(m->layout->log_nodes, PLAN_REPLICAS) - 1 + m->homes;
    d->encoder_bits = site->streams * site->mbit * 1e6;
    d->viewer_bits = site->viewers * site->mbit * 1e6;
    d->front_bits += m->away * d->encoder_bits + (copies - 1) * d->stored_bits;
    if (site->backs_up_media) { /* its home first fetches the files that it lacks */
        d->front_bits += (2 - copies / m->homes) * d->stored_bits;
        readers++;
    }
    d->log_bits += 8 * m->cost[COST_RECORD_BYTES] * d->records * readers;
    if (m->layout->relays > 0) {
        d->relay_bits += d->viewer_bits;
    } else {
        d->front_bits += d->viewer_bits;
    }
}

static struct model model_of(const struct plan_site *site, const double *cost,
                             const struct plan_layout *layout)
{
    struct model m = {.site = site, .cost = cost, .layout = layout};
    double parts = (site->streams + encoded_qualities(&m)) * cost[COST_RENDITION_RECORDS];
    double batches = batches_of_video(cost, parts);
    double messages = site->chat_per_minute / 60;
    double watches = site->viewers * site->logged_in_percent / 100 / WATCH_EVERY_S;
    double replicas = fmin(layout->log_nodes, PLAN_REPLICAS);
    m.homes = fmin(layout->fronts, PLAN_HOMES);
    m.away = 1 - m.homes / layout->fronts;
    m.partition_records = batches / layout->partitions;
    m.shard_records = (batches + messages) * replicas / (layout->log_nodes * layout->shards);
    m.home_commands = (messages + watches) * m.homes / layout->fronts;
    m.watches = watches / layout->partitions;
    return m;
}

void plan_demand_of(const struct plan_site *site, const struct plan_costs *costs,
                    const struct plan_layout *layout, struct plan_demand *ret_demand)
{
    const struct model m = model_of(site, costs->of, layout);
    struct plan_demand d = {.ladders = ladders_of(site)};
    add_channels(&m, &d);
    double io_cores = d.log_cores * fmin(costs->of[COST_LOG_IO_SHARE], 1);
    add_accounts(&m, &d);
    add_pictures(&m, &d);
    add_follows(&m, &d);
    add_idle(&m, &d);
    d.shard_cores = d.log_cores - io_cores;
    add_command_links(&m, &d);
    add_traffic(&m, &d);
    double rest = (d.front_cores - d.front_io_cores - d.hottest_home_cores) / layout->fronts;
    d.hottest_home_cores = rest + d.hottest_home_cores / fmax(1, m.homes - 1);
    *ret_demand = d;
}
