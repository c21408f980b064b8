#include "nodes/site/audience/paywall.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "net/json/grow.h"
#include "nodes/site/channel_settings.h"

bool paywall_is_shown(const struct node *node, const char *channel)
{
    struct setting_value value;
    channel_setting_get(node, channel_setting_find(PAYWALL_SETTING), channel, &value);
    return value.text[0] != '\0';
}

/* --- Locked video --- */

static bool is_among(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != NULL;
}

/* A field that is in neither list is removed, so a new one reveals nothing. The URLs among them
 * still need the right to watch. */
json_t *paywall_lock(json_t *video, const char *channel, uint64_t broadcast, int tier)
{
    static const char *const shown[] = {
        "broadcast", "clip",       "channel",  "title",     "live",        "started_ms",
        "ended_ms",  "created_ms", "date_ms",  "uploaded",  "duration_ms", "audience",
        "page",      "playlist",   "download", "thumbnail", NULL};
    static const char *const emptied[] = {"category", "by",      "peak_viewers",
                                          "views",    "from_ms", NULL};
    const char *name = NULL;
    json_t *value = NULL;
    void *next = NULL;
    json_object_foreach_safe(video, next, name, value)
    {
        if (is_among(name, emptied)) {
            json_t *empty = json_is_string(value) ? json_string("") : json_integer(0);
            if (json_object_set_new(video, name, empty) != 0) {
                json_decref(video);
                return NULL;
            }
        } else if (!is_among(name, shown)) {
            (void)json_object_del(video, name);
        }
    }
    if (json_is_string(json_object_get(video, "thumbnail"))) {
        video = json_with_field(
            video, "thumbnail",
            json_sprintf("/api/channels/%s/offer/%016" PRIx64 "/thumb.jpg", channel, broadcast));
    }
    video = json_with_fields(video, json_pack("{s:b, s:i}", "locked", true, "tier", tier));
    return video;
}

/* --- Tiers --- */

static void read_tier(const struct node *node, const char *channel, uint32_t tier, const char *part,
                      struct setting_value *ret_value)
{
    char setting[32];
    assert(tier >= 1 && tier <= AUDIENCE_TIER_MAX);
    (void)snprintf(setting, sizeof(setting), "tier%" PRIu32 "_%s", tier, part);
    channel_setting_get(node, channel_setting_find(setting), channel, ret_value);
}

void paywall_tier_name(const struct node *node, const char *channel, uint32_t tier,
                       char ret_name[TIER_NAME_SIZE])
{
    struct setting_value name;
    read_tier(node, channel, tier, "name", &name);
    (void)snprintf(ret_name, TIER_NAME_SIZE, "%.*s", TIER_NAME_SIZE - 1, name.text);
}

json_t *paywall_tier_json(const struct node *node, const char *channel, uint32_t tier)
{
    struct setting_value name, text;
    read_tier(node, channel, tier, "name", &name);
    read_tier(node, channel, tier, "text", &text);
    return json_pack("{s:s, s:s}", "name", name.text, "text", text.text);
}
