#include "net/http/relayed.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include "net/http/internal.h"

void http_server_set_gate(struct http_server *server, const struct http_gate *gate)
{
    server->gate = gate != NULL ? *gate : (struct http_gate){0};
}

unsigned http_server_connections(const struct http_server *server)
{
    return server->n_conns;
}

bool http_is_relayed(const struct http_exchange *ex)
{
    return ex->relayed;
}

void http_keep_for_relay(struct http_exchange *ex)
{
    ex->is_private = true;
    ex->is_for_relay = true;
}

bool http_set_destination(struct http_exchange *ex, const char *destination)
{
    free(ex->destination);
    ex->destination = strdup(destination);
    return ex->destination != NULL;
}

const char *http_destination(const struct http_exchange *ex)
{
    return ex->destination;
}

static struct http_field *find_field(struct http_head *head, const char *name)
{
    for (unsigned i = 0; i < head->n_fields; i++) {
        if (strcasecmp(head->text + head->fields[i].name, name) == 0) {
            return &head->fields[i];
        }
    }
    return NULL;
}

/* Behind a trusted proxy, the usual field describes the relay instead of its viewer. */
static const struct http_field *viewer_field(struct http_exchange *ex, const char *own,
                                             const char *usual)
{
    const struct http_field *field = find_field(&ex->head, own);
    return field != NULL || ex->conn->proxy ? field : find_field(&ex->head, usual);
}

static void believe_forwarded_fields(struct http_exchange *ex)
{
    struct http_field *host = find_field(&ex->head, "host");
    const struct http_field *forwarded = viewer_field(ex, HTTP_RELAYED_HOST, "x-forwarded-host");
    const struct http_field *client = viewer_field(ex, HTTP_RELAYED_FOR, "x-forwarded-for");
    if (host != NULL && forwarded != NULL) {
        host->value = forwarded->value;
    }
    free(ex->client);
    ex->client = client != NULL ? http_networks_first(ex->head.text + client->value) : NULL;
}

/* CUBIC takes each loss for congestion. With a round trip of 80 ms and 1 % loss, a connection then
 * carries less than one stream. Without the kernel module tcp_bbr, this changes nothing. */
static void use_bbr(const struct env_stream *stream)
{
    static const char name[] = "bbr";
    int fd = (int)env_stream_descriptor(stream);
    if (fd != 0) {
        (void)setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, sizeof(name) - 1);
    }
}

void http_exempt_address(struct http_exchange *ex)
{
    if (!ex->conn->is_of_relay) {
        ex->conn->is_of_relay = true;
        use_bbr(ex->conn->stream);
    }
    admission_exempt(&ex->conn->server->admission, &ex->conn->admission_entry);
}

void http_check_token(struct http_exchange *ex)
{
    struct http_conn *conn = ex->conn;
    const struct http_gate *gate = &conn->server->gate;
    if (gate->token_header == NULL) {
        return;
    }
    const char *token = http_head_field(&ex->head, gate->token_header);
    ex->relayed = token != NULL && gate->is_valid(gate->data, token);
    if (ex->relayed) {
        believe_forwarded_fields(ex);
        http_exempt_address(ex);
    }
}
