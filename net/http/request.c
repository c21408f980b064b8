#include "net/http/request.h"

#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/text/strbuf.h"

struct http_request {
    struct env_send send;
    unsigned refs;
    struct http_body *body;
    size_t head_len;
    char head[];
};

void http_request_unref(struct http_request *request)
{
    if (request != NULL && --request->refs == 0) {
        http_body_unref(request->body);
        free(request);
    }
}

static void on_request_sent(struct env_send *send, int status)
{
    (void)status; /* the reader detects a broken connection */
    http_request_unref(send->data);
}

/* The fixed texts, the port, a protocol of 100 bytes and the body's length. */
#define HEAD_EXTRA 256

struct http_request *http_request_new(const struct http_call_options *o, const char *protocol)
{
    const char *headers = o->headers != NULL ? o->headers : "";
    size_t cap =
        strlen(o->method) + strlen(o->path) + strlen(o->host) + strlen(headers) + HEAD_EXTRA;
    cap += o->secret != NULL ? strlen(o->secret) : 0;
    struct http_request *request = malloc(sizeof(*request) + cap);
    if (request == NULL) {
        return NULL;
    }
    *request = (struct http_request){.refs = 1};
    /* A zone ("fe80::1%eth0") names an interface, valid only on this machine (RFC 6874, 4). */
    char host[ADDRESS_TEXT_MAX];
    bool host_fits = str_copy_n(host, sizeof(host), o->host, strcspn(o->host, "%"));
    struct strbuf head = strbuf_over(request->head, cap);
    strbuf_printf(&head, "%s %s HTTP/1.1\r\nHost: %s\r\n%s", o->method, o->path,
                  host[0] == '/' ? "localhost" : ADDRESS_TEXT(host, o->port), headers);
    if (o->secret != NULL) {
        strbuf_printf(&head, "X-Weir-Secret: %s\r\n", o->secret);
    }
    if (protocol != NULL) {
        strbuf_printf(&head, "Connection: Upgrade\r\nUpgrade: %s\r\n", protocol);
    }
    bool with_body =
        o->body != NULL || strcmp(o->method, "POST") == 0 || strcmp(o->method, "PUT") == 0;
    if (with_body) {
        strbuf_printf(&head, "Content-Length: %zu\r\n", o->body != NULL ? o->body->len : 0);
    }
    strbuf_put(&head, "\r\n");
    if (!host_fits || !strbuf_fits(&head)) {
        free(request);
        return NULL;
    }
    request->head_len = head.len;
    if (o->body != NULL) {
        request->body = http_body_ref(o->body);
    }
    return request;
}

void http_request_send(struct http_request *request, struct env_stream *stream)
{
    struct iovec iov[2] = {{.iov_base = request->head, .iov_len = request->head_len}};
    unsigned n = 1;
    if (request->body != NULL && request->body->len > 0) {
        iov[n++] = (struct iovec){.iov_base = request->body->data, .iov_len = request->body->len};
    }
    request->refs++;
    request->send.data = request;
    env_stream_send(stream, &request->send, iov, n, on_request_sent);
}

/* Rejects misplaced line breaks and spaces, which would start another request. */
bool http_request_is_valid(const struct http_call_options *o)
{
    bool is_unix = o->host[0] == '/';
    return o->method[0] != '\0' && strpbrk(o->method, " \r\n") == NULL && o->path[0] == '/' &&
           strpbrk(o->path, " \r\n\t") == NULL &&
           (is_unix || (strpbrk(o->host, " \r\n\t/") == NULL && o->port != 0));
}
