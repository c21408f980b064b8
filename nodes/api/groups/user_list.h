/* Reads a list of users as people type it, paste it from a spreadsheet, or save it. Pure.
 *
 * A table names one user in each row. Its heading chooses the column, or else the one with the most
 * accounts counts. A pupil's first name may be a stranger's user name, so a row that could mean two
 * accounts is reported instead of guessed. */
#ifndef NODES_API_GROUPS_USER_LIST_H
#define NODES_API_GROUPS_USER_LIST_H

#include "views/accounts/groups.h"

#define USER_LIST_MAX       GROUP_CHANGE_MAX
#define USER_LIST_ROWS_MAX  2000 /* with duplicates */
#define USER_LIST_TEXT_SIZE 80

enum row_problem {
    ROW_OK,
    ROW_UNKNOWN,   /* no account has this name */
    ROW_INVALID,   /* it can't be a user name */
    ROW_ADDRESS,   /* an e-mail address that leads to no account */
    ROW_MISSING,   /* the row's cell is empty */
    ROW_AMBIGUOUS, /* another cell names another account */
    ROW_HEADING,   /* both a heading and an account */
    ROW_PROBLEMS
};

struct bad_row {
    uint32_t line;
    enum row_problem problem;
    char text[USER_LIST_TEXT_SIZE]; /* printable */
};

struct user_list {
    /* The caller sets these two, and zeroes the rest. */
    enum row_problem (*find_user)(void *data, const char *cell, char ret_user[NAME_LEN_MAX + 1]);
    void *data;

    char users[USER_LIST_ROWS_MAX][NAME_LEN_MAX + 1]; /* in ascending order, each once */
    size_t n_users;
    struct bad_row bad[USER_LIST_ROWS_MAX];
    size_t n_bad;
};

/* WEIR_EINVAL: it is no text; WEIR_ETOOBIG: too many rows or cells; WEIR_ENOMEM. */
int user_list_parse(struct user_list *list, const void *file, size_t len);
/* The list must have room. */
void user_list_report(struct user_list *list, uint32_t line, const char *text,
                      enum row_problem problem);

#endif
