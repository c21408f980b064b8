/* Old records must fold to the same state as ever, so a hash here never changes. A new layout needs
 * a level of fold rules and a migration (views/migrate.h). */
#include "feed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "views/priv.h"
#include "views/schema/walk.h"

#define FILE_BYTES_MAX 65536

static void verdict_put(struct feed *f, const struct view_event *event)
{
    char *text = f->data;
    size_t n = strlen(text);
    text[n] = (char)('0' + event->verdict);
    text[n + 1] = '\0';
}

/* A file is a sequence of: le16 length, le16 milliseconds since the last record, record. */
static void feed_file(struct feed *f, enum view_topic topic, const char *path)
{
    static uint8_t data[FILE_BYTES_MAX];
    struct cursor c;
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    cursor_init(&c, data, fread(data, 1, sizeof(data), file));
    (void)fclose(file);
    while (cursor_left(&c) > 0) {
        size_t len = cursor_le16(&c);
        f->now_ms += cursor_le16(&c);
        const uint8_t *value = cursor_take(&c, len);
        assert_true(cursor_ok(&c));
        feed_raw(f, topic, value, len);
    }
}

static int refuse_unknown(void *data, const struct walked_entry *entry, struct error *err)
{
    (void)data;
    (void)err;
    return entry->kv.parts == NULL;
}

static void check(enum view_topic topic, uint32_t level, const char *path, const char *verdicts,
                  const char *want)
{
    struct feed f;
    struct error err;
    uint8_t hash[32];
    char hex[65], got[128] = "";
    feed_open(&f);
    if (level > VIEW_RULES_1) {
        feed_rules(&f, topic, level);
    }
    f.on_event = verdict_put;
    f.data = got;
    feed_file(&f, topic, path);
    assert_string_equal(got, verdicts);
    assert_int_equal(views_hash(f.views, topic, 0, hash, &err), 0);
    for (unsigned i = 0; i < 32; i++) {
        (void)snprintf(hex + 2 * i, 3, "%02x", hash[i]);
    }
    assert_string_equal(hex, want);
    const struct schema_walk walk = {
        .store = f.views->store, .topic = topic, .visit = refuse_unknown};
    assert_int_equal(schema_walk(&walk, 0, &err), 0);
    feed_close(&f);
}

static void accounts__folds_old_records_unchanged(void **state)
{
    (void)state;
    check(VIEW_ACCOUNTS, VIEW_RULES_1, "tests/golden/views/accounts_v1.bin", "02010200030030311",
          "377673e14dd27f3465c4aa0ae76c89a7a514c14dedeb5ab090bea830c3db533b");
}

static void chat__folds_old_records_unchanged(void **state)
{
    (void)state;
    check(VIEW_CHAT, VIEW_RULES_1, "tests/golden/views/chat_v1.bin", "06000009905005030230600011",
          "08ca4223d711de34a382ea7d015a0cbdc7c550cea930f49247ce0c9e9450f886");
}

static void chat__folds_old_slow_mode_records_unchanged(void **state)
{
    (void)state;
    check(VIEW_CHAT, VIEW_RULES_1, "tests/golden/views/chat_v2.bin", "00;00600005;11100000;",
          "2f5a2d328d66e215bf0874555fcd3521672414c5b8dbd50c35931c506c494085");
}

static void ledger__folds_old_records_unchanged(void **state)
{
    (void)state;
    check(VIEW_LEDGER, VIEW_RULES_1, "tests/golden/views/ledger_v1.bin", "0600111171",
          "f7acb601b244fa057df1869f83d22a5b9c00562753ec3f84998422126116fc6a");
}

static void chat__folds_moderation_records_unchanged(void **state)
{
    (void)state;
    check(VIEW_CHAT, VIEW_RULES_6, "tests/golden/views/chat_level6.bin",
          "0000000000000000000000000",
          "da2d408b9f14d176abc20d9f8375f041b7fd2814befaef4d9fc68cead6467cf1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accounts__folds_old_records_unchanged),
        cmocka_unit_test(chat__folds_old_records_unchanged),
        cmocka_unit_test(chat__folds_moderation_records_unchanged),
        cmocka_unit_test(chat__folds_old_slow_mode_records_unchanged),
        cmocka_unit_test(ledger__folds_old_records_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
