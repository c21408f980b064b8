/* A cursor is NUMBER_TIE_TEXT, with the text in hex. */
#include "nodes/edge/library/ranking.h"

#include <assert.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool take_number(const char **at, int64_t *ret_number)
{
    char *end = NULL;
    *ret_number = strtoll(*at, &end, 10);
    if (end == *at || *end != '_') {
        return false;
    }
    *at = end + 1;
    return true;
}

bool ranking_init(struct ranking *r, size_t limit, const char *cursor)
{
    assert(limit > 0 && limit <= RANKING_PAGE_MAX);
    *r =
        (struct ranking){.limit = limit, .has_cursor = cursor != NULL, .after.text = r->after_text};
    if (cursor == NULL) {
        return true;
    }
    return take_number(&cursor, &r->after.number) && take_number(&cursor, &r->after.tie) &&
           sodium_hex2bin((uint8_t *)r->after_text, sizeof(r->after_text) - 1, cursor,
                          strlen(cursor), NULL, NULL, NULL) == 0;
}

static bool precedes(const struct ranked *a, const struct ranked *b)
{
    if (a->number != b->number) {
        return a->number < b->number;
    }
    const int by_text = strcmp(a->text, b->text);
    return by_text != 0 ? by_text < 0 : a->tie < b->tie;
}

static size_t count_before(const struct ranking *r, const struct ranked *item)
{
    size_t low = 0, high = r->n;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (precedes(&r->page[middle], item)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void ranking_add(struct ranking *r, struct ranked item)
{
    r->total++;
    if (r->has_cursor && !precedes(&r->after, &item)) {
        return;
    }
    if (r->n == r->limit) {
        r->has_more = true;
        if (!precedes(&item, &r->page[r->n - 1])) {
            return;
        }
        r->n--;
    }
    const size_t at = count_before(r, &item);
    memmove(&r->page[at + 1], &r->page[at], (r->n - at) * sizeof(item));
    r->page[at] = item;
    r->n++;
}

bool ranking_next(const struct ranking *r, char ret_cursor[RANKING_CURSOR_SIZE])
{
    char hex[2 * WORDS_KEY_SIZE];
    if (!r->has_more) {
        return false;
    }
    const struct ranked *last = &r->page[r->n - 1];
    (void)sodium_bin2hex(hex, sizeof(hex), (const uint8_t *)last->text, strlen(last->text));
    (void)snprintf(ret_cursor, RANKING_CURSOR_SIZE, "%" PRId64 "_%" PRId64 "_%s", last->number,
                   last->tie, hex);
    return true;
}
