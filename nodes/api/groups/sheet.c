#include "nodes/api/groups/sheet.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/error.h"
#include "config/text.h"

#define ALL_SEPARATORS "\t;,|"

/* Also true at the end of the text. */
static bool ends_cell(char c, const char *separators)
{
    return c == '\r' || c == '\n' || strchr(separators, c) != NULL;
}

static bool ends_line(const char *at)
{
    return at[0] == '\n' || (at[0] == '\r' && at[1] != '\n');
}

/* The bytes of a cell in quotes. 0: it is none, so that a stray quote swallows no rows. */
static size_t quoted_length(const char *cell, const char *separators)
{
    if (cell[0] != '"') {
        return 0;
    }
    const char *end = strchr(cell + 1, '"');
    while (end != NULL && end[1] == '"') {
        end = strchr(end + 2, '"');
    }
    if (end == NULL || !ends_cell(end[1 + strspn(end + 1, " ")], separators)) {
        return 0;
    }
    return (size_t)(end + 1 - cell);
}

static size_t cell_length(const char *cell, const char *separators)
{
    size_t len = strspn(cell, " ");
    len += quoted_length(cell + len, separators);
    while (!ends_cell(cell[len], separators)) {
        len++;
    }
    return len;
}

static size_t count_lines_with(const char *text, char separator)
{
    size_t n = 0;
    bool is_counted = false;
    for (const char *at = text;; at++) {
        at += cell_length(at, ALL_SEPARATORS);
        if (*at == '\0') {
            return n;
        }
        n += *at == separator && !is_counted;
        is_counted = *at == separator || (is_counted && !ends_line(at));
    }
}

const char *sheet_separator(const char *text)
{
    static const char *const candidates[] = {"\t", ";", ",", "|"};
    const char *best = candidates[0];
    size_t most = 0;
    for (size_t i = 0; i < sizeof(candidates) / sizeof(candidates[0]); i++) {
        size_t n = count_lines_with(text, candidates[i][0]);
        if (n > most) {
            most = n;
            best = candidates[i];
        }
    }
    return best;
}

/* Spreadsheets write ="007" and '007 to keep a text from becoming a number. */
static const char *bare_text(char *cell)
{
    char *text = config_text_trim(cell, true);
    text += text[0] == '=' && text[1] == '"';
    char *inner = config_text_unquote(text);
    text = inner != NULL ? config_text_trim(inner, true) : text;
    return text + (text[0] == '\'');
}

int sheet_parse(const char *text, const char *separators, struct sheet *ret_sheet)
{
    size_t room = MIN((strlen(text) / 2) + 1, SHEET_CELLS_MAX);
    *ret_sheet =
        (struct sheet){.cells = calloc(room, sizeof(struct sheet_cell)), .text = strdup(text)};
    if (ret_sheet->cells == NULL || ret_sheet->text == NULL) {
        return WEIR_ENOMEM;
    }
    struct sheet_cell cell = {.line = 1};
    uint32_t line = 1;
    for (size_t at = 0;;) {
        size_t end = at + cell_length(text + at, separators);
        char *copy = ret_sheet->text + at;
        for (; at <= end; at++) {
            if (ends_line(text + at)) {
                ret_sheet->text[at] = ' ';
                line++;
            }
        }
        ret_sheet->text[end] = '\0';
        cell.text = copy[0] != '\0' ? bare_text(copy) : "";
        if (cell.text[0] != '\0') {
            if (ret_sheet->n_cells == room) {
                return WEIR_ETOOBIG;
            }
            ret_sheet->cells[ret_sheet->n_cells++] = cell;
        }
        if (text[end] == '\0') {
            return 0;
        }
        cell.column++;
        if (ends_line(text + end)) {
            cell = (struct sheet_cell){.line = line};
        }
    }
}

void sheet_close(struct sheet *sheet)
{
    free(sheet->cells);
    free(sheet->text);
}

struct sheet_row sheet_first(const struct sheet *sheet)
{
    return sheet_next(sheet, (struct sheet_row){.cells = sheet->cells});
}

struct sheet_row sheet_next(const struct sheet *sheet, struct sheet_row row)
{
    struct sheet_row next = {.cells = row.cells + row.n_cells};
    size_t left = sheet->n_cells - (size_t)(next.cells - sheet->cells);
    while (next.n_cells < left && next.cells[next.n_cells].line == next.cells[0].line) {
        next.n_cells++;
    }
    return next;
}

const char *sheet_text(struct sheet_row row, uint32_t column)
{
    for (size_t i = 0; i < row.n_cells && row.cells[i].column <= column; i++) {
        if (row.cells[i].column == column) {
            return row.cells[i].text;
        }
    }
    return "";
}
