/* The messages of a page that broadcasts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "../../nomem.h"
#include "base/error.h"
#include "nodes/ingest/browser/messages.h"

#define READ(text) browser_read(&reader, (const uint8_t *)(text), sizeof(text) - 1, &message)

static struct browser_reader reader;
static struct browser_message message;
static bool lacks_memory;

static bool allocation_fails(void)
{
    return lacks_memory;
}

static int restart(void **state)
{
    (void)state;
    lacks_memory = false;
    browser_reader_close(&reader);
    browser_reader_init(&reader);
    return 0;
}

static void reader__reads_the_golden_picture(void **state)
{
    (void)state;
    uint8_t golden[32];
    FILE *file = fopen("tests/golden/browser/picture.bin", "re");
    assert_non_null(file);
    size_t n = fread(golden, 1, sizeof(golden), file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(browser_read(&reader, golden, n, &message), 1);
    assert_int_equal(message.type, BROWSER_VIDEO);
    assert_int_equal(message.time_ms, 10000);
    assert_int_equal(message.len, 6);
}

static void reader__joins_only_the_pieces_of_one_tag(void **state)
{
    assert_int_equal(READ("\x09\1\5\0\0\0ab"), 0);
    assert_int_equal(READ("\x09\0\5\0\0\0c"), 1);
    assert_memory_equal(message.body, "abc", 3);
    assert_int_equal(READ("\x09\1\5\0\0\0ab"), 0);
    assert_int_equal(READ("\x08\0\5\0\0\0c"), WEIR_EPROTO);
    restart(state);
    assert_int_equal(READ("\x09\1\5\0\0\0ab"), 0);
    assert_int_equal(READ("\2"), WEIR_EPROTO);
}

static void reader__limits_a_tag_and_reports_a_lack_of_memory(void **state)
{
    static const uint8_t piece[BROWSER_MESSAGE_MAX] = {BROWSER_VIDEO, 1};
    for (unsigned i = 0; i < BROWSER_TAG_MAX / BROWSER_MESSAGE_MAX; i++) {
        assert_int_equal(browser_read(&reader, piece, sizeof(piece), &message), 0);
    }
    assert_int_equal(browser_read(&reader, piece, sizeof(piece), &message), WEIR_ETOOBIG);
    restart(state);
    lacks_memory = true;
    assert_int_equal(browser_read(&reader, piece, sizeof(piece), &message), WEIR_ENOMEM);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(reader__reads_the_golden_picture, restart),
        cmocka_unit_test_setup(reader__joins_only_the_pieces_of_one_tag, restart),
        cmocka_unit_test_setup(reader__limits_a_tag_and_reports_a_lack_of_memory, restart),
    };
    return cmocka_run_group_tests(tests, NULL, restart);
}
