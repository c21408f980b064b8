#include "base/state/transitions.h"

#include <assert.h>
#include <stdbool.h>
#include <stdio.h>

void state_check_change(const char *table, const struct state_row *rows, size_t n_rows,
                        unsigned from, unsigned to)
{
    assert(from < n_rows && to < n_rows);
    const bool is_allowed = (rows[from].successors & STATE(to)) != 0;
    if (!is_allowed) {
        (void)fprintf(stderr, "%s: %s can't become %s\n", table, rows[from].name, rows[to].name);
    }
    assert(is_allowed);
}
