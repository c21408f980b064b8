#include "nodes/services/encoders/refusal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"

const struct channel_setting refusal_setting = {.name = "refusal", .type = SETTING_LINE};

bool refusal_stored(const struct node *node, const char *channel, struct refusal *ret_refusal)
{
    struct setting_value value;
    char *rest = NULL;
    channel_setting_get(node, &refusal_setting, channel, &value);
    int64_t at_ms = strtoll(value.text, &rest, 10);
    if (rest[0] != ' ') {
        return false;
    }
    ret_refusal->at_ms = at_ms;
    (void)str_shorten(ret_refusal->reason, sizeof(ret_refusal->reason), "%s", rest + 1);
    return true;
}

bool refusal_get(const struct node *node, const char *channel, struct refusal *ret_refusal)
{
    return refusal_stored(node, channel, ret_refusal) &&
           ret_refusal->at_ms >= env_wall_ms(node->env) - REFUSAL_SHOWN_MS;
}

void refusal_store(const struct node *node, const char *channel, const char *reason)
{
    struct setting_value value = {0};
    struct refusal last;
    int64_t now_ms = env_wall_ms(node->env);
    if (refusal_get(node, channel, &last) && llabs(now_ms - last.at_ms) < REFUSAL_REPEAT_MS &&
        strcmp(last.reason, reason) == 0) {
        return;
    }
    (void)str_shorten(value.text, sizeof(value.text), "%" PRId64 " %s", now_ms, reason);
    for (char *c = value.text; *c != '\0'; c++) { /* a worker's text is not trusted */
        if (*c < ' ' || *c > '~') {
            *c = ' ';
        }
    }
    channel_setting_store(node, &refusal_setting, channel, &value);
}

void refusal_clear(const struct node *node, const char *channel, int64_t before_ms)
{
    struct refusal last;
    if (refusal_stored(node, channel, &last) && last.at_ms < before_ms) {
        channel_setting_store(node, &refusal_setting, channel, &(const struct setting_value){0});
    }
}
