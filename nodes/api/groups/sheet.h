/* Splits the text of a spreadsheet into cells: RFC 4180, with any separator and any line ends.
 * Pure. */
#ifndef NODES_API_GROUPS_SHEET_H
#define NODES_API_GROUPS_SHEET_H

#include <stddef.h>
#include <stdint.h>

#define SHEET_CELLS_MAX 100000

struct sheet_cell {
    const char *text; /* without quotes and blanks around it; never empty */
    uint32_t line;    /* on which its row begins, from 1 */
    uint32_t column;
};

struct sheet {
    struct sheet_cell *cells;
    size_t n_cells;
    char *text;
};

struct sheet_row {
    const struct sheet_cell *cells;
    size_t n_cells; /* 0: behind the last row */
};

/* The tab, semicolon, comma or bar that most lines have outside quotes, as a string. */
const char *sheet_separator(const char *text);
/* WEIR_ETOOBIG: too many cells; WEIR_ENOMEM. Close the sheet also after a failure. */
int sheet_parse(const char *text, const char *separators, struct sheet *ret_sheet);
void sheet_close(struct sheet *sheet);

/* Empty rows are left out. */
struct sheet_row sheet_first(const struct sheet *sheet);
struct sheet_row sheet_next(const struct sheet *sheet, struct sheet_row row);
/* "" for an empty cell. */
const char *sheet_text(struct sheet_row row, uint32_t column);

#endif
