#include "nodes/services/forwarding/forward.h"

#include <fnmatch.h>
#include <string.h>
#include <sys/param.h>

#include "base/metrics.h"
#include "base/text/strbuf.h"
#include "net/http/relayed.h"
#include "nodes/homes/usage.h"
#include "nodes/runtime/endpoint_lookup.h"
#include "nodes/runtime/serving.h"
#include "nodes/services/forwarding/in_node.h"
#include "nodes/services/relays/relays.h"
#include "nodes/services/viewers/unconfirmed.h"
#include "nodes/upstream/confirmation.h"
#include "nodes/upstream/to_homes.h"

METRIC_STATIC(counter, passed, "weir_homes_forwarded_total",
              "Requests that this node answered from a home, or from its cache of the homes.");
METRIC_STATIC(
    counter, misdirected, "weir_homes_misdirected_total",
    "Requests of other nodes that this node refused, because it can't serve them as a home.");

bool home_is_running(const struct node *node, uint32_t partition)
{
    struct home_list others;
    homes_route(node->homes, partition, NULL, &others);
    for (unsigned i = 0; i < others.n; i++) {
        const struct front_node *front = homes_front(node->homes, others.at[i]->id);
        if (front != NULL && front->is_live) {
            return true;
        }
    }
    return homes_serves(node->homes, partition);
}

bool home_is_at(const struct node *node, uint32_t node_id, uint32_t partition)
{
    struct home_list others;
    homes_route(node->homes, partition, NULL, &others);
    for (unsigned i = 0; i < others.n; i++) {
        if (others.at[i]->id == node_id) {
            return true;
        }
    }
    return node_id == node->self->id && homes_serves(node->homes, partition);
}

bool home_is_everywhere(const struct node *node, uint32_t partition)
{
    for (uint32_t i = 0; i < homes_fronts(node->homes); i++) {
        const struct front_node *front = homes_front_at(node->homes, i);
        if (front != NULL && !home_is_at(node, front->node.id, partition)) {
            return false;
        }
    }
    return homes_serves(node->homes, partition);
}

void home_count_forwarded(void)
{
    metric_add(passed, 1);
}

void home_note_change(const struct node *node, enum view_topic topic)
{
    if (node->to_homes != NULL && !views_topic_is_divided(topic)) {
        upstream_stamp_change(node->to_homes);
    }
}

bool home_is_forwarded(const struct node *node, const struct http_exchange *ex)
{
    return node_is_from_relay(node, ex) &&
           upstream_token_names_node(http_header(ex, UPSTREAM_TOKEN_HEADER));
}

/* A path without a row for GET has the reach in the row of each method that commands need. */
static bool is_for_internal_port(const struct node *node, const struct http_exchange *ex)
{
    if (endpoint_has_reach(node, http_path(ex), REACH_INTERNAL)) {
        return true;
    }
    const struct endpoint *e = endpoint_find(node, http_method(ex), http_path(ex));
    return e != NULL && (e->reach & REACH_INTERNAL) != 0;
}

bool home_filter_internal(void *node, struct http_exchange *ex)
{
    if (home_is_forwarded(node, ex) || is_for_internal_port(node, ex)) {
        return true;
    }
    http_respond_json(ex, 404,
                      "{\"error\":\"not_found\",\"message\":\"nothing is served at this path\"}");
    return false;
}

void home_refuse_misdirected(struct http_exchange *ex)
{
    static const char text[] = "this node can't answer as a home now; ask another one\n";
    metric_add(misdirected, 1);
    http_respond(ex, HOME_MISDIRECTED, "text/plain; charset=utf-8", "Cache-Control: no-store\r\n",
                 http_body_copy(text, strlen(text)));
}

static void pass(const struct node *node, struct http_exchange *ex, const char *key)
{
    http_on_abort(ex, NULL, NULL);
    if (home_is_forwarded(node, ex)) {
        home_refuse_misdirected(ex);
    } else if (!http_set_destination(ex, key)) {
        http_respond_text(ex, 503, "out of memory");
    } else {
        metric_add(passed, 1);
        in_node_forward(node, ex);
    }
}

void home_forward_to_ingest(const struct node *node, struct http_exchange *ex)
{
    pass(node, ex, UPSTREAM_INGEST_KEY);
}

static void run_again(void *data, struct http_exchange *ex, bool is_confirmed)
{
    (void)data;
    (void)is_confirmed;
    http_continue(ex);
}

static void run_again_or_pass(void *data, struct http_exchange *ex, bool is_confirmed)
{
    const struct node_forwarding *forwarding = data;
    char channel[NAME_LEN_MAX + 1];
    const char *name = http_path(ex) + strlen("/hls/");
    if (name[0] == '~' && strchr(name, '/') != NULL) { /* a ticket */
        name = strchr(name, '/') + 1;
    }
    if (is_confirmed) {
        http_continue(ex);
    } else if (str_copy_n(channel, sizeof(channel), name, strcspn(name, "/"))) {
        pass(forwarding->node, ex, channel);
    } else {
        http_respond_text(ex, 404, "no such channel");
    }
}

/* A new home may be a moment behind the one whose answers it has just passed on. Its playlists
 * would go back, so without a confirmation another home answers for them. */
static bool waits_for_views(const struct node *node, struct http_exchange *ex)
{
    if (node->forwarding == NULL) {
        return false;
    }
    struct confirmation *confirmation = relays_confirmation(node->relays);
    int64_t gained_us = node->forwarding->gained_us;
    int64_t age_us = confirmation_now_us(confirmation) - gained_us;
    if (confirmation_of_request(confirmation, ex) >= gained_us || age_us >= CONFIRMATION_LEASE_US ||
        homes_is_alone(node->homes) || unconfirmed_is_serving()) {
        return false;
    }
    if (fnmatch("/hls/*.m3u8", http_path(ex), 0) == 0) {
        confirmation_await(confirmation, ex, gained_us, run_again_or_pass, node->forwarding);
        return true;
    }
    if (age_us < CONFIRMATION_WAIT_US) {
        confirmation_await(confirmation, ex, gained_us, run_again, NULL);
    }
    return age_us < CONFIRMATION_WAIT_US;
}

/* The cache needs a confirmation. Without one, each viewer of a former home would be forwarded
 * singly, and a crowd would exceed the limit of such requests. */
static void prepare_to_leave(const struct node *node, uint32_t partition)
{
    if (homes_state(node->homes, partition) == HOME_LEAVING) {
        (void)relays_node_is_current(node->relays);
    }
}

bool home_forward_channel(const struct node *node, struct http_exchange *ex, const char *channel)
{
    if (node_serves_channel(node, channel)) {
        uint32_t partition = homes_partition(node->homes, channel);
        homes_count_work(node->homes, partition, 1);
        prepare_to_leave(node, partition);
        return waits_for_views(node, ex);
    }
    if (!name_valid(channel)) {
        return false; /* no node has anything under that name */
    }
    pass(node, ex, channel);
    return true;
}

void home_forward_channel_to(const struct node *node, struct http_exchange *ex, const char *channel,
                             uint32_t node_id)
{
    char key[UPSTREAM_HOME_KEY_SIZE];
    upstream_home_key(homes_partition(node->homes, channel), node_id, key);
    pass(node, ex, key);
}

bool home_forward_preferring(const struct node *node, struct http_exchange *ex, const char *channel,
                             uint32_t node_id)
{
    const uint32_t partition = homes_partition(node->homes, channel);
    if (node_id == node->self->id || home_is_forwarded(node, ex) ||
        !home_is_at(node, node_id, partition)) {
        return home_forward_channel(node, ex, channel);
    }
    home_forward_channel_to(node, ex, channel, node_id);
    return true;
}

void home_forward_to_other(const struct node *node, struct http_exchange *ex, uint32_t partition)
{
    char key[UPSTREAM_PARTITION_KEY_SIZE];
    upstream_partition_key(partition, key);
    pass(node, ex, key);
}

void home_forward_channel_to_other(const struct node *node, struct http_exchange *ex,
                                   const char *channel)
{
    pass(node, ex, channel);
}

bool home_forward(const struct node *node, struct http_exchange *ex, uint32_t partition)
{
    if (homes_serves(node->homes, partition)) {
        homes_count_work(node->homes, partition, 1);
        return waits_for_views(node, ex);
    }
    home_forward_to_other(node, ex, partition);
    return true;
}

void home_catch_up(const struct node *node, struct http_exchange *ex,
                   void (*cb)(void *data, struct http_exchange *ex, bool has_caught_up), void *data)
{
    struct confirmation *confirmation = relays_confirmation(node->relays);
    confirmation_await(confirmation, ex, confirmation_now_us(confirmation), cb, data);
}

/* A former home stamps its requests. A relay remembers its positions instead, and a blocking reload
 * names its own. */
int64_t home_playlist_need_us(const struct node *node, struct http_exchange *ex)
{
    if (node->forwarding == NULL) {
        return CONFIRMATION_NEVER;
    }
    const struct confirmation *confirmation = relays_confirmation(node->relays);
    int64_t need_us = node->forwarding->gained_us;
    if (home_is_forwarded(node, ex) && http_query(ex, "_HLS_msn") == NULL) {
        const int64_t stamp_us = confirmation_stamp(confirmation, ex);
        need_us = MAX(need_us, stamp_us);
    }
    const bool is_recent = confirmation_now_us(confirmation) - need_us < CONFIRMATION_LEASE_US;
    return is_recent && !homes_is_alone(node->homes) ? need_us : CONFIRMATION_NEVER;
}
