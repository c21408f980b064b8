#include "nodes/api/search/details.h"

#include "nodes/api/slices.h"
#include "nodes/runtime/json/build.h"
#include "nodes/services/directory/findable.h"
#include "nodes/services/transcripts/transcripts.h"
#include "nodes/site/audience/right.h"

/* A question is {"q": TEXT, "videos": {CHANNEL: [BROADCAST]}}. The answer is
 * {CHANNEL: {BROADCAST: PASSAGES}}, with only the videos that match and that the user may see. */

/* --- At a home --- */

/* The site's index takes each term as the beginning of a word. */
#define PREFIX_LETTERS 1

static int match_texts(struct api_request *req, struct passage_finder *finder, const char *channel,
                       uint64_t broadcast)
{
    struct findable_texts texts;
    struct lifecycle_info info;
    struct recording r;
    int rc = lifecycle_info(req->views, channel, broadcast, &info);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    rc = recording_open_listed(req->views, channel, broadcast, &r);
    if (rc == 0) {
        rc = findable_texts_read(&r, &texts);
    }
    recording_close(&r);
    if (rc != 0) {
        return rc;
    }
    return passages_match_texts(finder,
                                (const char *const[]){info.title, channel, info.category,
                                                      texts.description, texts.chapters, NULL});
}

static int confirm_video(struct api_request *req, struct passage_finder *finder,
                         const char *channel, const char *broadcast, json_t *confirmed)
{
    const struct transcript_hit hit = {.broadcast = node_id_parse(broadcast), .has_chapter = true};
    json_t *passages = NULL;
    if (!watch_lists_broadcast(req->node, channel, hit.broadcast, req->who.user)) {
        return 0;
    }
    int rc = passages_of_video(finder, req->views, channel, &hit, &passages);
    if (rc == WEIR_ENOTFOUND) {
        rc = match_texts(req, finder, channel, hit.broadcast);
        if (rc != 1) {
            return rc == WEIR_ENOTFOUND ? 0 : rc;
        }
        passages = json_array();
    } else if (rc != 0) {
        return rc;
    }
    return json_object_set_new(confirmed, broadcast, passages) == 0 ? 0 : WEIR_ENOMEM;
}

static int confirm_channel(struct api_request *req, struct passage_finder *finder,
                           const char *channel, const json_t *broadcasts)
{
    json_t *confirmed = json_object();
    int rc = json_object_set_new(req->prepared, channel, confirmed) == 0 ? 0 : WEIR_ENOMEM;
    for (size_t i = 0; rc == 0 && i < json_array_size(broadcasts); i++) {
        const char *broadcast = json_string_value(json_array_get(broadcasts, i));
        rc = broadcast != NULL ? confirm_video(req, finder, channel, broadcast, confirmed) : 0;
        if (!api_yield(req)) {
            return WEIR_ECLOSED;
        }
    }
    return rc;
}

static void answer_details(struct api_request *req)
{
    const char *text = json_string_value(json_object_get(req->body, "q"));
    const char *channel = NULL;
    json_t *broadcasts = NULL;
    struct passage_finder finder;
    if (text == NULL || req->node->transcripts == NULL) {
        (void)api_check(req, WEIR_EUNAVAILABLE, "search");
        return;
    }
    int rc = passage_finder_open(&finder, transcripts_text(req->node->transcripts), text,
                                 PREFIX_LETTERS);
    json_object_foreach(json_object_get(req->body, "videos"), channel, broadcasts)
    {
        if (rc == 0 && name_valid(channel) && api_covers(req, channel)) {
            rc = confirm_channel(req, &finder, channel, broadcasts);
        }
    }
    passage_finder_close(&finder);
    (void)api_check(req, rc == 0 ? 0 : WEIR_EUNAVAILABLE, "search");
}

const struct api_home_step home_search_details = {.name = "search_details", .run = answer_details};

/* --- Asking --- */

static const char *channel_of(const json_t *row)
{
    return json_string_value(json_object_get(row, "channel"));
}

static int add_question(json_t *videos, json_t *channels, const json_t *row)
{
    const char *channel = channel_of(row);
    if (json_object_get(videos, channel) == NULL &&
        (json_object_set_new(videos, channel, json_array()) != 0 ||
         api_add_name(channels, channel) != 0)) {
        return WEIR_ENOMEM;
    }
    json_t *asked = json_object_get(videos, channel);
    return json_array_append(asked, json_object_get(row, "broadcast")) == 0 ? 0 : WEIR_ENOMEM;
}

bool search_ask_details(struct api_request *req, const struct search_query *query,
                        const json_t *answer, const json_t **ret_answers)
{
    *ret_answers = NULL;
    if (!query->reads_details) {
        return true;
    }
    const json_t *rows = json_object_get(answer, search_list_names[SEARCH_BROADCASTS]);
    json_t *channels = api_own_json(req, json_array());
    json_t *videos = api_own_json(req, json_object());
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < json_array_size(rows); i++) {
        if (query->notes[SEARCH_BROADCASTS][i].details != SEARCH_DETAILS_UNUSED) {
            rc = add_question(videos, channels, json_array_get(rows, i));
        }
    }
    if (api_check(req, rc, "search") && json_array_size(channels) > 0) {
        req->body = api_own_json(
            req, JSON_OBJECT(JSON_TEXT("q", query->text), JSON_SHARE("videos", videos)));
        *ret_answers = api_try_homes_of(req, &home_search_details, channels);
    }
    return !req->answered;
}

bool search_confirm_details(struct api_request *req, const json_t *answers,
                            const struct search_note *note, json_t *row)
{
    const char *broadcast = json_string_value(json_object_get(row, "broadcast"));
    json_t *passages = NULL;
    if (note->details == SEARCH_DETAILS_UNUSED) {
        return true;
    }
    for (size_t i = 0; passages == NULL && i < json_array_size(answers); i++) {
        const json_t *confirmed = json_object_get(json_array_get(answers, i), channel_of(row));
        passages = json_object_get(confirmed, broadcast);
    }
    if (json_array_size(passages) > 0 && json_object_set(row, "passages", passages) != 0) {
        return api_check(req, WEIR_ENOMEM, "search");
    }
    return passages != NULL || note->details != SEARCH_DETAILS_NEEDED;
}
