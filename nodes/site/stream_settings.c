#include "nodes/site/stream_settings.h"

#include <string.h>

#include "media/rtmp/flv.h"
#include "nodes/site/channel_settings.h"
#include "nodes/site/secrets/seal.h"
#include "views/accounts/private.h"

bool stream_settings_ready(const struct node *node)
{
    return private_at_level(node->views, VIEW_RULES_5);
}

static void get_encode(const struct node *node, const char *channel, struct stream_settings *s)
{
    struct setting_value value;
    channel_setting_get(node, channel_setting_find("encode"), channel, &value);
    s->has_own_encode = config_encode_parse(value.text, &s->encode) &&
                        config_encode_is_allowed(node->config, s->encode, value.by_operator);
    if (!s->has_own_encode) {
        s->encode = node->config->media_encode;
    }
}

/* False: the setting has its default. */
static bool get_track(const struct node *node, const char *setting, const char *channel,
                      uint8_t *ret_track)
{
    struct setting_value value;
    channel_setting_get(node, channel_setting_find(setting), channel, &value);
    if (value.text[0] < '1' || value.text[0] > '0' + FLV_TRACKS) {
        return false;
    }
    *ret_track = (uint8_t)(value.text[0] - '1');
    return true;
}

static struct stream_tracks get_tracks(const struct node *node, const char *channel)
{
    struct stream_tracks tracks = {0};
    (void)get_track(node, RECORDED_TRACK_SETTING, channel, &tracks.recorded);
    tracks.restreamed = tracks.recorded;
    tracks.has_own_restreamed =
        get_track(node, RESTREAM_TRACK_SETTING, channel, &tracks.restreamed);
    return tracks;
}

void stream_settings_get(const struct node *node, const char *channel,
                         struct stream_settings *ret_settings)
{
    struct setting_value value;
    char allowed[CONFIG_LADDER_MAX];
    *ret_settings = (struct stream_settings){0};
    channel_setting_get(node, channel_setting_find("ladder"), channel, &value);
    if (value.text[0] != '\0' && config_ladder_parse(value.text, ret_settings->ladder, NULL) == 0 &&
        !value.by_operator) {
        config_cluster_ladder(node->config, allowed);
        (void)config_ladder_limit(ret_settings->ladder, allowed);
    }
    get_encode(node, channel, ret_settings);
    ret_settings->tracks = get_tracks(node, channel);
    channel_setting_get(node, channel_setting_find("placeholder"), channel, &value);
    ret_settings->placeholder = value.text[0] != '\0';
}

void stream_ladder_or_default(const struct config *config, char ladder[CONFIG_LADDER_MAX])
{
    if (ladder[0] == '\0') {
        memcpy(ladder, config->media_ladder, CONFIG_LADDER_MAX);
    }
    if (ladder[0] == '\0') {
        (void)snprintf(ladder, CONFIG_LADDER_MAX, "%up", config->media_low_rendition_height);
    }
}

struct config_languages stream_languages(const struct node *node, const char *channel)
{
    struct setting_value value;
    struct config_languages languages = {0};
    channel_setting_get(node, channel_setting_find("languages"), channel, &value);
    (void)config_languages_parse(value.text, &languages, NULL);
    return languages;
}

static bool is_caught_up(const struct node *node, const char *setting, const char *channel)
{
    return channel_setting_is_caught_up(node, channel_setting_find(setting), channel);
}

bool stream_tracks_are_known(const struct node *node, const char *channel)
{
    return views_ready(node->views) || (is_caught_up(node, RECORDED_TRACK_SETTING, channel) &&
                                        is_caught_up(node, RESTREAM_TRACK_SETTING, channel));
}

struct target_walk {
    struct seal seal;
    struct stream_target targets[CONFIG_TARGETS_MAX + 1];
    unsigned n;
};

static int add_target(void *data, const Weir__PrivateRecord *r)
{
    struct target_walk *w = data;
    const Weir__PrivateTarget *m = r->target;
    struct bytes server, key;
    struct stream_target *t = &w->targets[w->n];
    for (; t > w->targets && t[-1].created_ms > m->created_ms; t--) {
        *t = t[-1];
    }
    w->n += w->n < CONFIG_TARGETS_MAX;
    *t = (struct stream_target){.paused = m->paused, .created_ms = m->created_ms};
    (void)snprintf(t->id, sizeof(t->id), "%s", r->name + strcspn(r->name, ".") + 1);
    bytes_init(&server, RESTREAM_TEXT_MAX);
    bytes_init(&key, RESTREAM_TEXT_MAX);
    if (seal_open(&w->seal, m->server.data, m->server.len, &server) &&
        seal_open(&w->seal, m->key.data, m->key.len, &key)) {
        (void)restream_target_parse((const char *)server.data, (const char *)key.data, &t->to,
                                    NULL);
    }
    bytes_close(&server);
    bytes_close(&key);
    return 0;
}

int stream_targets_get(const struct node *node, const char *channel,
                       struct stream_target ret_targets[CONFIG_TARGETS_MAX])
{
    struct target_walk w = {.n = 0};
    if (channel[0] == '\0' || !stream_settings_ready(node)) {
        return 0;
    }
    seal_init(&w.seal, node->config);
    int rc =
        private_each_of(node->views, WEIR__PRIVATE_RECORD__BODY_TARGET, channel, add_target, &w);
    if (rc != 0) {
        return rc;
    }
    memcpy(ret_targets, w.targets, w.n * sizeof(*ret_targets));
    return (int)w.n;
}
