/* Any bytes as a line of IRC, and as a message: it becomes exactly one line, with the same text. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/chat/irc/events.h"
#include "nodes/chat/irc/slash.h"
#include "nodes/runtime/json/out.h"
#include "nodes/site/gate/words.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void as_message(const char *text)
{
    struct bytes json, out;
    struct irc_line line;
    char *normal = words_normal(text);
    (void)words_have_link(text, normal);
    free(normal);
    bytes_init(&json, CHAT_EVENT_MAX);
    bytes_init(&out, CHAT_EVENT_MAX);
    bytes_printf(&json,
                 "{\"type\":\"message\",\"room\":\"demo\",\"user\":\"al\",\"emotes\":[\"hi\"]");
    json_put_member(&json, "text", text);
    json_put_member(&json, "nonce", text);
    bytes_put_u8(&json, '}');
    irc_event_put(&out, &json, FORMAT_IRC | FORMAT_TAGS);
    assert(memchr(out.data, '\r', out.len) == out.data + out.len - 2);
    out.data[out.len - 2] = 0;
    irc_parse((char *)out.data, &line);
    assert(strcmp(line.command, "PRIVMSG") == 0 && strcmp(line.params[1], text) == 0);
    bytes_close(&json);
    bytes_close(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct irc_line line;
    json_t *request = NULL;
    char *text = calloc(1, size + 1);
    memcpy(text, data, size);
    if (chat_text_valid(text)) {
        as_message(text);
    }
    irc_parse(text, &line);
    assert(irc_offset_of("demo", line.reply_to) >= -1);
    (void)slash_parse(line.params[1], irc_name(line.params[0]), &request);
    json_decref(request);
    free(text);
    return 0;
}
