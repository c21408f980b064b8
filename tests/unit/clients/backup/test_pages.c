/* A list of several series that grow at their ends, like the renditions of a broadcast. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "clients/backup/pages.h"

enum { SERIES = 3, SERIES_KEYS = 1000, KEYS = SERIES * SERIES_KEYS, PAGE_ROWS = 8 };

static bool exists[KEYS], seen[KEYS];
static unsigned n_requests;

static int ask(struct source *s, const char *method, const char *path, const char *json,
               struct bytes *out, struct error *err)
{
    const char *after = strchr(path, '=');
    const long from = after != NULL ? strtol(after + 1, NULL, 10) : -1;
    long key = from;
    unsigned n = 0;
    (void)s;
    (void)method;
    (void)json;
    (void)err;
    n_requests++;
    bytes_reset(out);
    bytes_printf(out, "{\"rows\":[");
    while (n < PAGE_ROWS && ++key < KEYS) {
        if (exists[key]) {
            bytes_printf(out, "%s%ld", n++ > 0 ? "," : "", key);
        }
    }
    if (n < PAGE_ROWS) {
        bytes_printf(out, "]}");
        return 0;
    }
    bool is_settled = from >= 0 && from / SERIES_KEYS == key / SERIES_KEYS;
    bytes_printf(out, "],\"next\":\"%04ld\",\"settled\":%s}", key, is_settled ? "true" : "false");
    return 0;
}

static int note_row(void *data, const json_t *row)
{
    (void)data;
    seen[json_integer_value(row)] = true;
    return 0;
}

static void growing_list__shows_each_new_row_with_few_requests(void **state)
{
    const struct source_ops ops = {.ask = ask};
    struct source source = {.ops = &ops};
    struct settled_pages settled = {0};
    (void)state;
    for (size_t pass = 1; pass < 200; pass++) {
        for (size_t i = 0; i < SERIES; i++) {
            memset(exists + i * SERIES_KEYS, true, pass * (2 * i + 1));
        }
        n_requests = 0;
        assert_int_equal(pages_each_row(&source, "/list", &settled, note_row, NULL, NULL), 0);
        assert_memory_equal(seen, exists, sizeof(seen));
        assert_in_range(n_requests, 1, 4 * SERIES);
    }
    free(settled.at);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(growing_list__shows_each_new_row_with_few_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
