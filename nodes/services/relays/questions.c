/* Answers the questions of trusted relays about their viewers' tickets
 * (nodes/upstream/rights.h). */
#include <assert.h>
#include <string.h>

#include "nodes/services/forwarding/forward.h"
#include "nodes/services/relays/priv.h"
#include "nodes/site/audience/right.h"
#include "nodes/upstream/rights.h"

static_assert(WATCH_TICKET_SIZE <= RIGHTS_TICKET_SIZE, "a relay can ask about each ticket");

/* `line` has no line end. */
static bool admits_line(const struct node *node, const char *channel, const char *line, size_t len)
{
    char id[RIGHTS_ID_DIGITS + 1] = "";
    char ticket[RIGHTS_TICKET_SIZE] = "";
    if (len <= sizeof(id) || len - sizeof(id) >= sizeof(ticket)) {
        return false;
    }
    memcpy(id, line, RIGHTS_ID_DIGITS);
    memcpy(ticket, line + sizeof(id), len - sizeof(id));
    return watch_admits_broadcast(node, channel, node_id_parse(id), "", ticket);
}

static void answer(const struct node *node, struct http_exchange *ex, const char *channel)
{
    char verdicts[RIGHTS_BATCH_MAX];
    size_t n = 0;
    size_t left = 0;
    const char *line = (const char *)http_request_body(ex, &left);
    while (left > 0) {
        const char *end = memchr(line, '\n', left);
        if (end == NULL || n == RIGHTS_BATCH_MAX) {
            http_respond_text(ex, 400, "expected at most %d complete lines", RIGHTS_BATCH_MAX);
            return;
        }
        size_t len = (size_t)(end - line);
        verdicts[n++] = admits_line(node, channel, line, len) ? '1' : '0';
        left -= len + 1;
        line = end + 1;
    }
    http_respond(ex, 200, "text/plain", "Cache-Control: no-store\r\n", http_body_copy(verdicts, n));
}

/* A node that forwards the question has checked its sender. */
static bool may_ask(struct node_relays *r, const struct http_exchange *ex)
{
    struct relay_handle handle;
    return home_is_forwarded(r->node, ex) ||
           (relays_identify_link(r, ex, &handle) && relays_trusts(r, &handle));
}

static bool has_caught_up(const struct node *node, const char *channel)
{
    return views_caught_up(node->views, VIEW_ACCOUNTS, channel) &&
           views_caught_up(node->views, VIEW_ACCOUNTS, AUDIENCE_SITE_KEY) &&
           views_caught_up(node->views, VIEW_LIFECYCLE, channel);
}

void questions_on_request(void *relays, struct http_exchange *ex)
{
    struct node_relays *r = relays;
    const char *channel = http_query(ex, "channel");
    if (!may_ask(r, ex)) {
        http_respond_text(ex, 403, "only a trusted relay may ask about tickets");
        return;
    }
    if (channel == NULL || !name_valid(channel)) {
        http_respond_text(ex, 400, "channel: expected a channel's name");
        return;
    }
    if (home_forward_channel(r->node, ex, channel)) {
        return;
    }
    if (has_caught_up(r->node, channel)) {
        answer(r->node, ex, channel);
    } else {
        http_respond_text(ex, 503, "this node has not caught up with the log yet");
    }
}
