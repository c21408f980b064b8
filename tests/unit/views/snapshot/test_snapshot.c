/* Snapshots without a cluster: packing, loading, damage, and the catalog. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../../nomem_countdown.h"
#include "../feed.h"
#include "base/logging.h"
#include "views/accounts/accounts.h"
#include "views/priv.h"
#include "views/snapshot/catalog.h"
#include "views/snapshot/load.h"
#include "views/snapshot/pack.h"

#define CHUNKS_MAX 512
#define GOLDEN     "tests/golden/views/snapshot_v1.bin"

static struct feed source;
static struct feed copy;
static struct snapshot snapshot;
static struct bytes chunks[CHUNKS_MAX];
static struct error err;
static unsigned n_skips;

static void create_user(struct feed *f, unsigned number)
{
    char name[32];
    Weir__UserCreate user = WEIR__USER_CREATE__INIT;
    Weir__AccountsRecord record = WEIR__ACCOUNTS_RECORD__INIT;
    (void)snprintf(name, sizeof(name), "user%u", number * 2654435761U);
    user.name = user.display_name = name;
    record.body_case = WEIR__ACCOUNTS_RECORD__BODY_USER_CREATE;
    record.user_create = &user;
    assert_int_equal(feed_accounts(f, &record), VERDICT_OK);
}

static void fill_source(unsigned users)
{
    feed_rules(&source, VIEW_ACCOUNTS, VIEW_RULES_9);
    for (unsigned i = 0; i < users; i++) {
        create_user(&source, i);
    }
}

static int pack_all(struct snapshot_packer *packer, size_t chunk_bytes)
{
    int rc = packer != NULL ? 1 : WEIR_ENOMEM;
    for (unsigned i = 0; rc == 1; i++) {
        assert_true(i < CHUNKS_MAX);
        rc = snapshot_packer_next(packer, chunk_bytes, &chunks[i], &err);
    }
    if (rc == 0) {
        snapshot = *snapshot_packer_result(packer);
        snapshot.chunk_partition = 1;
        snapshot.last_chunk = snapshot.chunks - 1;
    }
    snapshot_packer_free(packer);
    return rc;
}

static void pack(size_t chunk_bytes)
{
    assert_int_equal(pack_all(snapshot_packer_new(source.views, VIEW_ACCOUNTS, 0), chunk_bytes), 0);
}

/* Loads all chunks but the one numbered `omitted`. */
static int load(unsigned omitted)
{
    struct snapshot_loader *loader = NULL;
    int rc = snapshot_load_begin(copy.views, &snapshot, &loader, &err);
    if (rc != 0) {
        return rc;
    }
    for (unsigned i = 0; i < snapshot.chunks && rc == 0; i++) {
        rc = i != omitted ? snapshot_load_chunk(loader, chunks[i].data, chunks[i].len, &err) : 0;
    }
    if (rc != 0) {
        snapshot_load_abort(loader);
        return rc;
    }
    return snapshot_load_end(loader, &err);
}

static void assert_state(struct feed *f, const uint8_t expected[32])
{
    uint8_t hash[32];
    assert_int_equal(views_hash(f->views, VIEW_ACCOUNTS, 0, hash, &err), 0);
    assert_memory_equal(hash, expected, sizeof(hash));
}

static void assert_copy_is_empty(void)
{
    uint8_t empty[32];
    assert_int_equal(views_hash(copy.views, VIEW_LEDGER, 0, empty, &err), 0);
    assert_int_equal(views_offset(copy.views, VIEW_ACCOUNTS, 0), 0);
    assert_state(&copy, empty);
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    (void)data;
    assert_int_equal(topic, VIEW_ACCOUNTS);
    assert_int_equal(partition, 0);
    n_skips++;
}

static int setup(void **state)
{
    (void)state;
    feed_open(&source);
    feed_open(&copy);
    copy.listener[VIEW_ACCOUNTS].skipped = on_skipped;
    n_skips = 0;
    for (unsigned i = 0; i < CHUNKS_MAX; i++) {
        bytes_init(&chunks[i], 1 << 20);
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&source);
    feed_close(&copy);
    for (unsigned i = 0; i < CHUNKS_MAX; i++) {
        bytes_close(&chunks[i]);
    }
    return 0;
}

static void load__gives_the_state_at_the_mark_and_folds_on(void **state)
{
    uint8_t hash[32];
    (void)state;
    fill_source(8000); /* several pieces */
    struct snapshot_packer *packer = snapshot_packer_new(source.views, VIEW_ACCOUNTS, 0);
    create_user(&source, 9000);
    assert_int_equal(pack_all(packer, 900), 0);
    assert_int_equal(snapshot.offset, 8001);
    assert_true(snapshot.chunks > 10);

    create_user(&copy, 9001); /* is replaced */
    assert_int_equal(load(CHUNKS_MAX), 0);
    assert_int_equal(n_skips, 1);
    assert_int_equal(views_rules(copy.views, VIEW_ACCOUNTS, 0), VIEW_RULES_9);
    assert_state(&copy, snapshot.hash);

    feed_reopen(&copy);
    create_user(&copy, 9000);
    assert_int_equal(views_hash(source.views, VIEW_ACCOUNTS, 0, hash, &err), 0);
    assert_state(&copy, hash);
}

static void hash__equals_that_of_the_chunks(void **state)
{
    (void)state;
    fill_source(50);
    pack(4096);
    struct snapshot_packer *packer = snapshot_packer_new(source.views, VIEW_ACCOUNTS, 0);
    assert_int_equal(snapshot_packer_hash(packer, &err), 0);
    assert_memory_equal(snapshot_packer_result(packer)->hash, snapshot.hash, sizeof(snapshot.hash));
    snapshot_packer_free(packer);
}

static void load__refuses_damage_and_leaves_an_empty_view(void **state)
{
    (void)state;
    fill_source(12);
    pack(80);
    for (unsigned i = 0; i < snapshot.chunks; i++) {
        assert_int_equal(load(i), WEIR_ECORRUPT);
        assert_copy_is_empty();
        for (size_t at = 0; at < chunks[i].len; at += 3) {
            chunks[i].data[at] ^= 0x10;
            if (load(CHUNKS_MAX) == 0) { /* a bit of zstd's that means nothing */
                assert_state(&copy, snapshot.hash);
            } else {
                assert_copy_is_empty();
            }
            chunks[i].data[at] ^= 0x10;
        }
    }
    snapshot.hash[5]++;
    assert_int_equal(load(CHUNKS_MAX), WEIR_ECORRUPT);
    assert_non_null(strstr(err.text, "accounts-0 at offset 13: its hash is wrong"));
    snapshot.layout++;
    assert_int_equal(load(CHUNKS_MAX), WEIR_EVERSION);
}

static void unfinished_load__is_not_read_and_is_deleted_at_the_next_start(void **state)
{
    struct snapshot_loader *loader = NULL;
    struct account_user user;
    (void)state;
    fill_source(20);
    pack(4096);
    assert_int_equal(snapshot_load_begin(copy.views, &snapshot, &loader, &err), 0);
    assert_int_equal(snapshot_load_chunk(loader, chunks[0].data, chunks[0].len, &err), 0);
    assert_int_equal(accounts_user(copy.views, "user0", &user), WEIR_EUNAVAILABLE);
    assert_false(views_ready(copy.views));
    assert_int_equal(snapshot_load_end(loader, &err), 0);
    assert_int_equal(accounts_user(copy.views, "user0", &user), 0);

    /* The store of a process that died before the last write. */
    view_store_delete(copy.views->store, "\0\0\0\0\0", VIEW_PREFIX_SIZE);
    assert_int_equal(view_store_write(copy.views->store, &err), 0);
    feed_reopen(&copy);
    assert_copy_is_empty();
}

static void pack_and_load__survive_every_failed_allocation(void **state)
{
    int rc = WEIR_ENOMEM;
    unsigned failed = 0;
    (void)state;
    fill_source(20);
    for (unsigned i = 1; rc != 0; i++, failed++) {
        assert_int_equal(rc, WEIR_ENOMEM);
        countdown = i;
        rc = pack_all(snapshot_packer_new(source.views, VIEW_ACCOUNTS, 0), 200);
        countdown = 0;
    }
    rc = WEIR_ENOMEM;
    for (unsigned i = 1; rc != 0; i++, failed++) {
        assert_int_equal(rc, WEIR_ENOMEM);
        assert_int_equal(views_reopen(copy.views, &err), 0);
        countdown = i;
        rc = load(CHUNKS_MAX);
        countdown = 0;
    }
    assert_true(failed > 8);
    assert_state(&copy, snapshot.hash);
}

/* The file: le32 length and value of the note, then of each chunk. */
static void golden__still_loads(void **state)
{
    static uint8_t data[4096];
    struct snapshot_note note;
    struct account_user user;
    struct cursor c;
    (void)state;
    FILE *file = fopen(GOLDEN, "rb");
    assert_non_null(file);
    cursor_init(&c, data, fread(data, 1, sizeof(data), file));
    (void)fclose(file);
    struct batch_record record = {.value_len = (int32_t)cursor_le32(&c)};
    record.value = cursor_take(&c, (size_t)record.value_len);
    assert_int_equal(snapshot_note_decode(&record, &note), 0);
    assert_int_equal(note.step, SNAPSHOT_CONFIRMED);
    snapshot = note.snapshot;
    for (unsigned i = 0; i < snapshot.chunks; i++) {
        size_t len = cursor_le32(&c);
        bytes_reset(&chunks[i]);
        bytes_put(&chunks[i], cursor_take(&c, len), len);
    }
    assert_int_equal(cursor_left(&c), 0);
    assert_int_equal(load(CHUNKS_MAX), 0);
    assert_int_equal(views_offset(copy.views, VIEW_ACCOUNTS, 0), 6);
    assert_int_equal(accounts_user(copy.views, "user0", &user), 0);
}

/* --- Comparisons --- */

static void wrong_view__is_not_read_until_it_is_as_new_again(void **state)
{
    struct account_user user;
    (void)state;
    fill_source(1);
    pack(4096);
    feed_rules(&copy, VIEW_ACCOUNTS, VIEW_RULES_9);
    create_user(&copy, 7);
    create_user(&copy, 8);
    create_user(&copy, 9);
    consume_build_again(view_partition_get(copy.views, VIEW_ACCOUNTS, 0));
    assert_copy_is_empty();
    assert_int_equal(load(CHUNKS_MAX), 0);
    copy.next[VIEW_ACCOUNTS] = snapshot.offset;
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(accounts_user(copy.views, "user0", &user), WEIR_EUNAVAILABLE);
        assert_false(views_partition_caught_up(copy.views, VIEW_ACCOUNTS, 0));
        assert_int_equal(n_skips, 0);
        feed_rules(&copy, VIEW_ACCOUNTS, VIEW_RULES_9);
    }
    assert_int_equal(accounts_user(copy.views, "user0", &user), 0);
    assert_int_equal(n_skips, 1);
}

static void private_view__is_not_compared_until_it_has_passed_the_end_after_a_gap(void **state)
{
    (void)state;
    feed_close(&copy);
    feed_open_topics(&copy, (const uint32_t[VIEW_TOPICS]){[VIEW_PRIVATE] = 1});
    struct view_partition *p = view_partition_get(copy.views, VIEW_PRIVATE, 0);
    feed_rules(&copy, VIEW_PRIVATE, VIEW_RULES_9);
    assert_false(consume_has_exact_state(p));
    p->gaps.is_known = true; /* the leader's answer */
    p->gaps.end.high_watermark = 2;
    assert_false(consume_has_exact_state(p));
    feed_rules(&copy, VIEW_PRIVATE, VIEW_RULES_9);
    assert_true(consume_has_exact_state(p));
    copy.next[VIEW_PRIVATE]++;
    feed_rules(&copy, VIEW_PRIVATE, VIEW_RULES_9);
    assert_false(consume_has_exact_state(p));
}

/* --- The catalog --- */

static void note(struct snapshot_catalog *catalog, enum snapshot_step step, enum view_topic topic,
                 int64_t offset)
{
    const struct snapshot_note n = {.step = step,
                                    .snapshot = {.topic = topic,
                                                 .offset = offset,
                                                 .chunk_partition = 1,
                                                 .first_chunk = 10 * offset,
                                                 .last_chunk = 10 * offset + 1,
                                                 .chunks = 2,
                                                 .note_offset = 100 * offset}};
    assert_int_equal(snapshot_catalog_fold(catalog, &n), 0);
}

static void catalog__allows_trimming_up_to_the_older_confirmed_snapshot(void **state)
{
    static const uint32_t partitions[VIEW_TOPICS] = {
        [VIEW_CHAT] = 1, [VIEW_LEDGER] = 1, [VIEW_PRIVATE] = 1};
    struct snapshot_catalog catalog = {0};
    (void)state;
    note(&catalog, SNAPSHOT_CONFIRMED, VIEW_CHAT, 5);
    note(&catalog, SNAPSHOT_CONFIRMED, VIEW_CHAT, 5); /* by a second node */
    note(&catalog, SNAPSHOT_WRITTEN, VIEW_CHAT, 7);
    assert_int_equal(snapshot_catalog_source_limit(&catalog, VIEW_CHAT, 0), 0);
    note(&catalog, SNAPSHOT_CONFIRMED, VIEW_CHAT, 9);
    assert_int_equal(snapshot_catalog_source_limit(&catalog, VIEW_CHAT, 0), 4);
    note(&catalog, SNAPSHOT_CONFIRMED, VIEW_CHAT, 7); /* late */
    note(&catalog, SNAPSHOT_CONFIRMED, VIEW_CHAT, 3);
    assert_int_equal(snapshot_catalog_source_limit(&catalog, VIEW_CHAT, 0), 6);
    assert_int_equal(snapshot_catalog_source_limit(&catalog, VIEW_CHAT, 1), 0);

    assert_int_equal(snapshot_catalog_own_limit(&catalog, partitions, 1), 0);
    note(&catalog, SNAPSHOT_CONFIRMED, VIEW_LEDGER, 8);
    assert_int_equal(snapshot_catalog_own_limit(&catalog, partitions, 1), 70);
    assert_int_equal(snapshot_catalog_own_limit(&catalog, partitions, SNAPSHOT_CATALOG), 700);
    assert_int_equal(snapshot_catalog_own_limit(&catalog, partitions, 2), 0);

    note(&catalog, SNAPSHOT_DROPPED, VIEW_CHAT, 9);
    assert_int_equal(snapshot_catalog_kept(&catalog, VIEW_CHAT, 0)->newer.offset, 7);
    assert_int_equal(snapshot_catalog_source_limit(&catalog, VIEW_CHAT, 0), 0);
    snapshot_catalog_close(&catalog);
}

static void catalog__finds_snapshots_that_keep_too_many_replaced_ones(void **state)
{
    struct snapshot_catalog catalog = {0};
    (void)state;
    note(&catalog, SNAPSHOT_CONFIRMED, VIEW_LEDGER, 1);
    note(&catalog, SNAPSHOT_CONFIRMED, VIEW_CHAT, 50);
    assert_true(snapshot_catalog_crowded_below(&catalog) <= 10);
    note(&catalog, SNAPSHOT_CONFIRMED, VIEW_CHAT, 499);
    note(&catalog, SNAPSHOT_CONFIRMED, VIEW_CHAT, 500);
    assert_in_range(snapshot_catalog_crowded_below(&catalog), 11, 4990);
    snapshot_catalog_close(&catalog);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(load__gives_the_state_at_the_mark_and_folds_on),
        TEST(hash__equals_that_of_the_chunks),
        TEST(load__refuses_damage_and_leaves_an_empty_view),
        TEST(unfinished_load__is_not_read_and_is_deleted_at_the_next_start),
        TEST(pack_and_load__survive_every_failed_allocation),
        TEST(golden__still_loads),
        TEST(wrong_view__is_not_read_until_it_is_as_new_again),
        TEST(private_view__is_not_compared_until_it_has_passed_the_end_after_a_gap),
        cmocka_unit_test(catalog__finds_snapshots_that_keep_too_many_replaced_ones),
        cmocka_unit_test(catalog__allows_trimming_up_to_the_older_confirmed_snapshot),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
