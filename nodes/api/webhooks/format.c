#include "nodes/api/webhooks/format.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "net/json/text.h"
#include "nodes/api/payments/payments.h"
#include "nodes/api/webhooks/event.h"
#include "nodes/runtime/json/build.h"

/* Discord takes 2,000 characters. The longest text has 400 bytes, and escaping doubles them. */
#define MESSAGE_BYTES_MAX 8192

const char *const webhook_format_names[WEBHOOK_FORMATS] = {"json", "discord", "slack"};

/* --- The sentence --- */

static const char *text_of(const json_t *data, const char *member, const char *otherwise)
{
    const char *text = json_string_value(json_object_get(data, member));
    return text != NULL ? text : otherwise;
}

static int number_of(const json_t *data, const char *member)
{
    return (int)json_integer_value(json_object_get(data, member));
}

static void put_amount(struct bytes *out, const json_t *data)
{
    const char *currency = text_of(data, "currency", "");
    int digits = payments_digits(currency);
    double amount = json_number_value(json_object_get(data, "minor"));
    for (int i = 0; i < digits; i++) {
        amount /= 10;
    }
    bytes_printf(out, "%.*f ", digits, amount);
    for (const char *c = currency; *c != '\0'; c++) {
        bytes_put_u8(out, (uint8_t)toupper((unsigned char)*c));
    }
}

static void put_subscription(struct bytes *out, const json_t *data, const char *channel)
{
    int tier = number_of(data, "tier");
    if (json_is_true(json_object_get(data, "gift"))) {
        bytes_printf(out, "%s gifted %s a tier %d subscription to %s",
                     text_of(data, "by", "Somebody"), text_of(data, "user", "somebody"), tier,
                     channel);
    } else {
        bytes_printf(out, "%s subscribed to %s at tier %d", text_of(data, "user", "Somebody"),
                     channel, tier);
    }
}

static void put_sentence(struct bytes *out, enum webhook_type type, const json_t *data)
{
    const char *channel = text_of(data, "channel", "");
    const char *user = text_of(data, "user", "Somebody");
    const char *text = text_of(data, type == WEBHOOK_STREAM_START ? "title" : "text", "");
    if (json_is_true(json_object_get(data, "test"))) {
        bytes_printf(out, "Test payment: ");
    }
    switch (type) {
    case WEBHOOK_STREAM_START:
        bytes_printf(out, "%s is live", channel);
        break;
    case WEBHOOK_STREAM_END:
        bytes_printf(out, "%s has ended the stream", channel);
        break;
    case WEBHOOK_FOLLOW:
        bytes_printf(out, "%s follows %s", user, channel);
        break;
    case WEBHOOK_SUBSCRIPTION:
        put_subscription(out, data, channel);
        break;
    case WEBHOOK_TIP:
        bytes_printf(out, "%s tipped %s ", user, channel);
        put_amount(out, data);
        break;
    case WEBHOOK_CLIP:
        bytes_printf(out, "%s made a clip of %s", user, channel);
        break;
    case WEBHOOK_REPORT:
        bytes_printf(out, "There is a new report in %s", channel);
        break;
    default:
        bytes_printf(out, "This webhook works");
        break;
    }
    if (text[0] != '\0') {
        bytes_printf(out, ": %s", text);
    }
}

/* --- Escaping --- */

/* Markdown, masked links, and the syntax of mentions. */
static void escape_for_discord(struct bytes *out, uint8_t c)
{
    if (strchr("\\*_~`|<>@[]#", c) != NULL) {
        bytes_put_u8(out, '\\');
    }
    bytes_put_u8(out, c);
}

/* Slack's mentions and links are between < and >. */
static void escape_for_slack(struct bytes *out, uint8_t c)
{
    if (c == '&') {
        bytes_printf(out, "&amp;");
    } else if (c == '<') {
        bytes_printf(out, "&lt;");
    } else if (c == '>') {
        bytes_printf(out, "&gt;");
    } else {
        bytes_put_u8(out, c);
    }
}

/* NULL: out of memory. */
static json_t *message_string(const json_t *event, void (*escape)(struct bytes *out, uint8_t c))
{
    const json_t *data = json_object_get(event, "data");
    enum webhook_type type = webhook_type_of(text_of(event, "type", ""));
    struct bytes plain;
    struct bytes escaped;
    bytes_init(&plain, MESSAGE_BYTES_MAX);
    bytes_init(&escaped, MESSAGE_BYTES_MAX);
    put_sentence(&plain, type, data);
    for (size_t i = 0; i < plain.len; i++) {
        escape(&escaped, plain.data[i]);
    }
    if (type == WEBHOOK_STREAM_START || type == WEBHOOK_CLIP || type == WEBHOOK_REPORT) {
        bytes_printf(&escaped, "\n%s", text_of(data, "url", ""));
    }
    bool is_whole = bytes_error(&plain) == 0 && bytes_error(&escaped) == 0;
    json_t *string = is_whole ? json_stringn((const char *)escaped.data, escaped.len) : NULL;
    bytes_close(&plain);
    bytes_close(&escaped);
    return string;
}

static json_t *body_json(enum webhook_format format, const json_t *event)
{
    if (format == WEBHOOK_DISCORD) {
        return JSON_OBJECT(
            JSON_TAKE("content", message_string(event, escape_for_discord)),
            JSON_TAKE("allowed_mentions", JSON_OBJECT(JSON_TAKE("parse", json_array()))));
    }
    if (format == WEBHOOK_SLACK) { /* with link_names, a plain "@here" would be a mention */
        return JSON_OBJECT(JSON_TAKE("text", message_string(event, escape_for_slack)),
                           JSON_FLAG("mrkdwn", false), JSON_FLAG("link_names", false));
    }
    return json_deep_copy(event);
}

int webhook_format_body(enum webhook_format format, const json_t *event, struct bytes *out)
{
    json_t *json = body_json(format, event);
    char *text = json_to_text(json, JSON_COMPACT);
    json_decref(json);
    if (text == NULL) {
        return WEIR_ENOMEM;
    }
    bytes_put(out, text, strlen(text));
    free(text);
    return bytes_error(out);
}
