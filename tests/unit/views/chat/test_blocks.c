/* Blocks change nothing that a reader or a writer sees. Three views fold the same random records:
 * one without blocks, one with them, and one with them that is disturbed in every way. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "../feed.h"
#include "base/crc32c.h"
#include "views/chat/memory.h"
#include "views/chat/nonces.h"
#include "views/chat/replay.h"
#include "views/record.h"
#include "views/schema/raw.h"
#include "views/snapshot/load.h"
#include "views/snapshot/pack.h"
#include "views/store/buffer.h"

#define T(text)     message_text(text)
#define GOLDEN      "tests/golden/views/chat_blocks_v1.bin"
#define ROUNDS      36
#define ROUND       1000 /* records */
#define PENDING_MAX 12000
#define USERS       200
#define START_MS    1700000000000

enum { PLAIN, CALM, DISTURBED, VIEWS };

struct result {
    int64_t verdict, detail;
};

static struct feed feeds[VIEWS];
static struct result results[VIEWS][PENDING_MAX];
static struct batch_record pending[PENDING_MAX];
static struct bytes values[PENDING_MAX];
static unsigned n_pending;
static int64_t next_offset, now_ms;
static struct chat_draft d;
static char users[USERS][8];
static unsigned erasures[USERS];
static uint64_t record_seed, fault_seed;

static uint32_t draw(uint64_t *seed, uint32_t n)
{
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(*seed >> 33) % n;
}

static uint32_t below(uint32_t n)
{
    return draw(&record_seed, n);
}

/* --- Failures --- */

static unsigned steps_left; /* the last one fails; 0: none does */

static bool fails(void)
{
    return steps_left > 0 && --steps_left == 0;
}

__typeof__(fold_get) __real_fold_get, __wrap_fold_get;
__typeof__(fold_put) __real_fold_put, __wrap_fold_put;
__typeof__(fold_delete) __real_fold_delete, __wrap_fold_delete;
__typeof__(fold_alloc) __real_fold_alloc, __wrap_fold_alloc;
__typeof__(buffer_edit) __real_buffer_edit, __wrap_buffer_edit;
__typeof__(buffer_make_space) __real_buffer_make_space, __wrap_buffer_make_space;

int __wrap_buffer_edit(struct buffer *b, struct buffer_entry *e, size_t at, const void *data,
                       size_t len)
{
    return fails() ? WEIR_ENOMEM : __real_buffer_edit(b, e, at, data, len);
}

struct buffer_entry *__wrap_buffer_make_space(struct buffer *b, const struct grouped_key *key,
                                              const void *value, size_t len, size_t cap)
{
    return fails() ? NULL : __real_buffer_make_space(b, key, value, len, cap);
}

int __wrap_fold_get(struct fold_txn *txn, const void *key, size_t n, struct bytes *out)
{
    return fails() ? WEIR_EIO : __real_fold_get(txn, key, n, out);
}

int __wrap_fold_put(struct fold_txn *txn, const void *key, size_t n, const void *value, size_t len)
{
    return fails() ? WEIR_ENOMEM : __real_fold_put(txn, key, n, value, len);
}

int __wrap_fold_delete(struct fold_txn *txn, const void *key, size_t n)
{
    return fails() ? WEIR_ENOMEM : __real_fold_delete(txn, key, n);
}

void *__wrap_fold_alloc(struct fold_txn *txn, size_t size)
{
    return fails() ? NULL : __real_fold_alloc(txn, size);
}

/* --- Folding --- */

static int64_t add_record(const char *room, const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    struct bytes *value = &values[n_pending];
    bytes_init(value, 8192);
    record_pack(VIEW_CHAT, room, body, value, key);
    pending[n_pending++] = (struct batch_record){.offset = LOG_OFFSET(next_offset),
                                                 .timestamp_ms = now_ms,
                                                 .key_len = -1,
                                                 .value = value->data,
                                                 .value_len = (int32_t)value->len};
    return next_offset++;
}

static int64_t add_draft(void)
{
    return add_record(d.record.room, &d.body);
}

/* The number of records that an erasure takes depends on the layout. */
static void keep_result(struct feed *f, const struct view_event *e)
{
    const Weir__ChatRecord *r = e->record;
    bool erases = r->body_case == CHAT_BODY(ERASE) || r->body_case == CHAT_BODY(ERASE_USER);
    results[f - feeds][e->offset - pending[0].offset.v] =
        (struct result){e->verdict, erases ? 0 : e->detail};
}

static int fold_in(unsigned view, unsigned from, unsigned n)
{
    return views_feed(feeds[view].views, VIEW_CHAT, 0, pending + from, n, &(struct error){0});
}

static void fold_disturbed(void)
{
    for (unsigned from = 0, n = 0; from < n_pending; from += n) {
        n = 1 + draw(&fault_seed, 1U << draw(&fault_seed, 9));
        n = MIN(n, n_pending - from);
        steps_left = draw(&fault_seed, 100 * n);
        int rc = fold_in(DISTURBED, from, n);
        steps_left = 0;
        if (rc != 0) {
            assert_int_equal(fold_in(DISTURBED, from, n), 0);
        }
    }
}

/* Returns the last record's result. */
static struct result fold_pending(void)
{
    assert_int_equal(fold_in(PLAIN, 0, n_pending), 0);
    assert_int_equal(fold_in(CALM, 0, n_pending), 0);
    fold_disturbed();
    assert_memory_equal(results[PLAIN], results[CALM], n_pending * sizeof(struct result));
    assert_memory_equal(results[PLAIN], results[DISTURBED], n_pending * sizeof(struct result));
    const struct result last = results[PLAIN][n_pending - 1];
    while (n_pending > 0) {
        bytes_close(&values[--n_pending]);
    }
    return last;
}

static void raise_rules(uint32_t level)
{
    for (unsigned i = 0; i < VIEWS; i++) {
        feeds[i].next[VIEW_CHAT] = next_offset;
        feed_rules(&feeds[i], VIEW_CHAT, i == PLAIN ? VIEW_RULES_9 : level);
    }
    next_offset++;
}

static void load_snapshot(void)
{
    struct snapshot_packer *packer = snapshot_packer_new(feeds[CALM].views, VIEW_CHAT, 0);
    struct snapshot_loader *loader = NULL;
    struct bytes chunks[64];
    unsigned n = 0;
    for (int rc = 1; rc != 0; n++) {
        bytes_init(&chunks[n], 1 << 20);
        rc = snapshot_packer_next(packer, 1 << 18, &chunks[n], NULL);
        assert_in_range(rc, 0, 1);
    }
    const struct snapshot *snapshot = snapshot_packer_result(packer);
    assert_int_equal(snapshot_load_begin(feeds[DISTURBED].views, snapshot, &loader, NULL), 0);
    for (unsigned i = 0; i < n; i++) {
        if (i < snapshot->chunks) {
            assert_int_equal(snapshot_load_chunk(loader, chunks[i].data, chunks[i].len, NULL), 0);
        }
        bytes_close(&chunks[i]);
    }
    assert_int_equal(snapshot_load_end(loader, NULL), 0);
    snapshot_packer_free(packer);
}

/* --- Records --- */

static void draft_message(const char *room, const char *user, uint64_t number)
{
    static char nonce[24], text[32];
    (void)snprintf(nonce, sizeof(nonce), "%llx", (unsigned long long)number);
    (void)snprintf(text, sizeof(text), "text %lld", (long long)next_offset);
    chat_draft(&d, room, CHAT_BODY(MESSAGE));
    d.message.user = T(user);
    d.message.nonce = nonce;
    d.message.text = text;
}

static int64_t say(const char *user, uint64_t nonce)
{
    draft_message("demo", user, nonce);
    return add_draft();
}

static void chatter(unsigned n)
{
    for (; n > 0; n--, now_ms += 10) {
        (void)say(users[next_offset % USERS], (uint64_t)next_offset);
    }
}

static void erase_user(const char *room, const char *user)
{
    chat_draft(&d, room, CHAT_BODY(ERASE_USER));
    message_set_text(&d.body, "user", T(user));
    for (unsigned i = 0; i < 4; i++) {
        (void)add_draft();
    }
}

static int64_t earlier_offset(void)
{
    int64_t distance = below(2U << below(15));
    return MAX(next_offset - distance, 0);
}

static void add_message(const char *room)
{
    static char long_text[CHAT_TEXT_CODEPOINTS_MAX];
    int64_t first = below(25) == 0 ? earlier_offset() : next_offset; /* a repeated one */
    draft_message(room, users[first % USERS], (uint64_t)first << 8 | erasures[first % USERS]);
    d.message.digest = below(100000);
    d.message.exempt = below(20) == 0;
    d.message.hold = T(below(60) == 0 ? "filter" : "");
    if (below(40) == 0) {
        d.message.nonce = T("");
    } else if (below(40) == 0) {
        d.message.text = memset(long_text, 'x', sizeof(long_text) - 1);
    }
    (void)add_draft();
}

static void draft_moderation(const char *room)
{
    int64_t target = earlier_offset();
    char *user = users[target % USERS];
    unsigned kind = below(40);
    if (kind < 10) {
        chat_draft(&d, room, CHAT_BODY(DELETE));
        d.delete_.offset = target;
    } else if (kind < 16) {
        chat_draft(&d, room, CHAT_BODY(RESTORE));
        d.restore.offset = target;
    } else if (kind < 19) {
        chat_draft(&d, room, CHAT_BODY(PIN));
        d.pin.target = target;
    } else if (kind == 19) {
        chat_draft(&d, room, CHAT_BODY(PURGE));
        d.purge.user = user;
    } else if (kind == 20) {
        chat_draft(&d, room, CHAT_BODY(UNDO));
        d.undo.moderator = T("mod");
    } else if (kind == 21) {
        chat_draft(&d, room, CHAT_BODY(BAN));
        d.ban.user = user;
        d.ban.seconds = below(8);
    } else if (kind == 22) {
        chat_draft(&d, room, CHAT_BODY(SET));
        d.set.setting = CHAT_UNIQUE;
        d.set.value = below(2);
    } else {
        chat_draft(&d, room, CHAT_BODY(REVIEW));
        d.review.target = target;
        d.review.allow = below(3) != 0;
    }
    message_set_text(&d.body, "by", below(3) == 0 ? user : T("mod"));
}

static void add_tip(const char *room)
{
    Weir__ChatNotice notice = WEIR__CHAT_NOTICE__INIT;
    notice.source_topic = T("ledger");
    notice.source_offset = earlier_offset();
    notice.kind = notice.text = T(CHAT_NOTICE_TIP);
    notice.user = users[below(USERS)];
    notice.tier = below(3);
    notice.expires_ms = now_ms + 60000;
    (void)add_record(room, &notice.base);
}

static void add_random(void)
{
    const char *room = below(8) == 0 ? "side" : "demo";
    unsigned kind = below(2000);
    if (kind == 0) {
        unsigned user = below(USERS);
        erasures[user]++;
        erase_user(room, users[user]);
    } else if (kind == 1) {
        Weir__ChatExpire expire = WEIR__CHAT_EXPIRE__INIT;
        expire.age_ms = 30000;
        (void)add_record(room, &expire.base);
    } else if (kind == 2) {
        Weir__ChatDropReplay drop = WEIR__CHAT_DROP_REPLAY__INIT;
        drop.from_ms = now_ms - below(800000);
        drop.to_ms = drop.from_ms + 2LL * CHAT_STEP_MS - 1;
        (void)add_record(room, &drop.base);
    } else if (kind < 20) {
        add_tip(room);
    } else if (kind < 130) {
        draft_moderation(room);
        (void)add_draft();
    } else {
        add_message(room);
    }
}

/* --- Comparing --- */

static int digest_item(void *data, const struct chat_item *item)
{
    uint32_t *digest = data;
    uint8_t packed[8192];
    const int64_t numbers[] = {item->offset, item->append_ms, item->flags, item->badge.expires_ms};
    const char *by = item->deleted_by != NULL ? item->deleted_by : "-";
    *digest = crc32c(*digest, numbers, sizeof(numbers));
    *digest = crc32c(*digest, by, strlen(by));
    *digest = crc32c(*digest, packed, protobuf_c_message_pack(item->record, packed));
    return 0;
}

static uint32_t digest_samples(struct views *v, const char *room)
{
    uint64_t seed = (uint64_t)next_offset;
    int64_t kept_from = 0;
    assert_int_equal(chat_kept_from(v, room, &kept_from), 0);
    uint32_t sum = (uint32_t)kept_from;
    assert_int_equal(chat_before(v, room, INT64_MAX, 40, digest_item, &sum), 0);
    assert_int_equal(chat_before(v, room, kept_from + 3, 40, digest_item, &sum), 0);
    assert_int_equal(chat_messages_of(v, room, users[draw(&seed, USERS)], digest_item, &sum), 0);
    for (unsigned bits = 0; bits < 16; bits += 2) {
        int64_t at = next_offset - draw(&seed, 4U << bits), ms = now_ms - draw(&seed, 64U << bits);
        assert_int_equal(chat_at(v, room, at, digest_item, &sum), 0);
        assert_int_equal(chat_before(v, room, at, 20, digest_item, &sum), 0);
        assert_int_equal(chat_from(v, room, at, 20, digest_item, &sum), 0);
        assert_int_equal(chat_replay(v, room, ms, ms + 1100, bits % 4 == 0, digest_item, &sum), 0);
    }
    return sum;
}

struct census {
    uint32_t digest; /* of what does not depend on the layout */
    unsigned keys[256], texts;
};

static int count_key(void *data, const struct raw_entry *kv)
{
    struct census *c = data;
    bool is_level = kv->key[0] == 0xff && kv->key[1] == 'r';
    c->keys[kv->key[0]]++;
    for (size_t i = 0; i + 5 <= kv->value_len; i++) {
        c->texts += kv->value[i] == 't' && memcmp(kv->value + i, "text ", 5) == 0;
    }
    if (strchr("dikmt", kv->key[0]) == NULL && !is_level) {
        c->digest = crc32c(crc32c(c->digest, kv->key, kv->key_len), kv->value, kv->value_len);
    }
    return 0;
}

static void scan_keys(unsigned view, const char *prefix, raw_entry_cb cb, void *data)
{
    struct fold_txn *txn = NULL;
    assert_int_equal(views_read_begin(feeds[view].views, VIEW_CHAT, 0, &txn), 0);
    assert_int_equal(fold_scan(txn, prefix, strlen(prefix), false, cb, data), 0);
    views_read_end(txn);
}

static struct census census_of(unsigned view)
{
    struct census c = {0};
    struct views *v = feeds[view].views;
    scan_keys(view, "", count_key, &c);
    assert_int_equal(chat_from(v, "demo", 0, UINT32_MAX, digest_item, &c.digest), 0);
    assert_int_equal(chat_before(v, "side", INT64_MAX, UINT32_MAX, digest_item, &c.digest), 0);
    assert_int_equal(chat_replay(v, "demo", 0, INT64_MAX, false, digest_item, &c.digest), 0);
    return c;
}

static uint64_t hash_of(unsigned view)
{
    uint8_t hash[32];
    assert_int_equal(views_hash(feeds[view].views, VIEW_CHAT, 0, hash, NULL), 0);
    return load_be64(hash);
}

static void compare_all(void)
{
    const struct census plain = census_of(PLAIN), calm = census_of(CALM);
    assert_int_equal(plain.digest, calm.digest);
    assert_int_equal(plain.texts, calm.texts);
    assert_int_equal(hash_of(CALM), hash_of(DISTURBED));
}

/* --- Tests --- */

static int set_up(void **state)
{
    (void)state;
    for (unsigned i = 0; i < VIEWS; i++) {
        feed_open(&feeds[i]);
        feeds[i].on_event = keep_result;
    }
    for (unsigned i = 0; i < USERS; i++) {
        (void)snprintf(users[i], sizeof(users[i]), "u%u", i * 7919 % 100000);
        erasures[i] = 0;
    }
    next_offset = n_pending = 0;
    now_ms = START_MS;
    record_seed = fault_seed = 1;
    raise_rules(VIEW_RULES_9);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (unsigned i = 0; i < VIEWS; i++) {
        feed_close(&feeds[i]);
    }
    return 0;
}

static void play_round(unsigned round)
{
    static const uint32_t pauses_ms[] = {10, 20, 12, 160, 15, 25, 10, 600, 14};
    while (n_pending < ROUND) {
        now_ms += below(pauses_ms[round % 9]);
        add_random();
    }
    if (round % 12 == 10) {
        chat_draft(&d, "side", round < 20 ? CHAT_BODY(PURGE) : CHAT_BODY(ERASE));
        message_set_text(&d.body, "by", T("other"));
        for (unsigned i = 0; i < (round < 20 ? 1 : 6); i++) {
            (void)add_draft();
        }
    }
    (void)fold_pending();
    const char *room = round % 4 == 0 ? "side" : "demo";
    assert_int_equal(digest_samples(feeds[PLAIN].views, room),
                     digest_samples(feeds[DISTURBED].views, room));
}

/* WEIR_SEED chooses other records. */
static void random_records__give_the_same_results_in_both_layouts(void **state)
{
    const char *seed = getenv("WEIR_SEED");
    (void)state;
    record_seed = fault_seed = seed != NULL ? strtoull(seed, NULL, 10) : 1;
    for (unsigned round = 1; round <= ROUNDS; round++) {
        play_round(round);
        if (round == 4) {
            raise_rules(CHAT_BLOCK_RULES);
        } else if (round % 18 == 0) {
            compare_all();
        } else if (round % 10 == 0) {
            feed_reopen(&feeds[DISTURBED]);
        } else if (round == 3 || round == 19) {
            feed_reopen(&feeds[DISTURBED]); /* RocksDB skips wiped keys faster in a file */
            load_snapshot();
        } else if (round % 3 == 0) {
            views_flush(feeds[DISTURBED].views);
        }
    }
    if (seed == NULL) { /* neither layout may ever change */
        assert_int_equal(hash_of(PLAIN), 0xb5fbb1beb5ab8466);
        assert_int_equal(hash_of(CALM), 0xc9535f0ebe770b0d);
    }
}

static void full_room__needs_few_keys_and_knows_exactly_its_kept_nonces(void **state)
{
    int64_t kept_from = 0;
    (void)state;
    raise_rules(CHAT_BLOCK_RULES);
    chatter(CHAT_KEPT_MAX + 1);
    (void)fold_pending();
    const struct census c = census_of(CALM);
    assert_in_range(c.keys['m'] + c.keys['d'] + c.keys['i'], 1, CHAT_KEPT_MIN / 10);
    assert_int_equal(chat_kept_from(feeds[CALM].views, "demo", &kept_from), 0);
    (void)say(users[kept_from % USERS], (uint64_t)kept_from);
    assert_int_equal(fold_pending().detail, kept_from);
    (void)say(users[(kept_from - 1) % USERS], (uint64_t)kept_from - 1);
    assert_int_equal(fold_pending().verdict, VERDICT_OK);
}

static void equal_tags__are_no_duplicates(void **state)
{
    static uint16_t nonce_of[1 << 20];
    const uint64_t spread = 0x9e3779b97f4a7c15U;
    uint16_t first = 0, second = 0;
    (void)state;
    while (first == 0) {
        draft_message("demo", "ann", ++second * spread);
        uint16_t *known = &nonce_of[chat_tag_of("ann", d.message.nonce) % (1 << 20)];
        first = *known;
        *known = second;
    }
    raise_rules(CHAT_BLOCK_RULES);
    chatter(200);
    int64_t offset = say("ann", first * spread);
    (void)say("ann", second * spread);
    assert_int_equal(fold_pending().verdict, VERDICT_OK);
    (void)say("ann", first * spread);
    (void)say("ann", second * spread);
    assert_int_equal(fold_pending().detail, offset + 1);
}

static void equal_author_bits__spare_the_other_user(void **state)
{
    char other[16] = "bob";
    (void)state;
    for (unsigned i = 0; (chat_tag_of(other, "") ^ chat_tag_of("ann", "")) >> 20 != 0; i++) {
        (void)snprintf(other, sizeof(other), "bob%u", i);
    }
    raise_rules(CHAT_BLOCK_RULES);
    for (unsigned i = 0; i < 600; i++, now_ms += 900) { /* more than one record erases */
        chatter(10);
        (void)say("ann", i);
        (void)say(other, i);
    }
    erase_user("demo", "ann");
    (void)fold_pending();
    compare_all();
}

/* The failed batch erases a tag, and then builds a filter. */
static void failed_batch__leaves_no_filter(void **state)
{
    (void)state;
    raise_rules(CHAT_BLOCK_RULES);
    chatter(200);
    (void)say("ann", 1);
    (void)fold_pending();
    feed_reopen(&feeds[DISTURBED]);
    erase_user("demo", "ann");
    chatter(CHAT_BLOCK_ITEMS);
    (void)say("ann", 1);
    struct views *v = feeds[DISTURBED].views;
    struct chat_memory *memory = views_state(v, VIEW_CHAT);
    for (unsigned step = steps_left = 1; fold_in(DISTURBED, 0, n_pending) != 0;
         steps_left = ++step) {
        struct chat_forecast forecast;
        assert_int_equal(chat_forecast(v, "demo", &d.message, now_ms, true, &forecast), 0);
        assert_int_equal(forecast.verdict, VERDICT_DUPLICATE);
        lru_clear(&memory->filters);
    }
    assert_int_not_equal(steps_left, 0);
    steps_left = 0;
    assert_int_equal(fold_pending().verdict, VERDICT_OK);
    compare_all();
}

static void replay__continues_in_a_dropped_second(void **state)
{
    Weir__ChatDropReplay drop = WEIR__CHAT_DROP_REPLAY__INIT;
    (void)state;
    raise_rules(CHAT_BLOCK_RULES);
    chatter(205);
    drop.to_ms = now_ms + CHAT_STEP_MS;
    (void)add_record("demo", &drop.base);
    chatter(5);
    (void)fold_pending();
    compare_all();
}

static void snapshot__leaves_no_filter(void **state)
{
    (void)state;
    raise_rules(CHAT_BLOCK_RULES);
    chatter(200);
    (void)fold_pending();
    int64_t offset = say("ann", 1);
    assert_int_equal(fold_in(CALM, 0, 1), 0);
    load_snapshot();
    (void)say("ann", 1);
    assert_int_equal(fold_in(DISTURBED, 1, 1), 0);
    assert_int_equal(fold_pending().detail, offset);
}

static void filters__stay_within_their_limit_and_are_optional(void **state)
{
    struct chat_memory *memory = views_state(feeds[CALM].views, VIEW_CHAT);
    (void)state;
    memory->filters.bytes_max = 1 << 20;
    for (uint32_t i = 0; i < 1000; i++) {
        assert_non_null(tag_filter_new(&memory->filters, i, users[i % USERS], CHAT_KEPT_MAX));
        assert_non_null(tag_filter_find(&memory->filters, 0, users[0]));
        assert_in_range(memory->filters.bytes, 1, 1 << 20);
    }
    memory->filters.bytes_max = 0;
    raise_rules(CHAT_BLOCK_RULES);
    play_round(1);
    compare_all();
}

static int put_value(void *out, const struct raw_entry *kv)
{
    bytes_put(out, kv->key, kv->key_len);
    bytes_put(out, kv->value, kv->value_len);
    return 0;
}

static int put_block(void *out, const struct raw_entry *kv)
{
    return chat_is_block(kv->value, kv->value_len) ? put_value(out, kv) : 0;
}

/* The file has keys and values of a page, a room, a closed block, an open one, and runs. */
static void layout__is_unchanged(void **state)
{
    uint8_t golden[8192];
    struct bytes stored;
    (void)state;
    raise_rules(CHAT_BLOCK_RULES);
    chatter(135);
    (void)fold_pending();
    bytes_init(&stored, sizeof(golden));
    scan_keys(CALM, "i", put_value, &stored);
    scan_keys(CALM, "k", put_value, &stored);
    scan_keys(CALM, "m", put_block, &stored);
    scan_keys(CALM, "t", put_value, &stored);
    FILE *file = fopen(GOLDEN, "rb");
    assert_non_null(file);
    assert_int_equal(fread(golden, 1, sizeof(golden), file), stored.len);
    (void)fclose(file);
    assert_memory_equal(golden, stored.data, stored.len);
    bytes_close(&stored);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(random_records__give_the_same_results_in_both_layouts),
        TEST(full_room__needs_few_keys_and_knows_exactly_its_kept_nonces),
        TEST(equal_tags__are_no_duplicates),
        TEST(equal_author_bits__spare_the_other_user),
        TEST(failed_batch__leaves_no_filter),
        TEST(replay__continues_in_a_dropped_second),
        TEST(snapshot__leaves_no_filter),
        TEST(filters__stay_within_their_limit_and_are_optional),
        TEST(layout__is_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
