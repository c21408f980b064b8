/* Verification of a backup whose chat log starts at a snapshot. */
#include <string.h>

#include "../../views/feed.h"
#include "clients/backup/verify.h"
#include "model.h"
#include "views/snapshot/pack.h"

#define CHAT_START 1 /* the offset of the snapshot's mark */

enum { LOG_CHAT, LOG_CATALOG, LOG_CHUNKS, LOGS };
static struct stored_log {
    struct bytes batches;
    int64_t start, end;
} logs[LOGS];
static struct feed feed;
static struct source_ops ops;

/* --- The cluster --- */

static void append(struct stored_log *log, const char *key, const struct bytes *value)
{
    struct batch_builder builder;
    size_t at = log->batches.len;
    batch_begin(&builder, &log->batches, model.now_ms);
    batch_add(&builder, model.now_ms, key, strlen(key), value->data, value->len);
    assert_true(batch_finish(&builder) > 0);
    batch_stamp(log->batches.data + at, LOG_OFFSET(log->end++), LOG_TERM(1), model.now_ms);
}

static struct stored_log *log_of(const struct source_range *range)
{
    return &logs[strcmp(range->topic, "chat") == 0 ? LOG_CHAT : LOG_CATALOG + range->partition];
}

static int describe(struct source *s, struct source_cluster *ret_cluster, struct error *err)
{
    (void)s;
    (void)err;
    *ret_cluster = (struct source_cluster){.id = model.cluster_id, .n_topics = 2};
    ret_cluster->topics[0] = (struct source_topic){.name = "chat", .partitions = 1};
    ret_cluster->topics[1] = (struct source_topic){.name = SNAPSHOT_TOPIC, .partitions = 2};
    return 0;
}

static int bounds(struct source *s, struct source_range *ranges, size_t n, struct error *err)
{
    (void)s;
    (void)err;
    for (size_t i = 0; i < n; i++) {
        ranges[i].start = log_of(&ranges[i])->start;
        ranges[i].end = log_of(&ranges[i])->end;
    }
    return 0;
}

static int read_batches(struct source *s, const struct source_range *range, struct bytes *out,
                        struct error *err)
{
    const struct stored_log *log = log_of(range);
    (void)s;
    (void)err;
    assert_int_equal(range->start, log->start);
    bytes_reset(out);
    bytes_put(out, log->batches.data, log->batches.len);
    return 0;
}

static int open_cluster(void **state)
{
    (void)model_setup(state);
    ops = *model.source.ops;
    ops.describe = describe;
    ops.bounds = bounds;
    ops.read = read_batches;
    model.source.ops = &ops;
    for (unsigned i = 0; i < LOGS; i++) {
        logs[i] = (struct stored_log){0};
        bytes_init(&logs[i].batches, SIZE_MAX);
    }
    logs[LOG_CHAT].start = logs[LOG_CHAT].end = CHAT_START;
    feed_open(&feed);
    return 0;
}

static int close_cluster(void **state)
{
    feed_close(&feed);
    for (unsigned i = 0; i < LOGS; i++) {
        bytes_close(&logs[i].batches);
    }
    return model_teardown(state);
}

/* --- Its snapshot --- */

/* The log gets the mark, and one more record. */
static struct snapshot write_snapshot(void)
{
    char key[SNAPSHOT_KEY_SIZE];
    struct bytes value;
    bytes_init(&value, SIZE_MAX);
    bytes_put_u8(&value, 0); /* malformed, so it changes only the offset */
    append(&logs[LOG_CHAT], VIEW_RULES_KEY, &value);
    append(&logs[LOG_CHAT], "mara", &value);
    feed_rules(&feed, VIEW_CHAT, VIEW_RULES_NEWEST);
    feed_rules(&feed, VIEW_CHAT, VIEW_RULES_NEWEST);

    struct snapshot_packer *packer = snapshot_packer_new(feed.views, VIEW_CHAT, 0);
    struct snapshot *s = snapshot_packer_result(packer);
    assert_int_equal(s->offset, CHAT_START + 1);
    snapshot_chunk_key(s, key);
    while (snapshot_packer_next(packer, 4096, &value, NULL) == 1) {
        append(&logs[LOG_CHUNKS], key, &value);
    }
    s->mark_ms = model.now_ms;
    s->chunk_partition = 1;
    s->last_chunk = logs[LOG_CHUNKS].end - 1;
    struct snapshot written = *s;
    snapshot_packer_free(packer);
    bytes_close(&value);
    return written;
}

static void confirm(const struct snapshot *snapshot, uint32_t node)
{
    char key[SNAPSHOT_KEY_SIZE];
    struct bytes value;
    bytes_init(&value, SNAPSHOT_NOTE_MAX);
    snapshot_note_encode(&(struct snapshot_note){SNAPSHOT_CONFIRMED, node, *snapshot}, key, &value);
    append(&logs[LOG_CATALOG], key, &value);
    bytes_close(&value);
}

/* --- Tests --- */

static int go_on(void *data, const struct verify_result *so_far)
{
    (void)data;
    (void)so_far;
    return 0;
}

static int accept_views(void *data, struct views *views, struct error *err)
{
    (void)data;
    (void)views;
    (void)err;
    return 0;
}

static int verify(struct verify_result *ret_result)
{
    char dir[64];
    make_folder(dir);
    model_pass(0);
    struct backup *b = model_open();
    int rc = verify_views(b, dir, go_on, accept_views, NULL, ret_result, &model.err);
    backup_close(b);
    remove_folder(dir);
    return rc;
}

static void first_snapshot__may_be_confirmed_by_two_nodes(void **state)
{
    struct verify_result result = {0};
    (void)state;
    const struct snapshot snapshot = write_snapshot();
    confirm(&snapshot, 2);
    confirm(&snapshot, 3);
    if (verify(&result) != 0) {
        fail_msg("%s", model.err.text);
    }
    assert_int_equal(result.records, 1);
}

static void later_snapshot__must_follow_from_the_records(void **state)
{
    struct verify_result result = {0};
    (void)state;
    struct snapshot snapshot = write_snapshot();
    confirm(&snapshot, 2);
    snapshot.offset++;
    confirm(&snapshot, 3);
    assert_int_equal(verify(&result), WEIR_ECORRUPT);
    assert_non_null(strstr(model.err.text, "up to offset 3 do not give the state"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(first_snapshot__may_be_confirmed_by_two_nodes, open_cluster,
                                        close_cluster),
        cmocka_unit_test_setup_teardown(later_snapshot__must_follow_from_the_records, open_cluster,
                                        close_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
