#include "base/timing/timing.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/logging.h"

#define DIGITS_MAX 10 /* of a uint32_t */
#define SHOWN_MAX  60 /* bytes of a wrong entry in a message */

static uint32_t changed_ms[TIMINGS]; /* 0: the default */

uint32_t timing_ms(enum timing which)
{
    assert(which < TIMINGS);
    return changed_ms[which] != 0 ? changed_ms[which] : timing_table[which].default_ms;
}

uint64_t timing_us(enum timing which)
{
    return (uint64_t)timing_ms(which) * 1000;
}

uint64_t timing_ns(enum timing which)
{
    return timing_us(which) * 1000;
}

void timing_set(enum timing which, uint32_t ms)
{
    assert(which < TIMINGS);
    assert(ms >= timing_table[which].min_ms && ms <= timing_table[which].max_ms);
    changed_ms[which] = ms;
}

/* --- Lists --- */

/* NULL: unknown. */
static const struct timing_row *row_named(const char *name, size_t len)
{
    for (unsigned i = 0; i < TIMINGS; i++) {
        const char *known = timing_table[i].name;
        if (strlen(known) == len && memcmp(known, name, len) == 0) {
            return &timing_table[i];
        }
    }
    return NULL;
}

/* Reads the first `len` bytes of `entry`, which a comma or the end of the list follows. */
static int parse_entry(const char *entry, size_t len, uint32_t values_ms[TIMINGS],
                       struct error *err)
{
    const int shown = len < SHOWN_MAX ? (int)len : SHOWN_MAX;
    const size_t name_len = strcspn(entry, "=,");
    if (name_len == len) {
        return error_set(err, WEIR_EINVAL, "'%.*s': expected NAME=MILLISECONDS", shown, entry);
    }
    const struct timing_row *row = row_named(entry, name_len);
    if (row == NULL) {
        return error_set(err, WEIR_EINVAL, "'%.*s': unknown name; base/timing/table.c lists them",
                         shown, entry);
    }
    const char *digits = entry + name_len + 1;
    const size_t n_digits = len - name_len - 1;
    const bool is_number = n_digits <= DIGITS_MAX && strspn(digits, "0123456789") == n_digits;
    const unsigned long long ms = is_number ? strtoull(digits, NULL, 10) : 0;
    if (ms < row->min_ms || ms > row->max_ms) {
        return error_set(err, WEIR_EINVAL, "'%.*s': expected milliseconds from %u to %u", shown,
                         entry, row->min_ms, row->max_ms);
    }
    if (values_ms[row - timing_table] != 0) {
        return error_set(err, WEIR_EINVAL, "%s is set twice", row->name);
    }
    values_ms[row - timing_table] = (uint32_t)ms;
    return 0;
}

int timing_parse(const char *list, struct error *err)
{
    uint32_t values_ms[TIMINGS] = {0};
    bool has_more = list[0] != '\0';
    while (has_more) {
        const size_t len = strcspn(list, ",");
        const int rc = parse_entry(list, len, values_ms, err);
        if (rc != 0) {
            return rc;
        }
        has_more = list[len] == ',';
        list += len + 1;
    }
    memcpy(changed_ms, values_ms, sizeof(changed_ms));
    return 0;
}

int timing_read_environment(struct error *err)
{
    struct error why = {0};
    const char *list = getenv(TIMING_VARIABLE);
    if (list != NULL && timing_parse(list, &why) != 0) {
        return error_set(err, why.code, TIMING_VARIABLE ": %s", why.text);
    }
    return 0;
}

void timing_log_changes(void)
{
    for (unsigned i = 0; i < TIMINGS; i++) {
        const struct timing_row *row = &timing_table[i];
        const uint32_t ms = timing_ms((enum timing)i);
        if (ms != row->default_ms) {
            log_warn("test_timing", "name=%s ms=%u default_ms=%u", row->name, ms, row->default_ms);
        }
    }
}
