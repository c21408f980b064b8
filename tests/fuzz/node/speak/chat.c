/* What is spoken over WebSockets: the chat, IRC and instant mode. IRC also uses plain TCP. */
#include <string.h>

#include "base/crc32c.h"
#include "dice.h"
#include "finding.h"
#include "net/ws_client.h"
#include "nodes/chat/command.h"
#include "speak/protocol.h"
#include "words.h"

#define FINAL_TEXT   0x81
#define FINAL_BINARY 0x82
#define MASKED       0x80

static void open_websocket(struct client *c, json_t *step, const char *path, const char *protocol)
{
    c->is_websocket = true;
    http_upgrade_for(c, step, path,
                     json_pack("{s:s, s:s, s:s, s:s*}", "upgrade", "websocket",
                               "sec-websocket-version", "13", "sec-websocket-key",
                               "AAAAAAAAAAAAAAAAAAAAAA==", "sec-websocket-protocol", protocol));
}

/* Frees the payload. A server's frames have no mask. */
static void put_frame(struct client *c, json_t *step, uint8_t opcode, struct bytes *payload)
{
    uint8_t mask = c->is_websocket ? MASKED : 0;
    bytes_put_u8(&c->out, (uint8_t)get_number(step, "opcode", opcode));
    if (payload->len < 126) {
        bytes_put_u8(&c->out, mask | (uint8_t)payload->len);
    } else if (payload->len <= UINT16_MAX) {
        bytes_put_u8(&c->out, mask | 126);
        bytes_put_be16(&c->out, (uint16_t)payload->len);
    } else {
        bytes_put_u8(&c->out, mask | 127);
        bytes_put_be64(&c->out, payload->len);
    }
    bytes_put(&c->out, "\0\0\0\0", mask != 0 ? 4 : 0);
    bytes_put(&c->out, payload->data, payload->len);
    bytes_close(payload);
}

static json_t *take_frame(struct client *c)
{
    size_t n = 0;
    int64_t size = ws_client_frame(c->in.data, c->in.len, &n);
    if (size <= 0) {
        return NULL;
    }
    json_t *message = c->in.data[0] == FINAL_TEXT ? value_of_bytes(c->in.data + size - n, n)
                                                  : json_pack("{s:i}", "opcode", c->in.data[0]);
    bytes_consume(&c->in, (size_t)size);
    return message;
}

static json_t *token_of(json_t *step)
{
    const char *as = get_text(step, "as", NULL);
    if (as == NULL) {
        return NULL;
    }
    json_t *token = json_object_get(variables(), as);
    return json_is_string(token) ? token : NULL;
}

/* --- The chat --- */

static void open_chat(struct client *c, json_t *step)
{
    open_websocket(c, step, "/chat", "weir.chat.v1");
    json_decref(client_ask(c, NULL));
    if (token_of(step) != NULL) {
        json_decref(client_ask(
            c, json_pack("{s:s, s:{s:O}}", "chat", "auth", "body", "token", token_of(step))));
    }
}

static void put_chat(struct client *c, json_t *step)
{
    struct bytes text = value_buffer();
    json_t *body = json_object_get(step, "body");
    json_t *request = json_pack("{s:O?, s:s}", "type", step_subject(step), "room", "alice");
    (void)json_object_update(request, body);
    value_put_text(&text, json_is_string(body) ? body : request);
    put_frame(c, step, FINAL_TEXT, &text);
    json_decref(request);
}

static json_t *take_chat(struct client *c)
{
    json_t *text = take_frame(c);
    if (!json_is_string(text)) {
        return text;
    }
    json_t *event =
        json_loadb(json_string_value(text), json_string_length(text), JSON_ALLOW_NUL, NULL);
    if (event == NULL && !c->port.has_false_parent) {
        finding("this event is no JSON: %s", json_string_value(text));
    }
    json_decref(text);
    return event != NULL ? event : json_null();
}

/* put_chat adds the room. */
static json_t *invent_request(const struct field *fields)
{
    json_t *request = invent_fields(fields);
    (void)json_object_del(request, "room");
    return request;
}

static json_t *invent_chat(void)
{
    const struct command *chosen = command_tables[0];
    size_t n = 0;
    for (size_t i = 0; command_tables[i] != NULL; i++) {
        for (const struct command *row = command_tables[i]; row->name != NULL; row++) {
            chosen = one_in(++n) ? row : chosen;
        }
    }
    return json_pack("{s:s, s:o, s:o}", "chat", chosen->name, "as",
                     one_in(2) ? json_string("owner") : words_for("as"), "body",
                     invent_request(chosen->takes));
}

const struct protocol protocol_chat = {
    .name = "chat",
    .open = open_chat,
    .put = put_chat,
    .take = take_chat,
    .wait_ms = 50,
    .answers_many = true,
    .invent = invent_chat,
    .weight = 4,
};

/* --- IRC --- */

static void put_irc(struct client *c, json_t *step)
{
    struct bytes line = value_buffer();
    struct bytes *out = c->is_websocket ? &line : &c->out;
    value_put_text(out, step_subject(step));
    bytes_put(out, "\r\n", 2);
    if (c->is_websocket) {
        put_frame(c, step, FINAL_TEXT, &line);
    }
}

static json_t *take_irc(struct client *c)
{
    if (c->is_websocket) {
        return take_frame(c);
    }
    json_t *lines = value_of_bytes(c->in.data, c->in.len);
    bytes_reset(&c->in);
    return lines;
}

static void open_irc(struct client *c, json_t *step)
{
    if (get_flag(step, "websocket")) {
        open_websocket(c, step, "/irc", NULL);
    } else {
        client_dial(c, SITE_IRC, step);
    }
    if (token_of(step) == NULL) {
        return;
    }
    json_decref(
        client_ask(c, json_pack("{s:s}", "irc", "CAP REQ :twitch.tv/tags twitch.tv/commands")));
    json_decref(
        client_ask(c, json_pack("{s:s++}", "irc", "PASS oauth:", json_string_value(token_of(step)),
                                "\r\nNICK bot\r\nCAP END")));
    json_decref(client_ask(c, json_pack("{s:s}", "irc", "JOIN #alice")));
}

static json_t *invent_irc(void)
{
    return json_pack("{s:o, s:o}", "irc", words_for("irc"), "as", words_for("as"));
}

const struct protocol protocol_irc = {
    .name = "irc",
    .open = open_irc,
    .put = put_irc,
    .take = take_irc,
    .wait_ms = 20,
    .answers_many = true,
    .invent = invent_irc,
    .weight = 1,
};

/* --- Instant mode --- */

static void open_instant(struct client *c, json_t *step)
{
    open_websocket(c, step, get_text(step, "instant", ""), "weir.instant.v1");
}

/* The body is what follows the checksum and the length. */
static void put_instant(struct client *c, json_t *step)
{
    json_t *body = json_object_get(step, "body"), *text = json_object_get(step, "text");
    if (text != NULL) {
        struct bytes line = value_buffer();
        value_put_text(&line, text);
        put_frame(c, step, FINAL_TEXT, &line);
    }
    if (body == NULL) {
        return;
    }
    struct bytes message = value_buffer();
    bytes_put_le64(&message, 0);
    value_put_text(&message, body);
    store_le32(message.data + 4, (uint32_t)message.len - 12);
    store_le32(message.data, crc32c(0, message.data + 4, message.len - 4));
    put_frame(c, step, FINAL_BINARY, &message);
}

const struct protocol protocol_instant = {
    .name = "instant",
    .open = open_instant,
    .put = put_instant,
    .take = take_frame,
    .wait_ms = 50,
    .success = "\"opcode\":130",
};
