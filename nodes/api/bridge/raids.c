/* A room needs its events in order. After a failure, a pass therefore leaves out all events for
 * that partition, and a later pass begins with the first of them. Other rooms do not wait. */
#include "nodes/api/bridge/raids.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/bridge/position.h"
#include "nodes/api/bridge/source.h"
#include "nodes/api/homes.h"
#include "nodes/api/moderation/shared_bans.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/json/build.h"
#include "views/outbox.h"

#define RANK_US  200000 /* later homes mostly find the event copied */
#define RETRY_US 2000000
#define BASE64   sodium_base64_VARIANT_ORIGINAL

enum outbox_state { OUTBOX_DELIVERED, OUTBOX_UNCHECKED, OUTBOX_FAILED };

struct outbox {
    int64_t next; /* events below are delivered */
    enum outbox_state state;
    struct bridge_position position; /* without a name: not loaded yet */
};

struct raids {
    struct api *api;
    struct work work;
    struct outbox outboxes[CONFIG_PARTITIONS_MAX];
    /* The pass over one outbox */
    uint32_t partition;
    int64_t number;  /* of the next event */
    uint32_t target; /* partition of the homes, of the event under way */
    bool is_left_out[CONFIG_PARTITIONS_MAX];
    bool is_passing, has_gap, is_asking, is_delivered;
    bool is_freed;
};

/* --- At the room's home --- */

static void release_record(void *record)
{
    weir__chat_record__free_unpacked(record, NULL);
}

/* NULL: it was answered. */
static Weir__ChatRecord *parse_event(struct api_request *req)
{
    const char *text = api_text(req, "record");
    size_t max = strlen(text), n = 0;
    uint8_t *packed = api_alloc(req, max);
    Weir__ChatRecord *r = NULL;
    if (packed != NULL && sodium_base642bin(packed, max, text, max, NULL, &n, NULL, BASE64) == 0) {
        r = api_own(req, weir__chat_record__unpack(NULL, n, packed), release_record);
    }
    bool is_copy = r != NULL && r->body_case == WEIR__CHAT_RECORD__BODY_COPY;
    (void)api_check(req, is_copy ? 0 : WEIR_EINVAL, "record");
    return req->answered ? NULL : r;
}

static void copy_event(struct api_request *req)
{
    Weir__ChatRecord *r = parse_event(req);
    bool is_missing = false;
    if (r == NULL || !api_check(req, bridge_source_prepare(req->node, r, &is_missing), "room") ||
        !is_missing) {
        return;
    }
    if (!shared_bans_ask_about(req, r->room, JSON_LIST(JSON_TEXT(NULL, bridge_source_actor(r))))) {
        return;
    }
    r->copy->hidden = r->copy->hidden || shared_bans_refuse(req, r->room, bridge_source_actor(r));
    api_submit(req, "event", VIEW_CHAT, r->room, &r->base, ACCEPT_ANY);
}

const struct api_home_step home_copy_event = {
    .name = "copy_event", .run = copy_event, .takes = TAKES(REQUIRED("record", STRING))};

/* --- At the homes of the outbox --- */

static void go_on(struct work *work);

static void end_event(struct raids *r, bool is_delivered)
{
    r->is_left_out[r->target] = !is_delivered;
    r->has_gap = r->has_gap || !is_delivered;
    if (!r->has_gap) {
        r->outboxes[r->partition].next = r->number;
    }
    work_start(&r->work, 0, go_on);
}

static void on_request_freed(void *raids)
{
    struct raids *r = raids;
    r->is_asking = false;
    if (r->is_freed) {
        free(r);
    } else {
        end_event(r, r->is_delivered);
    }
}

static void ask_home(struct api_request *req, void *raids)
{
    struct raids *r = raids;
    r->is_delivered = api_ask_home(req, &home_copy_event, req->name) != NULL;
}

static json_t *event_json(struct api_request *req, const Weir__ChatRecord *event)
{
    size_t n = weir__chat_record__get_packed_size(event);
    size_t size = sodium_base64_ENCODED_LEN(n, BASE64);
    uint8_t *packed = api_alloc(req, n + size);
    if (packed == NULL) {
        return NULL;
    }
    (void)weir__chat_record__pack(event, packed);
    return JSON_OBJECT(
        JSON_TEXT("record", sodium_bin2base64((char *)packed + n, size, packed, n, BASE64)));
}

static void deliver(struct raids *r, const Weir__ChatRecord *event)
{
    r->number = event->copy->number + 1;
    r->target = homes_partition(r->api->node->homes, event->room);
    struct api_request *req =
        r->is_left_out[r->target] ? NULL : api_request_new(r->api, &api_no_route);
    if (req == NULL) {
        end_event(r, false);
        return;
    }
    api_name_parse(event->room, req->name);
    req->body = api_own_json(req, event_json(req, event));
    r->is_asking = true;
    r->is_delivered = false;
    (void)api_own(req, r, on_request_freed);
    api_request_start_with(req, ask_home, r);
}

/* The outboxes take turns. False: none needs a pass. */
static bool begin_pass(struct raids *r, enum outbox_state state)
{
    uint32_t n = views_partitions(r->api->node->views, VIEW_CHAT);
    for (uint32_t i = 1; i <= n; i++) {
        uint32_t p = (r->partition + i) % n;
        if (r->outboxes[p].state == state) {
            r->outboxes[p].state = OUTBOX_DELIVERED;
            r->partition = p;
            r->number = r->outboxes[p].next;
            r->is_passing = true;
            r->has_gap = false;
            memset(r->is_left_out, 0, sizeof(r->is_left_out));
            return true;
        }
    }
    return false;
}

static void retry(struct work *work)
{
    struct raids *r = work->data;
    if (begin_pass(r, OUTBOX_FAILED)) {
        go_on(work);
    }
}

static void end_pass(struct raids *r, bool has_failed)
{
    struct outbox *outbox = &r->outboxes[r->partition];
    r->is_passing = false;
    if (has_failed && outbox->state == OUTBOX_DELIVERED) {
        outbox->state = OUTBOX_FAILED;
    }
    if (bridge_position_is_due(&outbox->position, outbox->next)) {
        int64_t next = bridge_position_store(&outbox->position, r->api->node->views, outbox->next);
        if (next != outbox->next) {
            outbox->state = OUTBOX_UNCHECKED;
        }
        outbox->next = next;
    }
    work_start(&r->work, 0, go_on);
}

static void go_on(struct work *work)
{
    struct raids *r = work->data;
    const struct node *node = r->api->node;
    Weir__ChatRecord *event = NULL;
    if (!r->is_passing && !begin_pass(r, OUTBOX_UNCHECKED)) {
        work_start(work, RETRY_US, retry);
        return;
    }
    if (!node_serves(node, VIEW_CHAT, r->partition)) {
        end_pass(r, false);
        return;
    }
    int rc = outbox_from(node->views, VIEW_CHAT, r->partition, r->number, &event);
    if (rc != 0) {
        end_pass(r, r->has_gap || rc != WEIR_ENOTFOUND);
        return;
    }
    event->copy->posted_ms = 0; /* only outboxes have it */
    deliver(r, event);
    release_record(event);
}

void raids_check(struct raids *r, uint32_t partition)
{
    uint32_t rank = node_rank_in(r->api->node, VIEW_CHAT, partition, 0);
    if (rank == NODE_RANK_NEVER) {
        return;
    }
    struct outbox *outbox = &r->outboxes[partition];
    if (outbox->position.name[0] == '\0') {
        (void)snprintf(outbox->position.name, sizeof(outbox->position.name), "bridge chat/%u",
                       partition);
        outbox->next = bridge_position_load(&outbox->position, r->api->node->views);
    }
    outbox->state = OUTBOX_UNCHECKED;
    if (!r->is_passing) {
        work_start(&r->work, (uint64_t)rank * RANK_US, go_on);
    }
}

struct raids *raids_new(struct api *api)
{
    struct raids *r = calloc(1, sizeof(*r));
    if (r == NULL || work_init(api->node->env, &r->work) != 0) {
        free(r);
        return NULL;
    }
    r->api = api;
    r->work.data = r;
    return r;
}

void raids_free(struct raids *r)
{
    if (r == NULL) {
        return;
    }
    work_close(&r->work);
    r->is_freed = true;
    if (!r->is_asking) {
        free(r);
    }
}
