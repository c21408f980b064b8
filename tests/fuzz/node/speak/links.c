/* The three links of a relay: control, the chat's commands, and the chat's feed. */
#include <string.h>

#include "dice.h"
#include "nodes/chat/feed/wire.h"
#include "nodes/chat/link/wire.h"
#include "nodes/upstream/link.h"
#include "speak/protocol.h"

#define TYPES 16 /* more than any link has */

static void open_link(struct client *c, json_t *step, const char *path, const char *protocol)
{
    const char *token = variable_text("token_rogue");
    http_upgrade_for(c, step, path,
                     json_pack("{s:s, s:s, s:s}", "upgrade", protocol, "x-weir-relay", token,
                               "x-weir-relay-link", token));
}

/* A string as the body is the head as it is. */
static void put_head(struct client *c, json_t *step, uint64_t correlation, struct bytes *head)
{
    json_t *body = json_object_get(step, "body");
    if (json_is_string(body)) {
        bytes_reset(head);
        value_put_text(head, body);
    }
    const struct frame frame = {.type = (uint16_t)json_integer_value(step_subject(step)),
                                .correlation = correlation,
                                .head = head->data,
                                .head_len = (uint32_t)head->len};
    frame_put(&c->out, &frame);
    bytes_close(head);
}

static json_t *describe(const struct frame *frame)
{
    json_t *head = json_loadb((const char *)frame->head, frame->head_len, 0, NULL);
    return json_pack("{s:i, s:I, s:o}", "frame", frame->type, "correlation",
                     (json_int_t)frame->correlation, "head",
                     head != NULL ? head : value_of_bytes(frame->head, frame->head_len));
}

static json_t *take(struct client *c)
{
    return client_take_frame(c, describe);
}

static json_t *invent(const char *protocol, const char *members)
{
    return json_pack("{s:i, s:o}", protocol, (int)dice(TYPES), "body", invent_members(members));
}

/* --- Control --- */

static void open_control(struct client *c, json_t *step)
{
    open_link(c, step, LINK_PATH, LINK_PROTOCOL);
    if (get_number(step, "control", 0) != LINK_HELLO) {
        json_decref(client_ask(c, json_pack("{s:i, s:O?}", "control", LINK_HELLO, "body",
                                            json_object_get(variables(), "hello"))));
    }
}

static void put_control(struct client *c, json_t *step)
{
    struct bytes head = value_buffer();
    value_put_json(&head, json_object_get(step, "body"));
    put_head(c, step, 0, &head);
}

static json_t *invent_control(void)
{
    return invent("control", "");
}

/* --- Commands --- */

static void open_commands(struct client *c, json_t *step)
{
    open_link(c, step, CHAT_LINK_PATH, CHAT_LINK_PROTOCOL);
}

static void put_commands(struct client *c, json_t *step)
{
    json_t *body = json_object_get(step, "body");
    json_t *json = value_as_text(json_object_get(body, "json"));
    const char *name = get_text(body, "name", ""), *person = get_text(body, "person", "");
    struct bytes head = value_buffer();
    bytes_put_le32(&head, (uint32_t)get_number(body, "number", 0));
    bytes_put_u8(&head, (uint8_t)strlen(name));
    bytes_put_le32(&head, (uint32_t)json_string_length(json));
    bytes_put_le32(&head, (uint32_t)strlen(person));
    bytes_put(&head, name, (uint8_t)strlen(name));
    value_put_text(&head, json);
    bytes_put(&head, person, strlen(person));
    uint64_t viewer = get_up_to(body, "viewer", 1, UINT32_MAX);
    put_head(c, step, viewer << 32 | get_up_to(body, "request", 1, UINT32_MAX), &head);
    json_decref(json);
}

static json_t *invent_commands(void)
{
    return invent("commands", "viewer?, request?, number?, name?, json?");
}

/* --- The feed --- */

static void open_feed(struct client *c, json_t *step)
{
    open_link(c, step, FEED_PATH, FEED_PROTOCOL);
}

static void put_item(struct bytes *out, json_t *item)
{
    json_t *json = value_as_text(json_object_get(item, "json"));
    bytes_put_le64(out, (uint64_t)get_number(item, "offset", 0));
    bytes_put_le64(out, (uint64_t)get_number(item, "time", 0));
    bytes_put_u8(out, (uint8_t)get_number(item, "flags", 0));
    bytes_put_le32(out, (uint32_t)json_string_length(json));
    value_put_text(out, json);
    json_decref(json);
}

static void put_feed(struct client *c, json_t *step)
{
    json_t *body = json_object_get(step, "body"), *items = json_object_get(body, "items");
    const char *room = get_text(body, "room", "alice");
    struct bytes head = value_buffer();
    bytes_put_u8(&head, (uint8_t)get_number(body, "detail", 0));
    bytes_put_le64(&head, (uint64_t)get_number(body, "offset", 0));
    bytes_put_le64(&head, (uint64_t)get_number(body, "number", 0));
    bytes_put_u8(&head, (uint8_t)strlen(room));
    bytes_put(&head, room, (uint8_t)strlen(room));
    value_put_text(&head, json_object_get(body, "json"));
    if (items != NULL) {
        bytes_put_le64(&head, (uint64_t)get_number(body, "kept_from", 0));
    }
    for (size_t i = 0; i < json_array_size(items); i++) {
        put_item(&head, json_array_get(items, i));
    }
    put_head(c, step, (uint64_t)get_number(body, "subscription", 1), &head);
}

static json_t *invent_feed(void)
{
    return invent("feed", "subscription?, detail?, offset?, number?, room?");
}

#define LINK(link)                                                                                 \
    const struct protocol protocol_##link = {.name = #link,                                        \
                                             .open = open_##link,                                  \
                                             .put = put_##link,                                    \
                                             .take = take,                                         \
                                             .wait_ms = 5,                                         \
                                             .answers_many = true,                                 \
                                             .invent = invent_##link,                              \
                                             .weight = 1}

LINK(control);
LINK(commands);
LINK(feed);
