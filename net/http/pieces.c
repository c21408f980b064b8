#include "net/http/pieces.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "net/http/http2.h"

#define OFFSET_FIELD      "Upload-Offset"
#define ACCOUNT_FIELD     "Upload-Account: "
#define RETRY_SOON        "Retry-After: 1\r\n"
#define OWN_FIELDS_MAX    80 /* bytes of the offset and the length of a piece */
#define OFFSET_DIGITS_MAX 18
#define TARGET_MAX        (3 * HTTP_LINE_MAX)
/* Bytes that were read before a pause still arrive. */
#define WAITING_MAX ((size_t)4 * HTTP_PIECE_BYTES)
/* Of the server's memory, for each place. A body's buffers take up to three pieces, and requests
 * may have half of the memory (memory.c). */
#define PLACE_BYTES          ((uint64_t)8 * HTTP_PIECE_BYTES)
#define RESERVED_PER_ADDRESS 2

struct http_pieces {
    struct http_pieces *next;
    struct http_conn *conn;
    const struct http_route *route;
    struct http_exchange *whole; /* the client's request; NULL: it is gone */
    struct http_exchange *piece; /* at the handler; NULL: none */
    struct bytes head;           /* of each piece, without its offset and length */
    struct bytes waiting;
    uint64_t offset; /* of `waiting` */
    struct env_timer timer;
    struct share_slot place;
    uint64_t address;
    bool must_resume; /* its connection has waited for the place */
    bool is_complete;
    bool is_answered; /* no piece follows */
};

static void on_timer(struct env_timer *timer);

static void pieces_free(struct http_pieces *p)
{
    struct http_pieces **link = &p->conn->pieces;
    while (*link != p) {
        link = &(*link)->next;
    }
    *link = p->next;
    share_release(&p->place);
    if (p->whole != NULL) {
        p->whole->pieces = NULL;
    }
    env_timer_close(&p->timer);
    bytes_close(&p->head);
    bytes_close(&p->waiting);
    free(p);
}

static bool take_place(struct http_pieces *p, struct shares *places, const char *account)
{
    places->max = (unsigned)MAX(p->conn->server->held_max / PLACE_BYTES / 2, 1);
    return shares_take(places, &p->place, account);
}

/* "": the headers name none, like those of 0.4. */
static void read_account(const char *headers, char ret_account[SHARES_ACCOUNT_SIZE])
{
    const char *field = headers != NULL ? strcasestr(headers, ACCOUNT_FIELD) : NULL;
    const char *name = field != NULL ? field + strlen(ACCOUNT_FIELD) : "";
    (void)!str_copy_n(ret_account, SHARES_ACCOUNT_SIZE, name, strcspn(name, "\r"));
}

static bool take_reserved_place(struct http_pieces *p, const char *headers)
{
    struct shares *places = &p->conn->server->reserved_places;
    char account[SHARES_ACCOUNT_SIZE];
    unsigned n_own = 0;
    read_account(headers, account);
    LIST_FOREACH(it, &places->slots)
    {
        const struct http_pieces *other = list_entry(it, struct http_pieces, place.link);
        n_own += other->address == p->address && strcmp(other->place.account, account) == 0;
    }
    return n_own < RESERVED_PER_ADDRESS && take_place(p, places, account);
}

static size_t piece_bytes_max(const struct http_pieces *p)
{
    return share_is_held(&p->place) ? HTTP_PIECE_BYTES : 0;
}

static bool is_broken(const struct http_pieces *p)
{
    return p->whole == NULL || p->conn->eof;
}

static bool is_full(const struct http_pieces *p)
{
    return p->waiting.len >= piece_bytes_max(p) || bytes_error(&p->waiting) != 0;
}

/* Handlers run from the timer, so never inside a parser. */
static void schedule(struct http_pieces *p)
{
    if (p->piece != NULL) {
        return;
    }
    if (p->is_complete || p->is_answered || p->must_resume || is_broken(p) || is_full(p)) {
        env_timer_start(&p->timer, 0, on_timer);
    } else if (p->waiting.len > 0) {
        env_timer_start(&p->timer, PIECES_WAIT_US, on_timer);
    }
}

/* It asks the handler again, with an empty piece. */
static void on_displaced(struct share_slot *place)
{
    struct http_pieces *p = container_of(place, struct http_pieces, place);
    schedule(p);
}

/* Any body may lose its place, because its client resumes at the stored offset. */
static bool can_resume(struct share_slot *place)
{
    (void)place;
    return true;
}

void pieces_init(struct http_server *server)
{
    static const struct share_kind kind = {.is_idle = can_resume, .displaced = on_displaced};
    shares_init(&server->open_places, &kind, 0);
    shares_init(&server->reserved_places, &kind, 0);
}

/* --- Answers --- */

/* `p` may be gone afterwards. */
static void answer_client(struct http_pieces *p, const struct http_answer *a)
{
    struct http_exchange *whole = p->whole;
    p->is_answered = true;
    schedule(p);
    if (whole == NULL) {
        http_body_unref(a->body);
        return;
    }
    if (whole->stream != NULL) {
        http2_stop_receiving(whole);
    } else if (p->conn->state == CONN_BODY) {
        whole->unread = true;
        whole->head.keep_alive = false;
    }
    http_keep_private(whole);
    exchange_answer(whole, a);
}

/* The handler's headers let pages of other origins read the refusal. */
static void on_empty_piece_accepted(struct http_pieces *p, const struct http_answer *a)
{
    const struct http_answer refusal = {
        .status = 503, .content_type = "", .headers = a->headers, .more = RETRY_SOON};
    if (take_reserved_place(p, a->headers)) {
        p->must_resume = true;
        schedule(p);
    } else {
        answer_client(p, &refusal);
    }
    http_body_unref(a->body);
}

void pieces_answer(struct http_exchange *piece, const struct http_answer *a)
{
    struct http_pieces *p = piece->piece_of;
    bool is_last = p->is_complete && p->waiting.len == 0 && bytes_error(&p->waiting) == 0;
    p->piece = NULL;
    if (a->status != 204 || is_last) {
        answer_client(p, a);
    } else if (!share_is_held(&p->place)) {
        on_empty_piece_accepted(p, a);
    } else {
        http_body_unref(a->body);
        schedule(p);
    }
    exchange_free(piece);
}

/* --- Pieces --- */

/* Sets p->piece. Returns 0, or the status of the refusal. */
static int make_piece(struct http_pieces *p)
{
    size_t n = MIN(p->waiting.len, piece_bytes_max(p)), shared_len = p->head.len;
    const char *why = "";
    int status = 0;
    bytes_printf(&p->head, OFFSET_FIELD ": %" PRIu64 "\r\nContent-Length: %zu\r\n\r\n", p->offset,
                 n);
    if (bytes_error(&p->head) != 0 || bytes_error(&p->waiting) != 0) {
        return 503;
    }
    struct http_exchange *ex = exchange_new(p->conn, p->head.data, p->head.len, &status, &why);
    p->head.len = shared_len;
    if (ex == NULL) {
        return 503;
    }
    bytes_init(&ex->body, HTTP_PIECE_BYTES);
    if (n > 0) {
        bytes_expect(&ex->body, n);
        bytes_put(&ex->body, p->waiting.data, n);
        bytes_consume(&p->waiting, n);
    }
    if (status != 0 || bytes_error(&ex->body) != 0) {
        exchange_free(ex);
        return status != 0 ? status : 503;
    }
    ex->route = p->route;
    ex->piece_of = p;
    p->piece = ex;
    p->offset += n;
    return 0;
}

static void dispatch_piece(struct http_pieces *p)
{
    const int status = make_piece(p);
    const struct http_answer refusal = {.status = status,
                                        .content_type = "",
                                        .headers = "",
                                        .more = status == 503 ? RETRY_SOON : ""};
    if (status != 0) {
        answer_client(p, &refusal);
    } else {
        exchange_dispatch(p->piece);
    }
}

static void on_timer(struct env_timer *timer)
{
    struct http_pieces *p = timer->data;
    struct http_conn *c = p->conn;
    c->running = true; /* else an answer starts the next request, which may free the connection */
    if (p->is_answered || (is_broken(p) && p->waiting.len == 0)) {
        pieces_free(p);
    } else if (p->must_resume) {
        p->must_resume = false;
        schedule(p);
    } else {
        dispatch_piece(p);
    }
    c->running = false;
    if (c->eof && c->pieces == NULL) {
        conn_close(c);
    } else if (c->state != CONN_GONE && !c->eof) {
        conn_run(c);
    }
}

/* --- The client's request --- */

static bool is_shared_field(const char *name)
{
    static const char *const own[] = {OFFSET_FIELD, "Content-Length", "Transfer-Encoding", "Expect",
                                      "Upgrade"};
    for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
        if (strcasecmp(name, own[i]) == 0) {
            return false;
        }
    }
    return true;
}

/* False: the head of a piece might exceed the parser's limits. */
static bool put_head(struct bytes *out, const struct http_exchange *ex)
{
    const struct http_head *head = &ex->head;
    char target[TARGET_MAX];
    (void)http_target(ex, target, sizeof(target)); /* the parser refuses an empty one */
    bytes_printf(out, "%s %s HTTP/1.%u\r\n", http_method(ex), target, head->minor);
    size_t line_len = out->len;
    for (unsigned i = 0; i < head->n_fields; i++) {
        const char *name = head->text + head->fields[i].name;
        if (is_shared_field(name)) {
            bytes_printf(out, "%s: %s\r\n", name, head->text + head->fields[i].value);
        }
    }
    return bytes_error(out) == 0 && line_len <= HTTP_LINE_MAX &&
           out->len - line_len + OWN_FIELDS_MAX <= HTTP_HEADERS_MAX;
}

/* With a callback, an aborted exchange is freed. */
static void on_abort(void *data, struct http_exchange *ex)
{
    (void)data;
    (void)ex;
}

bool pieces_begin(struct http_exchange *ex)
{
    const char *offset = ex->route->in_pieces ? http_header(ex, OFFSET_FIELD) : NULL;
    size_t n_digits = offset != NULL ? strspn(offset, "0123456789") : 0;
    if (n_digits == 0 || n_digits > OFFSET_DIGITS_MAX || offset[n_digits] != '\0') {
        return false;
    }
    struct http_pieces *p = calloc(1, sizeof(*p));
    if (p == NULL) {
        return false;
    }
    bytes_init(&p->head, HTTP_HEAD_MAX);
    if (!put_head(&p->head, ex) || env_timer_init(ex->env, &p->timer) != 0) {
        bytes_close(&p->head);
        free(p);
        return false;
    }
    p->timer.data = p;
    p->conn = ex->conn;
    p->route = ex->route;
    p->whole = ex;
    p->offset = strtoull(offset, NULL, 10);
    bytes_init(&p->waiting, WAITING_MAX);
    p->next = ex->conn->pieces;
    ex->conn->pieces = ex->pieces = p;
    http_on_abort(ex, on_abort, NULL);
    p->address = http_budget_address(http_peer(ex));
    if (!take_place(p, &p->conn->server->open_places, "")) {
        schedule(p);
    }
    return true;
}

void pieces_put(struct http_pieces *p, const uint8_t *data, size_t n)
{
    bool is_first = p->waiting.len == 0;
    bytes_put(&p->waiting, data, n);
    if (is_first || is_full(p)) {
        schedule(p);
    }
}

void pieces_complete(struct http_pieces *p)
{
    p->is_complete = true;
    schedule(p);
}

void pieces_detach(struct http_pieces *p)
{
    if (p != NULL) {
        p->whole = NULL;
        schedule(p);
    }
}

/* --- Connections --- */

bool pieces_are_full(const struct http_conn *c)
{
    for (const struct http_pieces *p = c->pieces; p != NULL; p = p->next) {
        if (is_full(p)) {
            return true;
        }
    }
    return false;
}

size_t pieces_bytes(const struct http_conn *c)
{
    size_t n = 0;
    for (const struct http_pieces *p = c->pieces; p != NULL; p = p->next) {
        n += p->head.cap + p->waiting.cap + (p->piece != NULL ? p->piece->head.content_length : 0);
    }
    return n;
}

void pieces_end_input(struct http_conn *c)
{
    c->eof = true;
    for (struct http_pieces *p = c->pieces; p != NULL; p = p->next) {
        schedule(p);
    }
}

void pieces_abort(struct http_conn *c)
{
    for (struct http_pieces *p = c->pieces, *next = NULL; p != NULL; p = next) {
        struct http_exchange *piece = p->piece;
        next = p->next;
        pieces_free(p);
        if (piece != NULL) {
            piece->piece_of = NULL;
            exchange_abort(piece);
        }
    }
}
