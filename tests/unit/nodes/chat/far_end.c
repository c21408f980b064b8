#include "far_end.h"

#include <string.h>

#include "gateway.h"

struct uplink *uplink;
struct chat_link_message last_request;
unsigned n_requests, n_requests_before_leave;

__typeof__(uplink_connect) __wrap_uplink_connect;
void __wrap_uplink_connect(struct uplink *u)
{
    uplink = u;
}

__typeof__(uplink_tick) __wrap_uplink_tick;
void __wrap_uplink_tick(struct uplink *u, bool has_requests)
{
    (void)u;
    (void)has_requests;
}

__typeof__(frame_stream_unsent) __wrap_frame_stream_unsent;
size_t __wrap_frame_stream_unsent(const struct frame_stream *link)
{
    (void)link;
    return 0;
}

__typeof__(chat_link_put) __wrap_chat_link_put;
void __wrap_chat_link_put(struct frame_stream *link, const struct chat_link_message *m)
{
    (void)link;
    if (m->type == CHAT_LINK_REQUEST) {
        last_request = *m;
        n_requests++;
    } else if (m->type == CHAT_LINK_LEAVE) {
        n_requests_before_leave = n_requests;
    }
}

void far_end_accept(void)
{
    static uint64_t stream;
    RUN_UNTIL(uplink != NULL);
    uplink->stream = (struct frame_stream *)&stream;
    uplink->events.connected(uplink->events.data);
}

void far_end_answer(const char *json)
{
    const struct chat_link_message m = {.type = CHAT_LINK_OUTPUT,
                                        .viewer = last_request.viewer,
                                        .request = last_request.request,
                                        .number = CHAT_LINK_IS_LOGGED_IN,
                                        .json = {(const uint8_t *)json, strlen(json)}};
    uplink->events.message(uplink->events.data, &m);
}
