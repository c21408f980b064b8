/* What a channel's editors need to know before they switch automatic captions on. */
#include "config/speech.h"
#include "nodes/api/channels/channels.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/speech/consent.h"
#include "nodes/site/audience/right.h"

static json_t *missing_json(const struct api_request *req)
{
    json_t *missing = json_array();
    for (enum speech_obstacle each = SPEECH_NO_SERVER; each < SPEECH_OBSTACLES; each++) {
        if (speech_has_obstacle(req->node, req->name, WATCH_LIVE, each)) {
            missing = json_with_element(missing, json_string(speech_obstacle_name(each)));
        }
    }
    return missing;
}

static void get_automatic_captions(struct api_request *req)
{
    const struct node *node = req->node;
    char language[CUE_LANGUAGE_MAX + 1];
    struct speech_url url;
    if (!api_find_channel(req, NULL)) {
        return;
    }
    const bool has_server = speech_url_parse(node->config->speech_url, &url, NULL) == 0;
    (void)speech_obstacle_of(node, req->name, WATCH_LIVE, language);
    api_reply(req, 200,
              JSON_OBJECT(JSON_TEXT("mode", speech_mode_name(speech_mode_of(node, req->name))),
                          JSON_TEXT_OR_NULL("server", has_server ? url.host : NULL),
                          JSON_FLAG("sends_protected", node->config->speech_send_protected),
                          JSON_TEXT_OR_NULL("language", language[0] != '\0' ? language : NULL),
                          JSON_TAKE("missing", missing_json(req))));
}

const struct endpoint api_automatic_captions[] = {
    API_ROW("GET", "/api/channels/NAME/captions/automatic", API_EDITOR, AT_HOME, UNCACHED,
            get_automatic_captions, NULL, "AutomaticCaptions",
            "the channel's setting for automatic captions, the speech server, and what is missing"),
    {0},
};
