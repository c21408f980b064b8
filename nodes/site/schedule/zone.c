/* A TZif file has two blocks, and then a rule for later years between two line feeds. The first
 * block has times of 4 bytes, the second one of 8. Numbers are big-endian.
 *
 *   "TZif" version8 unused[15]
 *   n_ut32 n_standard32 n_leaps32 n_times32 n_types32 n_characters32
 *   time[n_times] type8[n_times] (offset32 is_dst8 name8)[n_types]
 *   names, leap seconds and flags */
#include "nodes/site/schedule/zone.h"

#include <string.h>
#include <time.h>

#include "base/bytes.h"
#include "base/error.h"
#include "nodes/site/schedule/zone_rule.h"

#define TYPE_BYTES 6
#define RULE_MAX   127

struct block {
    uint32_t n_times, n_types;
    const uint8_t *times, *type_of, *types;
};

int64_t zone_date_s(int year, int month, int day)
{
    struct tm date = {.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day};
    return timegm(&date);
}

/* --- Reading --- */

static bool take_block(struct cursor *c, size_t time_bytes, struct block *ret)
{
    const uint8_t *head = cursor_take(c, 20);
    size_t n_flags = cursor_be32(c);
    n_flags += cursor_be32(c);
    size_t n_leaps = cursor_be32(c);
    ret->n_times = cursor_be32(c);
    ret->n_types = cursor_be32(c);
    size_t n_characters = cursor_be32(c);
    ret->times = cursor_take(c, ret->n_times * time_bytes);
    ret->type_of = cursor_take(c, ret->n_times);
    ret->types = cursor_take(c, (size_t)ret->n_types * TYPE_BYTES);
    (void)cursor_take(c, n_characters + n_flags);
    return cursor_ok(c) && head != NULL && memcmp(head, "TZif", 4) == 0 && head[4] >= '2' &&
           n_leaps == 0;
}

static bool is_offset(int32_t offset_s)
{
    return offset_s >= -ZONE_OFFSET_MAX_S && offset_s <= ZONE_OFFSET_MAX_S;
}

static bool offset_of_type(const struct block *b, uint32_t type, int32_t *ret_offset_s)
{
    if (type >= b->n_types) {
        return false;
    }
    *ret_offset_s = (int32_t)load_be32(b->types + (size_t)type * TYPE_BYTES);
    return is_offset(*ret_offset_s);
}

/* The zone grows from its earliest change to its latest. */
struct builder {
    struct zone zone;
    int64_t begin_s, end_s; /* of the years that are kept */
    int64_t latest_s;
};

/* False: there are too many. */
static bool add_change(struct builder *b, int64_t at_s, int32_t offset_s)
{
    struct zone *z = &b->zone;
    if (at_s <= b->latest_s) {
        return true;
    }
    b->latest_s = at_s;
    if (offset_s == z->last_s || at_s >= b->end_s) {
        return true;
    }
    if (at_s >= b->begin_s) {
        if (z->n_changes == ZONE_CHANGES_MAX) {
            return false;
        }
        z->changes[z->n_changes++] = (struct zone_change){at_s, z->last_s, offset_s};
    }
    z->last_s = offset_s;
    return true;
}

static bool add_block(struct builder *b, const struct block *block)
{
    bool good = offset_of_type(block, 0, &b->zone.last_s);
    for (size_t i = 0; good && i < block->n_times; i++) {
        int32_t offset_s = 0;
        good = offset_of_type(block, block->type_of[i], &offset_s) &&
               add_change(b, (int64_t)load_be64(block->times + 8 * i), offset_s);
    }
    return good;
}

static bool add_year(struct builder *b, const struct zone_rule *rule, int year)
{
    int64_t begin_s = zone_day_local_s(&rule->begin, year) - rule->standard_s;
    int64_t end_s = zone_day_local_s(&rule->end, year) - rule->summer_s;
    if (begin_s < end_s) {
        return add_change(b, begin_s, rule->summer_s) && add_change(b, end_s, rule->standard_s);
    }
    return add_change(b, end_s, rule->standard_s) && add_change(b, begin_s, rule->summer_s);
}

static bool add_rule(struct builder *b, struct cursor *c)
{
    char text[RULE_MAX + 1] = "";
    struct zone_rule rule;
    size_t len = cursor_left(c);
    const uint8_t *footer = cursor_take(c, len);
    if (len < 2 || len - 2 > RULE_MAX || footer[0] != '\n' || footer[len - 1] != '\n') {
        return false;
    }
    memcpy(text, footer + 1, len - 2);
    if (text[0] == '\0') {
        return true;
    }
    bool good =
        zone_rule_parse(text, &rule) && is_offset(rule.standard_s) && is_offset(rule.summer_s);
    for (int year = ZONE_FIRST_YEAR - 1; good && rule.has_summer && year <= ZONE_LAST_YEAR;
         year++) {
        good = add_year(b, &rule, year);
    }
    return good;
}

int zone_parse(const uint8_t *data, size_t len, struct zone *ret_zone)
{
    struct builder b = {.begin_s = zone_date_s(ZONE_FIRST_YEAR, 1, 1),
                        .end_s = zone_date_s(ZONE_LAST_YEAR + 1, 1, 1),
                        .latest_s = INT64_MIN};
    struct block narrow;
    struct block wide;
    struct cursor c;
    cursor_init(&c, data, len);
    if (!take_block(&c, 4, &narrow) || !take_block(&c, 8, &wide) || !add_block(&b, &wide) ||
        !add_rule(&b, &c)) {
        return WEIR_EINVAL;
    }
    *ret_zone = b.zone;
    return 0;
}

/* --- Converting --- */

int32_t zone_offset_s(const struct zone *zone, int64_t utc_s)
{
    for (uint32_t i = 0; i < zone->n_changes; i++) {
        if (utc_s < zone->changes[i].at_s) {
            return zone->changes[i].before_s;
        }
    }
    return zone->last_s;
}

int64_t zone_to_utc_s(const struct zone *zone, int64_t local_s)
{
    for (uint32_t i = 0; i < zone->n_changes; i++) {
        const struct zone_change *c = &zone->changes[i];
        if (local_s < c->at_s + c->before_s || local_s < c->at_s + c->after_s) {
            return local_s - c->before_s;
        }
    }
    return local_s - zone->last_s;
}
