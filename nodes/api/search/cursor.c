#include "nodes/api/search/cursor.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *const search_list_names[SEARCH_LISTS] = {"channels", "categories", "broadcasts",
                                                     "clips"};

void search_cursor_format(enum search_list list, const struct search_cursor *c,
                          char ret_text[SEARCH_CURSOR_SIZE])
{
    (void)snprintf(ret_text, SEARCH_CURSOR_SIZE, "%x.%x.%x.%" PRIx64 ".%" PRIx64 ".%" PRIx64, list,
                   c->stage, c->rank, (uint64_t)c->id, (uint64_t)c->matches_end,
                   (uint64_t)c->starts_end);
}

/* Advances behind the number and the character `end`. */
static bool take_number(const char **text, int64_t max, char end, int64_t *ret_number)
{
    size_t len = strspn(*text, "0123456789abcdef");
    uint64_t number = strtoull(*text, NULL, 16);
    if (len == 0 || (*text)[len] != end || number > (uint64_t)max) {
        return false;
    }
    *text += len + 1;
    *ret_number = (int64_t)number;
    return true;
}

bool search_cursor_parse(const char *text, enum search_list *ret_list,
                         struct search_cursor *ret_cursor)
{
    struct search_cursor c = {0};
    int64_t list = 0, stage = 0, rank = 0;
    if (!take_number(&text, SEARCH_LISTS - 1, '.', &list) ||
        !take_number(&text, SEARCH_REST, '.', &stage) ||
        !take_number(&text, UINT8_MAX, '.', &rank) || !take_number(&text, INT64_MAX, '.', &c.id) ||
        !take_number(&text, INT64_MAX, '.', &c.matches_end) ||
        !take_number(&text, INT64_MAX, '\0', &c.starts_end)) {
        return false;
    }
    c.stage = (enum search_stage)stage;
    c.rank = (unsigned)rank;
    *ret_list = (enum search_list)list;
    *ret_cursor = c;
    return true;
}
