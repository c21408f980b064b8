#include "nodes/api/captions/usage.h"

#include "nodes/api/channels/channels.h"
#include "nodes/runtime/json/build.h"
#include "views/captions/speech.h"

struct sum {
    const struct api_request *req;
    int64_t ms;
};

static int add_channel(void *data, const char *channel)
{
    struct sum *sum = data;
    int64_t ms = 0;
    if (!api_covers(sum->req, channel)) {
        return 0;
    }
    const int rc = speech_recognised_ms(sum->req->views, channel, &ms);
    sum->ms += ms;
    return rc;
}

static void sum_at_home(struct api_request *req)
{
    struct sum sum = {.req = req};
    const int rc = accounts_channels_of(req->views, req->user.name, add_channel, &sum);
    api_reply_query(req, rc, "captions", JSON_OBJECT(JSON_INT("ms", sum.ms)));
}

const struct api_home_step home_speech_usage = {.name = "speech_usage", .run = sum_at_home};

bool captions_sum_recognised(struct api_request *req, int64_t *ret_ms)
{
    const json_t *answers = NULL;
    json_t *channels = api_own_json(req, json_array());
    channels_owned(req, channels);
    /* Below that level nothing is recognised, and older homes don't know the step. */
    if (json_array_size(channels) > 0 &&
        views_support_all(req->views, VIEW_LIFECYCLE, CAPTION_SPEECH_RULES)) {
        answers = api_try_homes_of(req, &home_speech_usage, channels);
    }
    if (req->answered) {
        return false;
    }
    *ret_ms = 0;
    for (size_t i = 0; i < json_array_size(answers); i++) {
        *ret_ms += json_integer_value(json_object_get(json_array_get(answers, i), "ms"));
    }
    return true;
}
