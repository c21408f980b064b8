#include "nodes/services/speech/consent.h"

#include <string.h>

#include "nodes/site/audience/right.h"
#include "nodes/site/channel_settings.h"
#include "nodes/site/stream_settings.h"
#include "views/accounts/accounts.h"

const char *speech_mode_name(enum speech_mode mode)
{
    static const char *const names[] = {
        [SPEECH_OFF] = "off", [SPEECH_RECORDINGS] = "recordings", [SPEECH_LIVE] = "live"};
    return names[mode];
}

enum speech_mode speech_mode_of(const struct node *node, const char *channel)
{
    struct setting_value value;
    channel_setting_get(node, channel_setting_find(AUTO_CAPTIONS_SETTING), channel, &value);
    for (enum speech_mode mode = SPEECH_RECORDINGS; mode <= SPEECH_LIVE; mode++) {
        if (strcmp(value.text, speech_mode_name(mode)) == 0) {
            return mode;
        }
    }
    return SPEECH_OFF;
}

static const struct {
    const char *name, *text;
} obstacles[SPEECH_OBSTACLES] = {
    [SPEECH_READY] = {"ready", "automatic captions are available"},
    [SPEECH_NO_SERVER] = {"no_server", "this site has no speech server; its operator can name one "
                                       "in speech.url"},
    [SPEECH_NOT_FINALIZED] = {"not_finalized",
                              "automatic captions begin when the operator finalizes the upgrade"},
    [SPEECH_NO_LANGUAGE] = {"no_language", "automatic captions need the channel's language; set it "
                                           "to a code such as en"},
    [SPEECH_PROTECTED] = {"protected", "not everyone may watch this video, so its audio is not "
                                       "sent; the operator can set speech.send_protected"},
};

const char *speech_obstacle_name(enum speech_obstacle obstacle)
{
    return obstacles[obstacle].name;
}

const char *speech_obstacle_text(enum speech_obstacle obstacle)
{
    return obstacles[obstacle].text;
}

/* The channel's language, else that of the audio track that it records. */
static bool find_language(const struct node *node, const char *channel,
                          char ret_language[CUE_LANGUAGE_MAX + 1])
{
    struct account_channel found;
    struct stream_settings settings;
    if (accounts_channel(node->views, channel, &found) == 0 &&
        cue_language_parse(found.language, ret_language)) {
        return true;
    }
    stream_settings_get(node, channel, &settings);
    const struct config_languages of_tracks = stream_languages(node, channel);
    if (settings.tracks.recorded < CONFIG_LANGUAGES_MAX &&
        cue_language_parse(of_tracks.tags[settings.tracks.recorded], ret_language)) {
        return true;
    }
    ret_language[0] = '\0';
    return false;
}

bool speech_has_obstacle(const struct node *node, const char *channel, uint64_t broadcast,
                         enum speech_obstacle obstacle)
{
    char language[CUE_LANGUAGE_MAX + 1];
    switch (obstacle) {
    case SPEECH_NO_SERVER:
        return node->speech == NULL;
    case SPEECH_NOT_FINALIZED:
        return !channel_setting_ready(node, channel_setting_find(AUTO_CAPTIONS_SETTING));
    case SPEECH_NO_LANGUAGE:
        return !find_language(node, channel, language);
    case SPEECH_PROTECTED:
        return node->config->speech_send_protected == 0 &&
               watch_broadcast_is_protected(node->views, channel, broadcast);
    case SPEECH_READY:
    case SPEECH_OBSTACLES:
        break;
    }
    return false;
}

enum speech_obstacle speech_obstacle_of(const struct node *node, const char *channel,
                                        uint64_t broadcast, char ret_language[CUE_LANGUAGE_MAX + 1])
{
    (void)find_language(node, channel, ret_language);
    for (enum speech_obstacle each = SPEECH_NO_SERVER; each < SPEECH_OBSTACLES; each++) {
        if (speech_has_obstacle(node, channel, broadcast, each)) {
            return each;
        }
    }
    return SPEECH_READY;
}
