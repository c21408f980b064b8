#include "nodes/api/groups/user_list.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "config/text.h"
#include "nodes/api/groups/headings.h"
#include "nodes/api/groups/sheet.h"

/* These limit the look-ups that find the column. */
#define TITLE_ROWS_MAX 10
#define SAMPLE_ROWS    50
#define COLUMNS_MAX    40

#define NO_COLUMN UINT32_MAX

void user_list_report(struct user_list *list, uint32_t line, const char *text,
                      enum row_problem problem)
{
    assert(problem != ROW_OK && list->n_bad < USER_LIST_ROWS_MAX);
    struct bad_row *bad = &list->bad[list->n_bad++];
    *bad = (struct bad_row){.line = line, .problem = problem};
    utf8_printable(bad->text, sizeof(bad->text), text, strlen(text));
}

static void add_user(struct user_list *list, uint32_t line, const char *text)
{
    assert(list->n_users < USER_LIST_ROWS_MAX);
    enum row_problem problem = list->find_user(list->data, text, list->users[list->n_users]);
    if (problem == ROW_OK) {
        list->n_users++;
    } else {
        user_list_report(list, line, text, problem);
    }
}

static bool is_account(const struct user_list *list, const char *text)
{
    char user[NAME_LEN_MAX + 1];
    return list->find_user(list->data, text, user) == ROW_OK;
}

/* --- Tables --- */

struct table {
    struct user_list *list;
    struct sheet sheet;
    struct sheet_row header; /* may have no cells */
    struct sheet_row first;  /* of the data */
    bool is_excluded[COLUMNS_MAX];
};

static enum heading heading_in(const struct table *t, const struct sheet_cell *cell,
                               struct sheet_row below)
{
    enum heading heading = heading_of(cell->text);
    if (heading != HEADING_ROLE) {
        return heading;
    }
    bool is_data = heading_of(sheet_text(below, cell->column)) == HEADING_ROLE ||
                   (name_valid(cell->text) && is_account(t->list, cell->text));
    return is_data ? HEADING_NONE : heading;
}

/* Rows above the header are titles. The last header before the data counts, because a title can
 * look like one. */
static void find_header(struct table *t)
{
    struct sheet_row row = t->first;
    for (unsigned n = 0; n < TITLE_ROWS_MAX && row.n_cells > 0; n++) {
        struct sheet_row below = sheet_next(&t->sheet, row);
        unsigned found[HEADINGS] = {0};
        bool has_account = false;
        for (size_t i = 0; i < row.n_cells && i < COLUMNS_MAX; i++) {
            enum heading heading = heading_in(t, &row.cells[i], below);
            found[heading]++;
            has_account |= heading == HEADING_NONE && is_account(t->list, row.cells[i].text);
        }
        unsigned n_sure = found[HEADING_USERS] + found[HEADING_MAYBE] + found[HEADING_OTHER];
        if (has_account && found[HEADING_USERS] == 0 && n_sure < 2) {
            return;
        }
        if (n_sure > 0 || (found[HEADING_ROLE] > 0 && t->header.n_cells == 0)) {
            t->header = row;
            t->first = below;
        }
        if (found[HEADING_USERS] > 0) {
            return;
        }
        row = below;
    }
}

/* Returns the column that is headed as that of the user names. */
static uint32_t read_header(struct table *t)
{
    const struct sheet_cell *cells = t->header.cells;
    uint32_t column = NO_COLUMN;
    unsigned n_columns = 0;
    if (t->header.n_cells == 1 && is_account(t->list, cells[0].text)) {
        user_list_report(t->list, cells[0].line, cells[0].text, ROW_HEADING);
    }
    for (size_t i = 0; i < t->header.n_cells; i++) {
        enum heading heading = heading_of(cells[i].text);
        if (heading == HEADING_USERS) {
            column = cells[i].column;
            n_columns++;
        } else if (heading == HEADING_OTHER && cells[i].column < COLUMNS_MAX) {
            t->is_excluded[cells[i].column] = true;
        }
    }
    return n_columns == 1 ? column : NO_COLUMN;
}

static bool may_have_user(const struct table *t, const struct sheet_cell *cell)
{
    return cell->column < COLUMNS_MAX && !t->is_excluded[cell->column];
}

/* Without any account, the column that looks most like users gives the best report. */
static uint32_t guess_column(const struct table *t)
{
    static const unsigned points[ROW_PROBLEMS] = {
        [ROW_OK] = 4 * SAMPLE_ROWS, [ROW_ADDRESS] = 3, [ROW_UNKNOWN] = 2, [ROW_INVALID] = 1};
    unsigned scores[COLUMNS_MAX] = {0};
    uint32_t best = NO_COLUMN;
    struct sheet_row row = t->first;
    for (unsigned n = 0; n < SAMPLE_ROWS; n++, row = sheet_next(&t->sheet, row)) {
        for (size_t i = 0; i < row.n_cells; i++) {
            const struct sheet_cell *cell = &row.cells[i];
            char user[NAME_LEN_MAX + 1];
            if (!may_have_user(t, cell)) {
                continue;
            }
            scores[cell->column] += points[t->list->find_user(t->list->data, cell->text, user)];
            if (best == NO_COLUMN || scores[cell->column] > scores[best]) {
                best = cell->column;
            }
        }
    }
    return best;
}

static bool has_two_accounts(const struct table *t, struct sheet_row row)
{
    char first[NAME_LEN_MAX + 1] = "";
    for (size_t i = 0; i < row.n_cells; i++) {
        char user[NAME_LEN_MAX + 1] = "";
        if (!may_have_user(t, &row.cells[i]) ||
            t->list->find_user(t->list->data, row.cells[i].text, user) != ROW_OK) {
            continue;
        }
        if (first[0] != '\0' && strcmp(first, user) != 0) {
            return true;
        }
        memcpy(first, user, sizeof(first));
    }
    return false;
}

static int read_rows(struct table *t)
{
    t->first = sheet_first(&t->sheet);
    find_header(t);
    uint32_t column = read_header(t);
    bool is_guessed = column == NO_COLUMN;
    if (is_guessed) {
        column = guess_column(t);
    }
    for (struct sheet_row row = t->first; row.n_cells > 0; row = sheet_next(&t->sheet, row)) {
        const char *text = sheet_text(row, column);
        size_t n_read = t->list->n_users + t->list->n_bad;
        uint32_t line = row.cells[0].line;
        if (n_read == USER_LIST_ROWS_MAX) {
            return WEIR_ETOOBIG;
        }
        if (text[0] == '\0') {
            user_list_report(t->list, line, row.cells[0].text, ROW_MISSING);
        } else if (is_guessed && n_read < SAMPLE_ROWS && has_two_accounts(t, row)) {
            user_list_report(t->list, line, text, ROW_AMBIGUOUS);
        } else {
            add_user(t->list, line, text);
        }
    }
    return 0;
}

static int read_table(struct user_list *list, const char *text)
{
    struct table t = {.list = list};
    int rc = sheet_parse(text, sheet_separator(text), &t.sheet);
    if (rc == 0) {
        rc = read_rows(&t);
    }
    sheet_close(&t.sheet);
    return rc;
}

/* --- Typed names: "anna, ben" --- */

/* One line, or lines of different lengths that are mostly accounts. */
static bool is_typed(const struct user_list *list, const struct sheet *sheet)
{
    struct sheet_row first = sheet_first(sheet);
    if (first.n_cells == sheet->n_cells) {
        return true;
    }
    bool is_ragged = false;
    for (struct sheet_row row = first; row.n_cells > 0; row = sheet_next(sheet, row)) {
        is_ragged |= row.n_cells != first.n_cells;
    }
    if (!is_ragged || sheet->n_cells > USER_LIST_ROWS_MAX) {
        return false;
    }
    size_t n_accounts = 0;
    for (size_t i = 0; i < sheet->n_cells; i++) {
        enum heading heading = heading_of(sheet->cells[i].text);
        if (heading != HEADING_NONE && heading != HEADING_ROLE) {
            return false;
        }
        n_accounts += is_account(list, sheet->cells[i].text);
    }
    return 2 * n_accounts > sheet->n_cells;
}

/* "Anna Schmidt" is one person, and "anna ben" or "@Anna @Ben" are two. */
static bool has_real_name(const char *text)
{
    for (const char *at = strchr(text, ' '); at != NULL; at = strchr(at + 1, ' ')) {
        if (at > text && strchr(",;\r\n ", at[-1]) == NULL &&
            (isupper((unsigned char)at[1]) || !isascii(at[1]))) {
            return true;
        }
    }
    return false;
}

/* WEIR_ENOTFOUND: the text is a table. */
static int read_typed(struct user_list *list, const char *text)
{
    struct sheet sheet;
    if (strchr(text, '\t') != NULL) {
        return WEIR_ENOTFOUND;
    }
    int rc = sheet_parse(text, has_real_name(text) ? ",;" : ",; ", &sheet);
    if (rc == 0 && !is_typed(list, &sheet)) {
        rc = WEIR_ENOTFOUND;
    } else if (rc == 0 && sheet.n_cells > USER_LIST_ROWS_MAX) {
        rc = WEIR_ETOOBIG;
    }
    for (size_t i = 0; rc == 0 && i < sheet.n_cells; i++) {
        add_user(list, sheet.cells[i].line, sheet.cells[i].text);
    }
    sheet_close(&sheet);
    return rc;
}

/* --- The whole list --- */

/* Replaces the separators of other scripts, and Excel's first line "sep=;". */
static void normalise(char *text)
{
    static const struct {
        const char *from;
        char to;
    } marks[] = {
        {"、", ','}, {"，", ','}, {"،", ','}, {"；", ';'}, {"؛", ';'}, {"\u3000", ' '},
    };
    if (strncmp(text, "sep=", strlen("sep=")) == 0) {
        memset(text, ' ', strcspn(text, "\r\n"));
    }
    for (char *at = text; *at != '\0'; at++) {
        for (size_t i = 0; !isascii(*at) && i < sizeof(marks) / sizeof(marks[0]); i++) {
            size_t len = strlen(marks[i].from);
            if (strncmp(at, marks[i].from, len) == 0) {
                memset(at, ' ', len);
                *at = marks[i].to;
            }
        }
    }
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void drop_duplicates(struct user_list *list)
{
    size_t n = 0;
    qsort(list->users, list->n_users, sizeof(list->users[0]), compare_names);
    for (size_t i = 0; i < list->n_users; i++) {
        if (n == 0 || strcmp(list->users[n - 1], list->users[i]) != 0) {
            memmove(list->users[n++], list->users[i], sizeof(list->users[0]));
        }
    }
    list->n_users = n;
}

int user_list_parse(struct user_list *list, const void *file, size_t len)
{
    char *text = NULL;
    int rc = config_text_decode("list", len > 0 ? file : "", len, &text, NULL);
    if (rc != 0) {
        return rc == WEIR_ENOMEM ? rc : WEIR_EINVAL;
    }
    normalise(text);
    rc = read_typed(list, text);
    if (rc == WEIR_ENOTFOUND) {
        rc = read_table(list, text);
    }
    free(text);
    drop_duplicates(list);
    return rc;
}
