/* A room needs its events in order. After a failure, a pass therefore leaves out all events for
 * that partition, and a later pass begins with the first of them. Other rooms do not wait. */
#include "nodes/api/bridge/raids.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fiber/routine.h"
#include "nodes/api/bridge/position.h"
#include "nodes/api/bridge/source.h"
#include "nodes/api/homes.h"
#include "nodes/api/shared_bans.h"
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
    struct routine pass;      /* over one outbox */
    enum outbox_state sought; /* the next pass takes an outbox in this state */
    uint32_t partition;       /* of the last pass */
    struct outbox outboxes[CONFIG_PARTITIONS_MAX];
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

static void ask_home(struct api_request *req, void *ret_is_delivered)
{
    *(bool *)ret_is_delivered = api_ask_home(req, &home_copy_event, req->name) != NULL;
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

static bool deliver(struct api *api, const Weir__ChatRecord *event)
{
    bool is_delivered = false;
    struct api_request *req = api_request_new(api, &api_no_route);
    if (req == NULL) {
        return false;
    }
    api_name_parse(event->room, req->name);
    req->body = api_own_json(req, event_json(req, event));
    (void)api_request_run_here(req, ask_home, &is_delivered);
    return is_delivered;
}

/* False: an event is left for a later pass. */
static bool deliver_outbox(struct raids *r, uint32_t partition)
{
    const struct node *node = r->api->node;
    struct outbox *outbox = &r->outboxes[partition];
    bool is_left_out[CONFIG_PARTITIONS_MAX] = {false}; /* by partition of the homes */
    bool has_gap = false;
    int64_t number = outbox->next;
    while (node_serves(node, VIEW_CHAT, partition)) {
        Weir__ChatRecord *event = NULL;
        const int rc = outbox_from(node->views, VIEW_CHAT, partition, number, &event);
        if (rc != 0) {
            return rc == WEIR_ENOTFOUND && !has_gap;
        }
        event->copy->posted_ms = 0; /* only outboxes have it */
        number = event->copy->number + 1;
        const uint32_t target = homes_partition(node->homes, event->room);
        if (is_left_out[target] || !deliver(r->api, event)) {
            is_left_out[target] = has_gap = true;
        }
        release_record(event);
        if (!has_gap) {
            outbox->next = number;
        }
        if (fiber_sleep(0) != 0) {
            return false;
        }
    }
    return true;
}

/* The outboxes take turns. NULL: none needs a pass. */
static struct outbox *choose_outbox(struct raids *r)
{
    uint32_t n = views_partitions(r->api->node->views, VIEW_CHAT);
    for (uint32_t i = 1; i <= n; i++) {
        uint32_t p = (r->partition + i) % n;
        if (r->outboxes[p].state == r->sought) {
            r->partition = p;
            return &r->outboxes[p];
        }
    }
    return NULL;
}

static void store_position(struct outbox *outbox, struct views *views)
{
    int64_t next = bridge_position_store(&outbox->position, views, outbox->next);
    if (next != outbox->next) {
        outbox->state = OUTBOX_UNCHECKED;
    }
    outbox->next = next;
}

static void plan_pass(struct raids *r, enum outbox_state sought, uint64_t delay_us)
{
    r->sought = sought;
    routine_start(&r->pass, delay_us);
}

static void run_pass(void *raids)
{
    struct raids *r = raids;
    struct outbox *outbox = choose_outbox(r);
    if (outbox == NULL) {
        if (r->sought == OUTBOX_UNCHECKED) {
            plan_pass(r, OUTBOX_FAILED, RETRY_US);
        }
        return;
    }
    outbox->state = OUTBOX_DELIVERED; /* unless raids_check is called during the pass */
    const bool is_delivered = deliver_outbox(r, r->partition);
    if (fiber_is_cancelled()) {
        return;
    }
    if (!is_delivered && outbox->state == OUTBOX_DELIVERED) {
        outbox->state = OUTBOX_FAILED;
    }
    if (bridge_position_is_due(&outbox->position, outbox->next)) {
        store_position(outbox, r->api->node->views);
    }
    plan_pass(r, OUTBOX_UNCHECKED, 0);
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
    if (r->pass.fiber == NULL) {
        plan_pass(r, OUTBOX_UNCHECKED, (uint64_t)rank * RANK_US);
    }
}

struct raids *raids_new(struct api *api)
{
    struct raids *r = calloc(1, sizeof(*r));
    if (r == NULL || routine_init(api->node->env, &r->pass, "raids", run_pass, r) != 0) {
        free(r);
        return NULL;
    }
    r->api = api;
    return r;
}

void raids_free(struct raids *r)
{
    if (r != NULL) {
        routine_close(&r->pass, free, r);
    }
}
