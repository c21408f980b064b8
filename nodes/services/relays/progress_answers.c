/* Answers the checks of nodes/upstream/links/progress.h. */
#include "net/http/relayed.h"
#include "nodes/services/relays/priv.h"
#include "nodes/upstream/links/progress.h"

static void answer(void *data, struct http_exchange *ex, bool is_confirmed)
{
    static const char padding[PROGRESS_PADDING_BYTES];
    (void)data;
    if (is_confirmed) {
        http_respond(ex, 200, "application/octet-stream", "Cache-Control: no-store\r\n",
                     http_body_copy(padding, sizeof(padding)));
    } else {
        confirmation_refuse(ex);
    }
}

void progress_on_request(void *relays, struct http_exchange *ex)
{
    struct node_relays *r = relays;
    const char *channel = http_query(ex, "channel");
    if (!http_is_relayed(ex)) {
        http_respond_text(ex, 401, "only a relay may check this node's progress");
    } else if (channel == NULL || channel[0] == '\0') {
        answer(NULL, ex, true);
    } else {
        confirmation_await(&r->confirmation, ex, relays_now_us(r), answer, NULL);
    }
}
