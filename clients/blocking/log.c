#include "clients/blocking/log.h"

void blocking_log_close(struct weir_client *client)
{
    struct blocking_wait wait = {0};
    if (client == NULL) {
        return;
    }
    weir_client_free(client, blocking_done, &wait);
    if (!wait.has_ended) {
        (void)blocking_wait(&wait, BLOCKING_FOREVER);
    }
}

static void on_reply(struct broker_request *sent, int status, const struct frame *reply,
                     const ProtobufCMessage *head)
{
    const struct blocking_request *request = sent->data;
    (void)head;
    if (status == 0) {
        status = request->take(request->data, reply);
    }
    blocking_end(request->wait, status == WEIR_ECLOSED ? WEIR_EUNAVAILABLE : status, NULL);
}

int blocking_request(struct broker_link *link, struct blocking_request *request)
{
    struct broker_request sent = {.data = request};
    int rc = broker_link_request(link, request->type, request->head, request->attachment,
                                 request->attachment_len, request->expected, &sent, on_reply);
    if (rc != 0) {
        return rc;
    }
    rc = blocking_wait(request->wait, request->timeout_ms);
    broker_request_cancel(&sent);
    return rc;
}
