/* The handler's side of an exchange: the request, and the answer. */
#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/blocks.h"
#include "base/text/affix.h"
#include "base/text/strbuf.h"
#include "base/text/url.h"
#include "net/http/api_errors.h"
#include "net/http/caching.h"
#include "net/http/digits.h"
#include "net/http/fields/tus.h"
#include "net/http/hold.h"
#include "net/http/http2.h"
#include "net/http/in_place.h"
#include "net/http/internal.h"
#include "net/http/pieces.h"
#include "net/http/query.h"
#include "net/http/relayed.h"

#define PRIVATE_HEADER    "Cache-Control: private, no-store\r\n"
#define TEXT_ANSWER_MAX   2048
#define BUDGET_WAIT_MAX_S 600
#define PIECE             16384  /* of a reply with a file: sent by copying */
#define LONG_PIECE        131072 /* of a body that is too long for a file */

struct http_exchange *exchange_new(struct http_conn *conn, const void *head, size_t n,
                                   int *ret_status, const char **ret_why)
{
    struct http_exchange *ex = malloc(sizeof(*ex) + n + 1);
    if (ex == NULL) {
        return NULL;
    }
    *ex = (struct http_exchange){.conn = conn, .env = conn->server->env};
    memcpy(ex->text, head, n);
    ex->text[n] = '\0';
    *ret_status = http_request_parse(ex->text, n, &ex->head, ret_why);
    if (*ret_status != 0) {
        return ex;
    }
    tus_begin(ex);
    http_check_token(ex);
    if (conn->server->watch != NULL) {
        conn->server->watch(conn->server->watch_data, ex);
    }
    return ex;
}

void exchange_abort(struct http_exchange *ex)
{
    ex->conn = NULL;
    if (ex->hold != NULL) {
        return;
    }
    if (ex->abort_cb != NULL) {
        ex->abort_cb(ex->abort_data, ex);
    }
    if (ex->abort_cb != NULL || ex->flow != NULL) {
        exchange_free(ex);
    }
}

void exchange_free(struct http_exchange *ex)
{
    env_defer_cancel(&ex->start);
    flow_free(ex->flow);
    pieces_detach(ex->pieces);
    free(ex->client);
    free(ex->site_host);
    bytes_close(&ex->body);
    free(ex->query);
    free(ex->raw);
    free(ex->destination);
    free(ex->success_lines);
    free(ex);
}

const char *http_method(const struct http_exchange *ex)
{
    return ex->head.text + ex->head.method;
}

const char *http_path(const struct http_exchange *ex)
{
    return ex->head.text + ex->head.path;
}

int http_target(const struct http_exchange *ex, char *out, size_t size)
{
    struct strbuf b = strbuf_over(out, size);
    url_encode(&b, http_path(ex), "/!$&'()*+,;=:@");
    const char *query = ex->head.query != 0 ? ex->head.text + ex->head.query : "";
    if (query[0] != '\0') {
        strbuf_put(&b, "?");
        strbuf_put(&b, query);
    }
    if (!strbuf_fits(&b)) {
        out[0] = '\0';
        return WEIR_ETOOBIG;
    }
    return (int)b.len;
}

const char *http_header(const struct http_exchange *ex, const char *name)
{
    return http_head_field(&ex->head, name);
}

void http_request_align_body(struct http_exchange *ex, uint64_t position)
{
    ex->wants_alignment = true;
    ex->position = position;
}

void exchange_expect_body(struct http_exchange *ex)
{
    size_t len = (size_t)ex->head.content_length;
    if (!ex->wants_alignment || len < BLOCKS_WRITE_MIN) {
        bytes_expect(&ex->body, len);
        return;
    }
    bytes_init(&ex->body, BLOCKS_SIZE + len);
    bytes_expect(&ex->body, BLOCKS_SIZE + len);
    if (ex->body.data != NULL) {
        ex->body_from = BLOCKS_SIZE - ((uintptr_t)ex->body.data - ex->position) % BLOCKS_SIZE;
        memset(ex->body.data, 0, ex->body_from);
        ex->body.len = ex->body_from;
    }
}

const uint8_t *http_request_body(const struct http_exchange *ex, size_t *ret_len)
{
    *ret_len = ex->body.len - ex->body_from;
    return ex->body_from > 0 ? ex->body.data + ex->body_from : ex->body.data;
}

struct http_body *http_request_take_body(struct http_exchange *ex)
{
    struct bytes taken = ex->body;
    size_t from = ex->body_from;
    /* HTTP/2 accounts for the buffer until the response, and nobody would for spare room. An
     * aligned body has less than a block of that. */
    if (ex->stream != NULL || taken.len == 0 || (from == 0 && taken.len < taken.cap)) {
        return http_body_copy(taken.data, taken.len);
    }
    bytes_init(&ex->body, taken.max);
    ex->body_from = 0;
    struct http_body *padded = http_body_new(taken.data, taken.len);
    if (padded == NULL) {
        return NULL;
    }
    struct http_body *body = http_body_slice(padded, from, taken.len - from);
    http_body_unref(padded);
    return body;
}

uint64_t exchange_address(const struct http_exchange *ex)
{
    struct http_conn *conn = ex->conn;
    if (ex->client != NULL) {
        return http_budget_address(ex->client);
    }
    if (conn->address == 0) {
        conn->address = http_budget_address(env_stream_peer(conn->stream));
    }
    return conn->address;
}

struct http_payer http_payer_of(const struct http_exchange *ex)
{
    if (ex == NULL || ex->conn == NULL || ex->conn->stream == NULL) {
        return (struct http_payer){0};
    }
    return (struct http_payer){ex->conn->server, exchange_address(ex)};
}

void http_payer_charge(struct http_payer payer, uint64_t took_ns)
{
    struct http_server *server = payer.server;
    if (server != NULL) {
        http_budget_charge(&server->budget, payer.address, took_ns, env_now_ns(server->env));
    }
}

void http_charge(const struct http_exchange *ex, uint64_t took_ns)
{
    http_payer_charge(http_payer_of(ex), took_ns);
}

/* A program waits as long as it is told. Others, such as crawlers, are told a second. */
static unsigned budget_wait_s(const struct http_exchange *ex)
{
    const struct http_budget *budget = &ex->conn->server->budget;
    const uint64_t address = exchange_address(ex), now_ns = env_now_ns(ex->env);
    const unsigned most_s = str_starts_with(http_path(ex), "/api/") ? BUDGET_WAIT_MAX_S : 1;
    unsigned s = 1;
    while (s < most_s && !http_budget_left(budget, address, now_ns + s * 1000000000ULL)) {
        s++;
    }
    return s;
}

bool http_within_budget(struct http_exchange *ex)
{
    struct http_conn *conn = ex->conn;
    if (conn == NULL || (ex->relayed && ex->client == NULL)) {
        return true;
    }
    if (http_budget_left(&conn->server->budget, exchange_address(ex), env_now_ns(ex->env))) {
        return true;
    }
    static const char text[] = "429 Too Many Requests: requests of this address exceed "
                               "their share of the server's time "
                               "(limits.request_ms_per_address)\n";
    metric_add(conn->server->over_budget, 1);
    char headers[160];
    (void)str_print(headers, sizeof(headers),
                    "Retry-After: %u\r\nCache-Control: no-store\r\n" HTTP_OPEN, budget_wait_s(ex));
    http_respond(ex, 429, "text/plain; charset=utf-8", headers,
                 http_body_copy(text, sizeof(text) - 1));
    return false;
}

void http_on_abort(struct http_exchange *ex, void (*cb)(void *data, struct http_exchange *ex),
                   void *data)
{
    ex->abort_cb = cb;
    ex->abort_data = data;
}

static const char *http_reason(int status)
{
    static const struct {
        int status;
        const char *text;
    } table[] = {
        {101, "Switching Protocols"},
        {200, "OK"},
        {201, "Created"},
        {202, "Accepted"},
        {204, "No Content"},
        {206, "Partial Content"},
        {301, "Moved Permanently"},
        {302, "Found"},
        {304, "Not Modified"},
        {308, "Permanent Redirect"},
        {400, "Bad Request"},
        {401, "Unauthorized"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {406, "Not Acceptable"},
        {408, "Request Timeout"},
        {409, "Conflict"},
        {410, "Gone"},
        {412, "Precondition Failed"},
        {413, "Content Too Large"},
        {414, "URI Too Long"},
        {415, "Unsupported Media Type"},
        {416, "Range Not Satisfiable"},
        {417, "Expectation Failed"},
        {421, "Misdirected Request"},
        {422, "Unprocessable Content"},
        {426, "Upgrade Required"},
        {429, "Too Many Requests"},
        {431, "Request Header Fields Too Large"},
        {500, "Internal Server Error"},
        {501, "Not Implemented"},
        {502, "Bad Gateway"},
        {503, "Service Unavailable"},
        {504, "Gateway Timeout"},
        {505, "HTTP Version Not Supported"},
        {507, "Insufficient Storage"},
    };
    for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
        if (table[i].status == status) {
            return table[i].text;
        }
    }
    return "Other";
}

static void put_field(struct strbuf *head, const char *start, const char *value)
{
    strbuf_put(head, start);
    strbuf_put(head, value);
    strbuf_put(head, "\r\n");
}

static void put_status_line(struct strbuf *head, int status)
{
    strbuf_put(head, "HTTP/1.1 ");
    http_put_decimal(head, (uint64_t)status);
    put_field(head, " ", http_reason(status));
}

static struct http_reply *reply_new(struct http_conn *conn, const struct http_answer *a, bool close)
{
    const char *secure = conn->secure ? conn->server->secure_headers : "";
    int status = a->status;
    size_t cap =
        256 + strlen(a->headers) + strlen(a->more) + strlen(a->content_type) + strlen(secure);
    struct http_reply *reply = malloc(sizeof(*reply) + cap);
    if (reply == NULL) {
        return NULL;
    }
    *reply = (struct http_reply){0};
    struct strbuf head = strbuf_over(reply->head, cap);
    put_status_line(&head, status);
    put_field(&head, "Date: ", server_date(conn->server));
    if (status != 204 && status != 304 && status >= 200) {
        strbuf_put(&head, "Content-Length: ");
        http_put_decimal(&head, a->len);
        strbuf_put(&head, "\r\n");
    }
    if (a->content_type[0] != '\0' && status != 304) {
        put_field(&head, "Content-Type: ", a->content_type);
    }
    strbuf_put(&head, a->headers);
    strbuf_put(&head, a->more);
    strbuf_put(&head, secure);
    strbuf_put(&head, close ? "Connection: close\r\n\r\n" : "\r\n");
    assert(strbuf_fits(&head));
    reply->head_len = head.len;
    return reply;
}

static void on_reply_sent(struct env_send *send, int status)
{
    struct http_reply *reply = send->data;
    struct http_conn *conn = reply->conn;
    if (conn != NULL) {
        memory_release_reply(conn, reply);
    }
    http_body_unref(reply->body);
    free(reply);
    if (conn == NULL) {
        return;
    }
    conn->n_replies--;
    if (conn->state == CONN_GONE) {
        return;
    }
    if (status < 0) {
        conn->uncounted = 0; /* the stream has dropped its queue */
        conn_close(conn);
        return;
    }
    conn_count_sent(conn);
    if (conn->ex != NULL && conn->ex->flow != NULL && conn->n_replies == 0) {
        flow_resume(conn->ex);
    }
    conn_run(conn);
}

/* Gives the socket as much as it takes of the head and of the body's file. False: the body has
 * none. */
static bool send_from_file(struct http_reply *reply, struct http_conn *conn, struct iovec *head)
{
    size_t at = 0;
    struct env_file_part part = {.fd = http_file_take(&conn->server->files, reply->body, &at),
                                 .len = reply->len};
    if (part.fd < 0) {
        return false;
    }
    part.from = at + reply->from;
    size_t sent = env_stream_try_send_file(conn->stream, head, &part);
    size_t of_head = sent < head->iov_len ? sent : head->iov_len;
    head->iov_base = (char *)head->iov_base + of_head;
    head->iov_len -= of_head;
    reply->from += sent - of_head;
    reply->len -= sent - of_head;
    return true;
}

/* A socket with a fast reader takes megabytes in one write, while all other connections wait. */
static bool is_too_long_for_one_write(const struct http_reply *reply)
{
    return reply->body->len > HTTP_FILE_MAX;
}

/* What does not fit the socket follows in the ordinary way, piece by piece: each waits until there
 * is room again. The last one, which may be empty, ends the reply. */
static void send_pieces(struct env_send *send, int status)
{
    struct http_reply *reply = send->data;
    struct http_conn *conn = reply->conn;
    struct iovec iov[2] = {{.iov_base = reply->head}};
    if (status != 0 || conn->state == CONN_GONE) {
        conn->unsent = 0;
        on_reply_sent(send, status);
        return;
    }
    iov[0].iov_len = reply->head_len;
    reply->head_len = 0;
    size_t piece = reply->len;
    if (is_too_long_for_one_write(reply)) {
        piece = LONG_PIECE;
    } else if (send_from_file(reply, conn, &iov[0])) {
        piece = PIECE;
    }
    const bool more = reply->len > piece;
    iov[1] = (struct iovec){.iov_base = reply->body->data + reply->from,
                            .iov_len = more ? piece : reply->len};
    reply->from += iov[1].iov_len;
    reply->len -= iov[1].iov_len;
    conn->unsent = reply->len;
    unsigned first = iov[0].iov_len == 0; /* libuv needs a turn for each empty one */
    env_stream_send(conn->stream, send, iov + first, 2 - first, more ? send_pieces : on_reply_sent);
    conn_count_sent(conn);
}

void reply_send(struct http_reply *reply, struct env_stream *stream, struct http_conn *conn)
{
    struct iovec iov[2] = {{.iov_base = reply->head, .iov_len = reply->head_len}};
    unsigned n = 1;
    reply->conn = conn;
    reply->send.data = reply;
    list_init(&reply->link);
    if (conn != NULL) {
        conn->n_replies++;
        /* The head of a streamed answer has a length, but no body. */
        conn->uncounted += reply->head_len + (reply->body != NULL ? reply->len : 0);
        memory_hold_reply(conn, reply);
    }
    if (conn != NULL && reply->body != NULL && reply->len >= HTTP_FILE_MIN &&
        (!conn->secure || is_too_long_for_one_write(reply))) {
        send_pieces(&reply->send, 0);
        return;
    }
    if (reply->body != NULL && reply->len > 0) {
        iov[n++] =
            (struct iovec){.iov_base = reply->body->data + reply->from, .iov_len = reply->len};
    }
    env_stream_send(stream, &reply->send, iov, n, on_reply_sent);
}

void exchange_end(struct http_exchange *ex, struct http_conn *conn)
{
    conn->ex = NULL;
    conn->state = ex->unread ? CONN_LINGER : CONN_HEAD;
    exchange_free(ex);
    if (!conn->running) {
        conn_run(conn);
    }
}

bool exchange_is_bodiless(const struct http_exchange *ex, int status)
{
    return status == 204 || status == 304 || ex->came_as_head ||
           strcmp(http_method(ex), "HEAD") == 0;
}

static void send_answer(struct http_exchange *ex, const struct http_answer *a)
{
    struct http_conn *conn = ex->conn;
    if (conn == NULL) {
        http_body_unref(a->body);
        exchange_free(ex);
        return;
    }
    conn_count_response(conn, ex, a->status);
    conn->sends_download = a->len >= DOWNLOAD_BYTES;
    if (ex->stream != NULL) {
        http2_answer(ex, a);
        return;
    }
    bool close = !ex->head.keep_alive || conn->server->is_leaving;
    struct http_reply *reply = reply_new(conn, a, close);
    if (reply == NULL) {
        http_body_unref(a->body);
        conn->ex = NULL;
        exchange_free(ex);
        conn_close(conn);
        return;
    }
    if (exchange_is_bodiless(ex, a->status)) {
        http_body_unref(a->body);
    } else {
        reply->body = a->body;
        reply->from = a->from;
        reply->len = a->len;
    }
    conn->close_after |= close;
    reply_send(reply, conn->stream, conn);
    if (ex->flow == NULL) {
        exchange_end(ex, conn);
    }
}

void http_add_to_success(struct http_exchange *ex, const char *lines)
{
    free(ex->success_lines);
    ex->success_lines = strdup(lines);
}

static void add_success_lines(const struct http_exchange *ex, struct http_answer *answer,
                              struct bytes *room)
{
    const char *lines = ex->success_lines;
    if (memmem(answer->headers, strlen(answer->headers), lines, strcspn(lines, "\r")) != NULL) {
        return; /* the request was forwarded, and the next hop has added them */
    }
    bytes_printf(room, "%s%s", answer->more, lines);
    bytes_put_u8(room, 0);
    if (bytes_error(room) == 0) {
        answer->more = (const char *)room->data;
    }
}

/* The answer to the last piece becomes that of the whole request. */
static void answer_piece(struct http_exchange *piece, const struct http_answer *a)
{
    struct http_answer completed = *a;
    struct bytes room;
    bytes_init(&room, HTTP_HEAD_MAX);
    if (a->status < 400 && piece->success_lines != NULL) {
        add_success_lines(piece, &completed, &room);
    }
    pieces_answer(piece, &completed);
    bytes_close(&room);
}

void exchange_complete(struct http_exchange *ex, const struct http_answer *a)
{
    if (ex->piece_of != NULL) {
        answer_piece(ex, a);
        return;
    }
    struct http_answer completed = *a;
    struct bytes room, tus_room, more_room;
    bytes_init(&more_room, HTTP_HEAD_MAX);
    bytes_init(&tus_room, HTTP_HEAD_MAX);
    bytes_init(&room, strlen(a->headers) + HTTP_HEAD_MAX);
    const char *headers = caching_complete(ex, a->status, a->headers, &room);
    completed.headers = headers != NULL ? headers : PRIVATE_HEADER;
    if (ex->is_tus) {
        tus_complete(ex, &completed, &tus_room);
    }
    if (a->status >= 400) {
        api_error_complete(ex, &completed, &more_room);
    } else if (ex->success_lines != NULL) {
        add_success_lines(ex, &completed, &more_room);
    }
    send_answer(ex, &completed);
    bytes_close(&more_room);
    bytes_close(&tus_room);
    bytes_close(&room);
}

void http_respond(struct http_exchange *ex, int status, const char *content_type,
                  const char *headers, struct http_body *body)
{
    const struct http_answer a = {.status = status,
                                  .content_type = content_type != NULL ? content_type : "",
                                  .headers = headers != NULL ? headers : "",
                                  .more = "",
                                  .body = body,
                                  .len = body != NULL ? body->len : 0};
    exchange_answer(ex, &a);
}

void http_respond_text(struct http_exchange *ex, int status, const char *fmt, ...)
{
    char text[TEXT_ANSWER_MAX];
    va_list args;
    va_start(args, fmt);
    size_t len = str_vshorten(text, sizeof(text) - 1, fmt, args);
    va_end(args);
    if (len == 0 || text[len - 1] != '\n') {
        text[len++] = '\n';
    }
    struct http_body *body = http_body_copy(text, len);
    http_respond(ex, body != NULL ? status : 503, "text/plain; charset=utf-8", "", body);
}

void http_respond_json(struct http_exchange *ex, int status, const char *json)
{
    struct http_body *body = http_body_copy(json, strlen(json));
    http_respond(ex, body != NULL ? status : 503, "application/json", "", body);
}

void conn_refuse(struct http_conn *conn, int status, const char *text)
{
    struct bytes room;
    char line[256];
    size_t len = str_shorten(line, sizeof(line), "%d %s: %s\n", status, http_reason(status), text);
    struct http_body *body = http_body_copy(line, len);
    struct http_answer a = {.status = status,
                            .content_type = "text/plain; charset=utf-8",
                            .headers = PRIVATE_HEADER,
                            .more = "",
                            .body = body,
                            .len = body != NULL ? body->len : 0};
    conn_count_response(conn, conn->ex, status);
    bytes_init(&room, HTTP_HEAD_MAX);
    if (conn->ex != NULL) {
        api_error_complete(conn->ex, &a, &room);
    }
    struct http_reply *reply = a.body == NULL ? NULL : reply_new(conn, &a, true);
    bytes_close(&room);
    if (reply == NULL) {
        http_body_unref(a.body);
        conn_close(conn);
        return;
    }
    reply->body = a.body;
    reply->len = a.len;
    if (conn->ex != NULL) {
        exchange_free(conn->ex);
        conn->ex = NULL;
    }
    conn->state = CONN_LINGER;
    reply_send(reply, conn->stream, conn);
}

/* Takes the stream out of the exchange, and ends that. */
static struct env_stream *take_stream(struct http_conn *conn)
{
    struct env_stream *stream = conn->stream;
    env_stream_read_stop(stream);
    env_stream_set_data(stream, NULL);
    conn->stream = NULL;
    return stream;
}

void http_upgrade(struct http_exchange *ex, const char *headers, http_upgrade_cb cb, void *data)
{
    struct http_conn *conn = ex->conn;
    if (conn == NULL) {
        exchange_free(ex);
        return;
    }
    if (ex->raw == NULL) { /* replies may still be queued, or a body was read */
        http_respond_text(ex, 400, "an upgrade needs Upgrade and Connection: Upgrade, and no body");
        return;
    }
    const struct http_answer a = {
        .status = 101, .content_type = "", .headers = headers != NULL ? headers : "", .more = ""};
    struct http_reply *reply = reply_new(conn, &a, false);
    conn_count_response(conn, ex, a.status);
    conn->ex = NULL;
    exchange_free(ex);
    if (reply == NULL) {
        conn_close(conn);
        return;
    }
    struct env_stream *stream = take_stream(conn);
    reply_send(reply, stream, NULL);
    size_t n_early = conn->in.len - conn->taken;
    cb(data, stream, n_early > 0 ? conn->in.data + conn->taken : conn->in.data, n_early);
    conn_hand_over(conn);
}

void http_hand_over(struct http_exchange *ex, http_upgrade_cb cb, void *data)
{
    struct http_conn *conn = ex->conn;
    if (conn == NULL) {
        exchange_free(ex);
        return;
    }
    if (ex->raw == NULL) {
        http_respond_text(ex, 400, "an upgrade needs Upgrade and Connection: Upgrade, and no body");
        return;
    }
    uint8_t *raw = ex->raw;
    size_t len = ex->raw_len;
    ex->raw = NULL;
    conn->ex = NULL;
    exchange_free(ex);
    size_t behind = conn->in.len - conn->taken;
    uint8_t *all = realloc(raw, len + behind);
    if (all == NULL) {
        free(raw);
        conn_close(conn);
        return;
    }
    if (behind > 0) {
        memcpy(all + len, conn->in.data + conn->taken, behind);
    }
    struct env_stream *stream = take_stream(conn);
    cb(data, stream, all, len + behind);
    free(all);
    conn_hand_over(conn);
}
