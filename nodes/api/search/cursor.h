/* A place in one list of results. A list has up to four stages, in this order:
 *
 *   PROTECTED_STARTS  protected rows whose title or name starts with the terms, by id
 *   PROTECTED_REST    the other protected rows, by id
 *   RANKED            a bounded number of public rows, the best first
 *   REST              the other public rows, by id
 *
 * Protected rows are not ranked, because the reader may not see all of them. So neither the order
 * nor the cursor of a visible row depends on hidden ones. The newest videos use only REST. Pure. */
#ifndef NODES_API_SEARCH_CURSOR_H
#define NODES_API_SEARCH_CURSOR_H

#include <stdbool.h>
#include <stdint.h>

#define SEARCH_CURSOR_SIZE 80

enum search_list {
    SEARCH_CHANNELS,
    SEARCH_CATEGORIES,
    SEARCH_BROADCASTS,
    SEARCH_CLIPS,
    SEARCH_LISTS
};
/* Their fields of a response. */
extern const char *const search_list_names[SEARCH_LISTS];

enum search_stage {
    SEARCH_PROTECTED_STARTS,
    SEARCH_PROTECTED_REST,
    SEARCH_RANKED,
    SEARCH_REST,
    SEARCH_ENDED
};

/* Zeroed: the beginning. */
struct search_cursor {
    enum search_stage stage;
    unsigned rank;
    int64_t id; /* of the last row; 0: the stage has had none */
    /* The last ids that the first stage of a pair covers: of all matches, and of those that start
     * with the terms. Later pages thus rank the same rows. */
    int64_t matches_end, starts_end;
};

void search_cursor_format(enum search_list list, const struct search_cursor *cursor,
                          char ret_text[SEARCH_CURSOR_SIZE]);
/* False: it is malformed. */
bool search_cursor_parse(const char *text, enum search_list *ret_list,
                         struct search_cursor *ret_cursor);

#endif
