#include "scene.h"

#include "log/partition.h"

struct scene scene;

static void call(void (*hook)(void))
{
    unsigned left = world_fail_allocation(0);
    if (hook != NULL) {
        hook();
    }
    (void)world_fail_allocation(left);
}

static int describe(struct source *s, struct source_cluster *ret_cluster, struct error *err)
{
    static struct source_topic input = {.name = "input@1", .partitions = 1};
    (void)s;
    (void)err;
    input.compacted = scene.is_input_compacted;
    *ret_cluster = (struct source_cluster){.id = 7,
                                           .time_ms = model.now_ms,
                                           .topics = {{"groups", 2, true, false},
                                                      {"plain", 1, false, false},
                                                      {"table", 1, !scene.is_table_plain, false}},
                                           .n_topics = 3,
                                           .created = &input,
                                           .n_created = scene.is_input_deleted ? 0 : 1,
                                           .last_number = 1};
    if (scene.twin.partitions > 0) {
        ret_cluster->topics[ret_cluster->n_topics++] = scene.twin;
    }
    if (scene.is_plain_gone) {
        ret_cluster->topics[1] = ret_cluster->topics[--ret_cluster->n_topics];
    }
    return 0;
}

static void answer(struct source_range *range)
{
    const enum world_log which = world_log_of(range->topic, range->partition);
    const struct log *log = &world.logs[which];
    call(scene.at_each_call);
    if (which == GROUPS_1 && range->pause == PAUSE_NONE && world.programs[1].is_paused) {
        call(scene.in_pause);
    }
    range->status = which == INPUT && scene.lacks_leader ? WEIR_ETIMEOUT : 0;
    if (which == INPUT && scene.is_input_deleted) {
        range->status = WEIR_ERANGE;
    }
    if (scene.holds && (range->hold == HOLD_BEGIN ||
                        (range->hold == HOLD_RENEW && model.now_ms < scene.held_until_ms[which]))) {
        scene.held_from[which] = range->start;
        scene.held_until_ms[which] = model.now_ms + PARTITION_HOLD_MS;
    }
    range->start = log->start;
    range->end = log->n;
    range->has_transactions =
        which <= GROUPS_1 ? world.programs[which].txn.serial > 0 : open_table_is_used(&log->open);
    range->stamp = (struct pause_stamp){scene.term, (uint64_t)log->compacted};
    range->tombstones_ms = log->tombstones_ms;
    scene.n_pauses += range->pause != PAUSE_NONE;
    if (range->pause == PAUSE_COMMITS || range->pause == RESUME_COMMITS) {
        world.programs[range->partition].is_paused = range->pause == PAUSE_COMMITS;
        range->stamp.progress = world.programs[range->partition].commits;
    }
}

static int bounds(struct source *s, struct source_range *ranges, size_t n, struct error *err)
{
    (void)s;
    (void)err;
    if (ranges[0].pause == PAUSE_COMPACTION) {
        call(scene.before_cut);
    }
    for (size_t i = 0; i < n; i++) {
        answer(&ranges[i]);
    }
    if (ranges[0].pause == RESUME_COMMITS) {
        call(scene.after_cut);
        scene.after_cut = NULL;
    }
    return 0;
}

static int read_entries(struct source *s, const struct source_range *range, struct bytes *out,
                        struct error *err)
{
    const enum world_log which = world_log_of(range->topic, range->partition);
    const struct log *log = &world.logs[which];
    (void)s;
    call(scene.at_each_call);
    call(scene.before_read);
    scene.before_read = NULL;
    if (log == &world.logs[INPUT] && scene.is_input_deleted) {
        return error_set(err, WEIR_ERANGE, "the topic is deleted");
    }
    assert_true((range->reads_deleted || range->start >= log->start) && range->end <= log->n);
    bool is_held =
        model.now_ms < scene.held_until_ms[which] && range->start >= scene.held_from[which];
    if (range->start < log->start && !is_held) {
        return error_set(err, WEIR_ERANGE, "the records are deleted");
    }
    model.now_ms += scene.read_ms;
    bytes_reset(out);
    for (int64_t i = range->start; i < range->end && i < range->start + 32; i++) {
        bytes_put(out, log->entries[i].bytes, log->entries[i].len);
    }
    return bytes_error(out) == 0 ? 0 : error_set(err, WEIR_ENOMEM, "out of memory");
}

int scene_setup(void **state)
{
    static struct source_ops ops = {.describe = describe, .bounds = bounds, .read = read_entries};
    OK(world_setup(state));
    ops.now_ms = model.source.ops->now_ms;
    model.source.ops = &ops;
    fault_env_advance(model.env, 1); /* at time 0, a restore reports each batch */
    scene = (struct scene){.time_ms = BACKUP_NEWEST};
    return 0;
}
