/* Commands that send one request to the API. Their rows fill the path and the body, and their
 * ADMIN_REQUEST says what is sent and printed. */
#ifndef CLIENTS_CLI_ADMIN_H
#define CLIENTS_CLI_ADMIN_H

#include "base/bytes.h"
#include "clients/cli/web.h"

/* The CLI_ARGS of these commands. */
struct admin_call {
    struct cli_cluster cluster;
    const char *words[3]; /* NULL: not given */
    uint32_t number;      /* of the row that is being read */
    json_t *body, *answer;
    struct http_body *file; /* borrowed; is sent instead of the body; may be NULL */
};

/* In `path` and `done`, $0 to $2 stand for the words. */
struct admin_request {
    const char *method, *path;
    bool is_repeatable;    /* when its outcome is unknown */
    bool takes_incomplete; /* as in struct web_ask */
    /* The member of the answer that the cluster shows only once. Nothing is sent when standard
     * output is unusable. If the output is lost anyway, the secret goes to stderr. */
    const char *secret;
    /* The output without --json, in this order. Each may be NULL. */
    const char *done; /* a line; {x} stands for the answer's member x */
    void (*print)(const struct admin_call *a);
    const char *list; /* the answer's array for print_item */
    void (*print_item)(const json_t *item);
    /* Runs instead of admin_send, with a copy of this request. May be NULL. */
    enum cli_exit (*run)(struct admin_call *a, struct admin_request *request);
};

/* In a struct cli_command; takes the members of its request. */
#define ADMIN_REQUEST(...)                                                                         \
    .args_size = sizeof(CLI_ARGS), .init = admin_init, .run = admin_run,                           \
    .data = (&(const struct admin_request){__VA_ARGS__})
/* A short table without a name. */
#define ADMIN_ROWS(...) ((const struct cli_option[]){__VA_ARGS__, {.table = admin_options}, {0}})
extern const struct cli_option admin_options[]; /* every table includes it */
void admin_init(const struct cli_call *call);
int admin_run(const struct cli_call *call);

/* In a row: its text or flag, or its number, becomes this member of the body. */
#define ADMIN_BODY(member)        .take = admin_take, .data = (member)
#define ADMIN_NUMBER(member, max) CLI_NUMBER(number, 1, max), ADMIN_BODY(member)
void admin_take(struct cli_parser *p, char *text);
/* Like admin_take, but omits a text that is not UTF-8. */
void admin_take_if_valid(struct cli_parser *p, char *text);
void admin_take_broadcast(struct cli_parser *p, char *id);

#define ADMIN_REASON_HELP "Why; it is recorded with the action"
#define ADMIN_REASON      {"--reason", "TEXT", ADMIN_REASON_HELP, ADMIN_BODY("reason")}
#define ADMIN_LENIENT_REASON                                                                       \
    {"--reason", "TEXT", ADMIN_REASON_HELP, .take = admin_take_if_valid, .data = "reason"}
#define ADMIN_WORD(i, name)   {name, CLI_TEXT(words[i])}
#define ADMIN_BROADCAST(name) {name, CLI_TEXT(words[1]), .take = admin_take_broadcast}
#define ADMIN_CHANNEL_PATH    "/api/admin/channels/$0"

/* Sets a member of the body, and takes `value`. False: either is not UTF-8. */
bool admin_set(struct admin_call *a, const char *member, json_t *value);
/* Sends the request, and replaces a->answer. On failure the reason is on stderr. */
enum cli_exit admin_ask(struct admin_call *a, const struct admin_request *request);
/* admin_ask, and prints the answer. */
enum cli_exit admin_send(struct admin_call *a, const struct admin_request *request);
/* The same with a file as the body. */
struct admin_file {
    const char *path; /* "-": standard input */
    size_t bytes_max;
    const char *limit, *kind; /* for messages: "8 MiB", "a list" */
};
enum cli_exit admin_send_file(struct admin_call *a, const struct admin_request *request,
                              const struct admin_file *file);
/* Only reads it, and accepts an empty one. The limit of `out` applies. */
enum cli_exit admin_read_file(const struct admin_file *file, struct bytes *out);
/* The array `member` of a GET; free it with json_decref. */
enum cli_exit admin_get_list(struct admin_call *a, const char *path, const char *member,
                             json_t **ret_list);

/* A string member, "" when absent. */
const char *admin_text(const json_t *object, const char *name);
json_int_t admin_number(const json_t *object, const char *name);
bool admin_flag(const json_t *object, const char *name);
/* A member with Unix time in ms as a UTC day, "2026-01-31". */
struct cli_text admin_day(const json_t *object, const char *name);

#endif
