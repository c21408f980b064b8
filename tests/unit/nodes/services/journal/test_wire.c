/* The golden file has a probe, a skip, an entry with bytes, a notice and an acknowledgement. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/param.h>

#include <cmocka.h>

#include "nodes/services/journal/item.h"
#include "nodes/services/journal/wire.h"

#define MESSAGES 5

static uint8_t golden[1024];
static size_t golden_len;

static int read_golden(void **state)
{
    (void)state;
    FILE *file = fopen("tests/golden/journal/link_v1.bin", "re");
    if (file == NULL) {
        return -1;
    }
    golden_len = fread(golden, 1, sizeof(golden), file);
    return fclose(file);
}

static bool is_intact(const struct journal_message *m)
{
    struct journal_item *item = NULL;
    if (m->body == NULL) {
        return true;
    }
    bool matches = journal_item_new(m->record, m->record_len, &item) == 0 &&
                   journal_item_matches(item, m->body);
    journal_item_free(item);
    return matches;
}

static void check_fields(const struct journal_message *m)
{
    assert_string_equal(m->id.channel, "demo");
    assert_int_equal(m->id.worker_epoch, 41);
    if (m->is_ack) {
        assert_true(m->ack.incarnation == 7 && m->ack.round == 2 && m->ack.last == 6);
        assert_true(m->ack.is_sealed && !m->ack.has_missed && !m->is_closed);
        return;
    }
    const struct journal_update *u = &m->update;
    assert_true(u->incarnation == 7 && u->round == 2);
    assert_true(u->previous == 5 && u->published == 4 && u->recorded == 3);
    assert_int_equal(journal_steps_get(&u->steps, 1), u->kind == JOURNAL_SKIP ? 5 : 0);
    assert_int_equal(m->position, u->kind == JOURNAL_ENTRY ? 100 : 0);
    assert_true(is_intact(m));
}

static void wire__reads_the_golden_file_in_any_pieces_and_writes_it(void **state)
{
    (void)state;
    for (size_t piece = 1; piece <= golden_len; piece++) {
        struct journal_reader reader = {0};
        struct bytes out;
        bytes_init(&out, sizeof(golden));
        for (size_t at = 0; at < golden_len; at += piece) {
            struct cursor input;
            cursor_init(&input, golden + at, MIN(piece, golden_len - at));
            while (journal_reader_next(&reader, &input) == 1) {
                check_fields(&reader.message);
                journal_message_put(&out, &reader.message);
                if (reader.message.body != NULL) {
                    bytes_put(&out, reader.message.body->data, reader.message.body->len);
                }
            }
        }
        assert_int_equal(out.len, golden_len);
        assert_memory_equal(out.data, golden, golden_len);
        bytes_close(&out);
        journal_reader_close(&reader);
    }
}

static unsigned count_intact(void)
{
    struct journal_reader reader = {0};
    struct cursor input;
    unsigned n = 0;
    cursor_init(&input, golden, golden_len);
    while (journal_reader_next(&reader, &input) == 1 && is_intact(&reader.message)) {
        n++;
    }
    journal_reader_close(&reader);
    return n;
}

static void wire__detects_each_flipped_bit(void **state)
{
    (void)state;
    assert_int_equal(count_intact(), MESSAGES);
    for (size_t bit = 0; bit < 8 * golden_len; bit++) {
        golden[bit / 8] ^= (uint8_t)(1U << bit % 8);
        assert_true(count_intact() < MESSAGES);
        golden[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wire__reads_the_golden_file_in_any_pieces_and_writes_it),
        cmocka_unit_test(wire__detects_each_flipped_bit),
    };
    return cmocka_run_group_tests(tests, read_golden, NULL);
}
