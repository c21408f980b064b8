/* Answers in pieces. The next piece is requested when the socket has accepted the last one. */
#include <stdlib.h>

#include "net/http/http2.h"

static void on_due(struct env_defer *defer)
{
    struct http_flow *f = defer->data;
    f->events.more(f->events.data, f->position);
}

void flow_resume(struct http_exchange *ex)
{
    struct http_flow *f = ex->flow;
    if (!f->asked) {
        f->asked = true;
        f->defer.data = f;
        env_defer(ex->env, &f->defer, on_due);
    }
}

void flow_free(struct http_flow *f)
{
    if (f != NULL) {
        env_defer_cancel(&f->defer);
        f->events.done(f->events.data);
        free(f);
    }
}

void http_flow_break(struct http_exchange *ex)
{
    if (ex->stream != NULL) {
        http2_flow(ex, NULL);
    } else {
        conn_close(ex->conn);
    }
}

void http_flow_write(struct http_exchange *ex, struct http_body *body, size_t from)
{
    struct http_flow *f = ex->flow;
    struct http_conn *conn = ex->conn;
    struct http_reply *reply = calloc(1, sizeof(*reply));
    if (reply == NULL) {
        http_flow_break(ex);
        return;
    }
    reply->body = http_body_ref(body);
    reply->from = from;
    reply->len = body->len - from < f->left ? body->len - from : f->left;
    f->position += reply->len;
    f->left -= reply->len;
    f->asked = false;
    if (ex->stream != NULL) {
        http2_flow(ex, reply);
        return;
    }
    reply_send(reply, conn->stream, conn);
    if (f->left == 0) {
        exchange_end(ex, conn);
    } else {
        conn_run(conn);
    }
}
