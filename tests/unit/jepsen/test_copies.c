/* The search for a segment on the disks of its homes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/text/strbuf.h"
#include "jepsen/workloads/copies.h"

#define BROADCAST       "00000000000000ab"
#define PART(letter)    "\0\0\0\x08moof\0\0\0\x09mdat" letter
#define WITH_SIZE(text) (const uint8_t *)(text), sizeof(text) - 1
#define ALL_HOSTS       7U

static struct hosts hosts = {.work = "/tmp/weir-copies-XXXXXX", .n = 3};

static void store(unsigned index, const char *name, const uint8_t *bytes, size_t size)
{
    struct host *host = &hosts.at[index];
    char folder[256], path[512];
    assert_true(str_format(host->disk, sizeof(host->disk), "%s/%u", hosts.work, index));
    assert_true(str_format(folder, sizeof(folder), "%s/data/store/00/" BROADCAST, host->disk));
    assert_true(str_format(path, sizeof(path), "%s/%s", folder, name));
    assert_int_equal(hosts_run(&hosts, (const char *const[]){"mkdir", "-p", folder, NULL}), 0);
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

static void segment__of_two_workers_is_counted_part_by_part(void **state)
{
    const struct copies_segment segment = {.rendition = "72p", .broadcast = BROADCAST, .msn = 1};
    struct copies copies = {0};
    (void)state;
    assert_non_null(mkdtemp(hosts.work));
    store(0, "72p-16-1.m4s", WITH_SIZE(PART("A") PART("X")));
    store(1, "72p-16-1.m4s", WITH_SIZE(PART("A")));
    store(1, "72p-69-1.m4s", WITH_SIZE(PART("B")));
    store(2, "72p-69-1.m4s", WITH_SIZE(PART("B")));

    copies_expect(&copies, &segment, WITH_SIZE(PART("A") PART("B")));
    assert_int_equal(copies.n, 2);
    assert_int_equal(copies_count(&copies.at[0], &hosts, ALL_HOSTS), 2);
    assert_int_equal(copies_count(&copies.at[1], &hosts, ALL_HOSTS), 2);
    assert_int_equal(copies_count(&copies.at[0], &hosts, ALL_HOSTS & ~1U), 1);

    store(2, "72p-69-1.m4s", WITH_SIZE(PART("b")));
    assert_int_equal(copies_count(&copies.at[1], &hosts, ALL_HOSTS), 1);
    copies_close(&copies);
    assert_int_equal(hosts_run(&hosts, (const char *const[]){"rm", "-r", hosts.work, NULL}), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(segment__of_two_workers_is_counted_part_by_part),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
