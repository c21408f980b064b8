/* Deleted text leaves every key and value of the chat view. */
#include <stdio.h>
#include <string.h>

#include "../feed.h"
#include "base/crc32c.h"
#include "proto/messages.h"
#include "views/chat/erasure.h"
#include "views/chat/replay.h"
#include "views/chat/room.h"
#include "views/chat/settings.h"
#include "views/lifecycle/lifecycle.h"
#include "views/migrate.h"
#include "views/record.h"
#include "views/schema/raw.h"

#define T(text)     message_text(text)
#define OK(verdict) assert_int_equal(verdict, VERDICT_OK)
#define WEEK_MS     ((int64_t)CHAT_DELETED_MS)

static struct feed f;
static struct chat_draft d;
static unsigned n_nonces;

/* --- Counts the fold's steps, and lets one of them fail --- */

static unsigned steps, failing_step, writes;
static bool with_failures;
static struct lifecycle_broadcast broadcasts[2]; /* newest first */
static unsigned n_broadcasts;

static struct deletions {
    uint32_t crc;  /* of each deleted key and the offset of its record, in order */
    char tags[32]; /* of their tables, without the engine's */
} deletions;

static void note_deletion(const char *key, size_t len)
{
    uint8_t offset[8];
    store_be64(offset, (uint64_t)f.next[VIEW_CHAT]);
    deletions.crc = crc32c(crc32c(deletions.crc, offset, sizeof(offset)), key, len);
    if (key[0] != '\xff' && strchr(deletions.tags, key[0]) == NULL) {
        deletions.tags[strlen(deletions.tags)] = key[0];
    }
}

__typeof__(fold_read) __real_fold_read, __wrap_fold_read;
__typeof__(fold_put) __real_fold_put, __wrap_fold_put;
__typeof__(fold_delete) __real_fold_delete, __wrap_fold_delete;
__typeof__(fold_alloc) __real_fold_alloc, __wrap_fold_alloc;
__typeof__(lifecycle_broadcasts_with_trash) __wrap_lifecycle_broadcasts_with_trash;

int __wrap_fold_read(struct fold_txn *txn, const void *key, size_t n, const uint8_t **value,
                     size_t *len)
{
    return ++steps == failing_step ? WEIR_EIO : __real_fold_read(txn, key, n, value, len);
}

int __wrap_fold_put(struct fold_txn *txn, const void *key, size_t n, const void *value, size_t len)
{
    writes++;
    return ++steps == failing_step ? WEIR_ENOMEM : __real_fold_put(txn, key, n, value, len);
}

int __wrap_fold_delete(struct fold_txn *txn, const void *key, size_t n)
{
    note_deletion(key, n);
    writes++;
    return ++steps == failing_step ? WEIR_ENOMEM : __real_fold_delete(txn, key, n);
}

void *__wrap_fold_alloc(struct fold_txn *txn, size_t size)
{
    return ++steps == failing_step ? NULL : __real_fold_alloc(txn, size);
}

int __wrap_lifecycle_broadcasts_with_trash(struct views *views, const char *channel,
                                           lifecycle_broadcast_cb cb, void *data)
{
    int rc = 0;
    (void)views;
    (void)channel;
    for (unsigned i = 0; rc == 0 && i < n_broadcasts; i++) {
        rc = cb(data, &broadcasts[i]);
    }
    return rc;
}

/* --- Records --- */

static void pack(struct bytes *out, const ProtobufCMessage *body)
{
    char key[RECORD_KEY_MAX];
    bytes_init(out, 1024);
    record_pack(VIEW_CHAT, "demo", body, out, key);
}

/* With failures, each step fails once before the record is folded. */
static enum verdict fold(const ProtobufCMessage *body)
{
    struct bytes b;
    struct error err;
    pack(&b, body);
    f.now_ms += 1000;
    const struct batch_record r = {.offset = LOG_OFFSET(f.next[VIEW_CHAT]++),
                                   .timestamp_ms = f.now_ms,
                                   .key_len = -1,
                                   .value = b.data,
                                   .value_len = (int32_t)b.len};
    for (failing_step = with_failures, steps = writes = 0;
         views_feed(f.views, VIEW_CHAT, 0, &r, 1, &err) != 0; failing_step++, steps = writes = 0) {
        assert_in_range(failing_step, 1, steps);
    }
    assert_true(!with_failures || failing_step > steps);
    failing_step = 0;
    f.offset = r.offset.v;
    bytes_close(&b);
    return f.verdict;
}

static void draft(const char *user, const char *text)
{
    static char nonce[24];
    (void)snprintf(nonce, sizeof(nonce), "%u", n_nonces++);
    chat_draft(&d, "demo", CHAT_BODY(MESSAGE));
    d.message.user = T(user);
    d.message.text = T(text);
    d.message.nonce = nonce;
}

static int64_t send_draft(void)
{
    OK(fold(&d.body));
    return f.offset;
}

static int64_t say(const char *user, const char *text)
{
    draft(user, text);
    return send_draft();
}

static int64_t say_held(const char *user, const char *text)
{
    draft(user, text);
    d.message.hold = T("filter");
    return send_draft();
}

static enum verdict delete_message(const char *by, int64_t offset)
{
    chat_draft(&d, "demo", CHAT_BODY(DELETE));
    d.delete_.by = T(by);
    d.delete_.offset = offset;
    return fold(&d.body);
}

static enum verdict restore(const char *by, int64_t offset, const char *text)
{
    chat_draft(&d, "demo", CHAT_BODY(RESTORE));
    d.restore.by = T(by);
    d.restore.offset = offset;
    d.restore.text = T(text);
    return fold(&d.body);
}

static void pin(const char *by, int64_t target)
{
    chat_draft(&d, "demo", CHAT_BODY(PIN));
    d.pin.by = T(by);
    d.pin.target = target;
    OK(fold(&d.body));
}

static void purge(const char *by, const char *user)
{
    chat_draft(&d, "demo", CHAT_BODY(PURGE));
    d.purge.by = T(by);
    d.purge.user = T(user);
    OK(fold(&d.body));
}

static int64_t review(int64_t target, bool allow)
{
    chat_draft(&d, "demo", CHAT_BODY(REVIEW));
    d.review.by = T("mod");
    d.review.target = target;
    d.review.allow = allow;
    return send_draft();
}

static void undo(const char *moderator)
{
    chat_draft(&d, "demo", CHAT_BODY(UNDO));
    d.undo.by = T("owner");
    d.undo.moderator = T(moderator);
    OK(fold(&d.body));
}

/* Returns the number of records. */
static unsigned expire(void)
{
    Weir__ChatExpire m = WEIR__CHAT_EXPIRE__INIT;
    int64_t due_ms = 0;
    unsigned n = 0;
    m.age_ms = WEEK_MS;
    for (; chat_expiry_due(f.views, 0, WEEK_MS, &due_ms) == 0 && due_ms <= f.now_ms; n++) {
        OK(fold(&m.base));
        assert_in_range(writes, 1, 1000);
    }
    return n;
}

static unsigned erase_user(const char *user)
{
    Weir__ChatEraseUser m = WEIR__CHAT_ERASE_USER__INIT;
    char room[NAME_LEN_MAX + 1];
    unsigned n = 0;
    m.user = T(user);
    for (; chat_room_of_writer_in(f.views, 0, user, room) == 0; n++) {
        assert_string_equal(room, "demo");
        OK(fold(&m.base));
        assert_in_range(writes, 1, 1000);
    }
    return n;
}

static void drop_unused(void)
{
    struct chat_span span;
    while (chat_replay_unused(f.views, "demo", f.now_ms + CHAT_STEP_MS, &span) == 0) {
        Weir__ChatDropReplay m = WEIR__CHAT_DROP_REPLAY__INIT;
        m.from_ms = span.from_ms;
        m.to_ms = span.to_ms;
        OK(fold(&m.base));
        assert_in_range(writes, 1, 1000);
    }
}

/* Other people write until all earlier events have left the newest ones. */
static void flood(void)
{
    static struct bytes records[CHAT_KEPT_MAX + 1];
    for (unsigned i = 0; i <= CHAT_KEPT_MAX; i++) {
        char user[16];
        (void)snprintf(user, sizeof(user), "u%u", i);
        draft(user, "hello");
        pack(&records[i], &d.body);
    }
    feed_many(&f, VIEW_CHAT, records, CHAT_KEPT_MAX + 1);
}

static void upgrade(void)
{
    feed_rules(&f, VIEW_CHAT, VIEW_RULES_9);
    while (views_migrating(f.views, VIEW_CHAT, 0)) {
        writes = 0;
        feed_migrate(&f, VIEW_CHAT);
        assert_in_range(writes, 1, 1000);
    }
}

/* --- Queries --- */

struct search {
    const char *text;
    unsigned n;
};

static int count_one(void *data, const struct raw_entry *kv)
{
    struct search *s = data;
    s->n +=
        memmem(kv->key, kv->key_len, s->text, strlen(s->text)) != NULL ||
        (kv->value_len > 0 && memmem(kv->value, kv->value_len, s->text, strlen(s->text)) != NULL);
    return 0;
}

/* Keys of the whole partition that have the text. */
static unsigned copies(const char *text)
{
    struct search s = {text, 0};
    struct fold_txn *txn = NULL;
    assert_int_equal(views_read_begin(f.views, VIEW_CHAT, 0, &txn), 0);
    assert_int_equal(fold_scan(txn, "", 0, false, count_one, &s), 0);
    views_read_end(txn);
    return s.n;
}

static int has_text(void *text, const struct chat_item *item)
{
    return item->deleted_by == NULL && strcmp(chat_field(item->record, "text"), text) == 0;
}

static bool shows(int64_t offset, const char *text)
{
    return chat_at(f.views, "demo", offset, has_text, T(text)) == 1;
}

static void take_pin(void *target, const struct chat_state *state)
{
    *(int64_t *)target = state->pin != NULL ? state->pin->target : -1;
}

static int64_t pinned(void)
{
    int64_t target = -1;
    assert_int_equal(chat_state(f.views, "demo", "", take_pin, &target), 0);
    return target;
}

/* --- Tests --- */

static int setup_released(void **state)
{
    (void)state;
    feed_open(&f);
    with_failures = true;
    n_broadcasts = n_nonces = 0;
    feed_rules(&f, VIEW_CHAT, VIEW_RULES_7);
    return 0;
}

static int setup(void **state)
{
    (void)setup_released(state);
    upgrade();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    feed_close(&f);
    return 0;
}

/* It is held, allowed, pinned, deleted, restored, unpinned, and pinned by an undo. */
static int64_t say_with_history(const char *user, const char *text)
{
    int64_t offset = review(say_held(user, text), true);
    OK(delete_message("mod", offset));
    OK(restore("mod", offset, text));
    pin("mod", offset);
    pin("bad", -1);
    OK(delete_message("bad", offset));
    undo("bad");
    assert_true(shows(offset, text));
    assert_int_equal(pinned(), offset);
    return offset;
}

static void author__removes_the_text_at_once(void **state)
{
    (void)state;
    int64_t offset = say_with_history("ann", "secret");
    assert_int_equal(copies("secret"), 1);
    OK(delete_message("ann", offset));
    assert_int_equal(copies("secret"), 0);
    assert_int_equal(pinned(), -1);
    assert_int_equal(restore("ann", offset, "secret"), VERDICT_FENCED);
    undo("mod");
    (void)say("ann", "secret");
    (void)say_held("ann", "secret");
    draft("ann", "secret");
    d.message.nonce = T("");
    (void)send_draft();
    purge("ann", "ann");
    assert_int_equal(copies("secret"), 0);
}

static void author_who_moderates__can_undo_for_a_minute(void **state)
{
    (void)state;
    draft("mod", "secret");
    d.message.exempt = true;
    int64_t offset = send_draft();
    OK(delete_message("mod", offset));
    assert_int_equal(expire(), 0);
    OK(restore("mod", offset, "secret"));
    assert_true(shows(offset, "secret"));
    OK(delete_message("mod", offset));
    f.now_ms += CHAT_UNDO_MS;
    assert_int_equal(expire(), 1);
    assert_int_equal(copies("secret"), 0);
}

static void moderator__can_restore_until_the_text_expires(void **state)
{
    Weir__ChatExpire early = WEIR__CHAT_EXPIRE__INIT;
    (void)state;
    int64_t deleted = say_with_history("ann", "secret"), restored = say("bob", "innocent");
    int64_t purged = say("eve", "secret");
    OK(delete_message("mod", deleted));
    OK(delete_message("mod", restored));
    purge("other", "eve");
    (void)review(say_held("ann", "secret"), false);
    f.now_ms += WEEK_MS - 60000;
    early.age_ms = WEEK_MS;
    assert_int_equal(fold(&early.base), VERDICT_NOT_FOUND);
    assert_int_equal(copies("secret"), 3);
    OK(restore("mod", restored, "innocent"));
    f.now_ms += 60000;
    assert_int_equal(expire(), 1);
    assert_int_equal(copies("secret"), 0);
    assert_true(shows(restored, "innocent"));
    assert_int_equal(restore("mod", deleted, "forged"), VERDICT_NOT_FOUND);
    undo("other");
    assert_false(shows(purged, ""));
    early.age_ms = 0;
    assert_int_equal(fold(&early.base), VERDICT_MALFORMED);
}

static void say_in_every_way(const char *user, const char *text)
{
    (void)say_with_history(user, text);
    (void)say(user, text);
    OK(delete_message("mod", say(user, text)));
    (void)review(say_held(user, text), false);
    (void)say_held(user, text);
    draft(user, text);
    d.message.nonce = T("");
    (void)send_draft();
}

static void deleted_user__loses_all_words_and_nobody_else_does(void **state)
{
    (void)state;
    say_in_every_way("bob", "public");
    say_in_every_way("ann", "secret");
    assert_int_equal(erase_user("ann"), 1);
    assert_int_equal(copies("secret"), 0);
    assert_int_equal(copies("public"), 6);
    assert_int_equal(pinned(), -1);
    (void)say("ann", "secret"); /* it was on its way */
    assert_int_equal(erase_user("ann"), 1);
    assert_int_equal(copies("secret"), 0);
}

static enum verdict tip(const char *user, const char *currency, const char *message)
{
    Weir__ChatTip details = WEIR__CHAT_TIP__INIT;
    Weir__ChatNotice notice = WEIR__CHAT_NOTICE__INIT;
    details.currency = T(currency);
    details.message = T(message);
    notice.source_topic = T("ledger");
    notice.source_offset = f.next[VIEW_CHAT];
    notice.kind = notice.text = T(CHAT_NOTICE_TIP);
    notice.user = T(user);
    notice.tip = &details;
    return fold(&notice.base);
}

static void tip__loses_its_message_with_its_text(void **state)
{
    (void)state;
    feed_rules(&f, VIEW_CHAT, VIEW_RULES_16);
    assert_int_equal(tip("ann", "euro", "secret"), VERDICT_MALFORMED);
    OK(tip("ann", "eur", "secret"));
    OK(tip("bob", "eur", "rude"));
    OK(delete_message("mod", f.offset));
    assert_int_equal(copies("secret") + copies("rude"), 2);
    f.now_ms += WEEK_MS;
    assert_int_equal(expire(), 1);
    assert_int_equal(copies("rude"), 0);
    assert_int_equal(copies("secret"), 1);
}

static void much_text__takes_several_records(void **state)
{
    (void)state;
    with_failures = false;
    for (unsigned i = 0; i < 600; i++) {
        (void)say("ann", "secret");
        (void)say("bob", "rude");
    }
    purge("mod", "bob");
    f.now_ms += WEEK_MS;
    assert_true(erase_user("ann") > 1);
    assert_true(expire() > 1);
    assert_int_equal(copies("secret") + copies("rude"), 0);
}

static void fill_room(void)
{
    char *options[] = {T("yes"), T("no")};
    for (unsigned i = 0; i < 1000; i++) {
        (void)say("bob", "old");
    }
    flood();
    f.now_ms += WEEK_MS;
    say_in_every_way("ann", "secret");
    say_in_every_way("bob", "public");
    for (unsigned i = 0; i < 600; i++) {
        (void)say("ann", "secret");
    }
    chat_draft(&d, "demo", CHAT_BODY(BAN));
    d.ban.user = T("eve");
    d.ban.by = T("mod");
    (void)send_draft();
    chat_draft(&d, "demo", CHAT_BODY(SET));
    d.set.setting = CHAT_UNIQUE;
    d.set.value = 1;
    d.set.by = T("mod");
    (void)send_draft();
    (void)say("bob", "unique");
    chat_draft(&d, "demo", CHAT_BODY(CONTEST));
    d.contest.kind = d.contest.title = T("poll");
    d.contest.options = options;
    d.contest.n_options = 2;
    d.contest.seconds = 60;
    d.contest.by = T("mod");
    (void)send_draft();
    chat_draft(&d, "demo", CHAT_BODY(WATCH));
    d.watch.user = T("ann");
    (void)send_draft();
    chat_draft(&d, "demo", CHAT_BODY(EMOTE));
    d.emote.name = T("wave");
    (void)send_draft();
}

static void assert_state(uint64_t start_of_hash)
{
    uint8_t hash[32];
    assert_int_equal(views_hash(f.views, VIEW_CHAT, 0, hash, NULL), 0);
    assert_int_equal(load_be64(hash), start_of_hash);
}

/* The expected values are those of 0.4, whose nodes must have the same state after each record. */
static void erasure__deletes_the_keys_in_the_released_order(void **state)
{
    (void)state;
    with_failures = false;
    feed_rules(&f, VIEW_CHAT, VIEW_RULES_14);
    fill_room();

    deletions = (struct deletions){0};
    assert_int_equal(erase_user("ann"), 3);
    assert_string_equal(deletions.tags, "qdyr");
    assert_int_equal(deletions.crc, 0x9e9f1b27);
    assert_state(0x80043a5b1c87ccec);

    deletions = (struct deletions){0};
    Weir__ChatErase erase = WEIR__CHAT_ERASE__INIT;
    erase.by = T("owner");
    for (unsigned i = 0; i < 4; i++) {
        OK(fold(&erase.base));
    }
    assert_string_equal(deletions.tags, "mirclqdytvabsuegpxw"); /* blocks come first */
    assert_int_equal(deletions.crc, 0xc7f332b8);
    assert_state(0xe4984cc2b77def5d);
}

static void migration__removes_what_was_deleted_before_it(void **state)
{
    (void)state;
    with_failures = false;
    OK(delete_message("ann", say_with_history("ann", "withdrawn")));
    int64_t moderated = say_with_history("bob", "moderated");
    OK(delete_message("mod", moderated));
    flood();
    OK(delete_message("ann", say_with_history("ann", "withdrawn")));
    say_in_every_way("eve", "secret");
    int64_t old_pin = say("joe", "house rules");
    f.now_ms += WEEK_MS;
    pin("mod", old_pin);
    flood();
    assert_true(copies("withdrawn") > 2);
    upgrade();
    assert_int_equal(copies("withdrawn"), 0);
    assert_int_equal(expire(), 0);
    assert_int_equal(copies("moderated"), 1);
    assert_int_equal(erase_user("eve"), 1);
    assert_int_equal(copies("secret"), 0);
    f.now_ms += WEEK_MS;
    assert_int_equal(expire(), 1);
    assert_int_equal(copies("moderated"), 0);
    assert_true(pinned() == old_pin && shows(old_pin, "house rules"));
    assert_int_equal(copies("house rules"), 1);
}

static void migration__keeps_a_pin_whose_message_is_gone(void **state)
{
    (void)state;
    feed_close(&f);
    feed_open(&f);
    feed_rules(&f, VIEW_CHAT, VIEW_RULES_6); /* without replays */
    int64_t offset = say("joe", "house rules");
    pin("mod", offset);
    flood();
    assert_false(shows(offset, "house rules"));
    upgrade();
    assert_true(pinned() == offset && shows(offset, "house rules"));
    assert_int_equal(erase_user("joe"), 1);
    assert_int_equal(copies("house rules"), 0);
}

static int count_item(void *n, const struct chat_item *item)
{
    (void)item;
    ++*(unsigned *)n;
    return 0;
}

static unsigned replayed(void)
{
    unsigned n = 0;
    assert_int_equal(chat_replay(f.views, "demo", 0, INT64_MAX, false, count_item, &n), 0);
    return n;
}

static void replay__stays_only_for_existing_recordings(void **state)
{
    const int64_t hour_ms = 3600000;
    char room[NAME_LEN_MAX + 1] = "";
    (void)state;
    (void)say("ann", "offline");
    int64_t kept = say("ann", "house rules");
    pin("mod", kept);
    pin("bad", -1);
    broadcasts[1].started_ms = f.now_ms += hour_ms;
    (void)say("ann", "recorded");
    broadcasts[1].ended_ms = f.now_ms;
    f.now_ms += hour_ms;
    (void)say("ann", "offline");
    flood();
    int64_t recent = say("ann", "recent");
    broadcasts[0] = (struct lifecycle_broadcast){.started_ms = f.now_ms += hour_ms};
    (void)say("ann", "running");
    n_broadcasts = 2;
    with_failures = false;
    drop_unused();
    assert_int_equal(replayed(), 2);
    assert_int_equal(copies("offline"), 0);
    assert_true(shows(recent, "recent"));
    undo("bad");
    assert_true(pinned() == kept && shows(kept, "house rules"));

    n_broadcasts = 1;
    with_failures = true;
    drop_unused();
    assert_int_equal(copies("recorded"), 0);
    assert_int_equal(replayed(), 1);
    assert_int_equal(chat_replay_next_room(f.views, 0, room), 0);
    assert_string_equal(room, "demo");
    assert_int_equal(chat_replay_next_room(f.views, 0, room), WEIR_ENOTFOUND);
}

#define TEST(name, setup) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(author__removes_the_text_at_once, setup),
        TEST(author_who_moderates__can_undo_for_a_minute, setup),
        TEST(moderator__can_restore_until_the_text_expires, setup),
        TEST(deleted_user__loses_all_words_and_nobody_else_does, setup),
        TEST(tip__loses_its_message_with_its_text, setup),
        TEST(much_text__takes_several_records, setup),
        TEST(erasure__deletes_the_keys_in_the_released_order, setup),
        TEST(migration__removes_what_was_deleted_before_it, setup_released),
        TEST(migration__keeps_a_pin_whose_message_is_gone, setup_released),
        TEST(replay__stays_only_for_existing_recordings, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
