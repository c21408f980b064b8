#include "nodes/api/stage/shared.h"

#include <sodium.h>

#include "nodes/api/site.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/secrets/pass.h"
#include "nodes/site/stage/budget.h"
#include "nodes/site/stage/right.h"
#include "proto/stage.pb-c.h"

bool stage_require(struct api_request *req)
{
    return api_find_channel(req, NULL) &&
           api_require_rules(req, VIEW_LIFECYCLE, req->name, STAGE_RULES);
}

const struct stage *stage_of_request(struct api_request *req)
{
    struct stage *stage = stage_require(req) ? api_alloc(req, sizeof(*stage)) : NULL;
    if (stage == NULL ||
        !api_check(req, stage_read(req->views, req->name, api_now_ms(req), stage), "stage")) {
        return NULL;
    }
    return stage;
}

bool stage_require_full_login(struct api_request *req)
{
    struct pass credential;
    if (api_credential(req, &credential) && pass_is_limited(&credential)) {
        api_error(req, 403, "forbidden", PASS_REFUSAL_TEXT);
    }
    sodium_memzero(&credential, sizeof(credential));
    return !req->answered;
}

const struct speaker *stage_speaker_of_path(struct api_request *req, const struct stage *stage)
{
    uint64_t id = 0;
    if (stage == NULL) {
        return NULL;
    }
    const struct speaker *speaker =
        api_number_parse(req->id, UINT32_MAX, &id) ? stage_speaker(stage, (uint32_t)id) : NULL;
    if (speaker == NULL) {
        (void)api_check(req, WEIR_ENOTFOUND, "speaker");
    }
    return speaker;
}

bool stage_is_barred(const struct api_request *req, const struct speaker *speaker)
{
    return stage_right_check(req->node, req->name, speaker->user) == WEIR_EAUTH;
}

bool stage_submit(struct api_request *req, const char *what, const ProtobufCMessage *record,
                  uint64_t accepted)
{
    return api_submit(req, what, VIEW_LIFECYCLE, req->name, record, accepted);
}

bool stage_remove(struct api_request *req, const struct speaker *speaker)
{
    Weir__SpeakerRemove m = WEIR__SPEAKER_REMOVE__INIT;
    m.speaker = speaker->id;
    m.nonce = speaker->nonce;
    return stage_submit(req, "speaker", &m.base, ACCEPT(NOT_FOUND));
}

bool stage_give_place_back(struct api_request *req)
{
    struct stage_place place;
    int rc = stage_place_record(req->node, req->name, false, &place);
    if (rc == WEIR_ENOTFOUND) { /* a deleted owner has no budget */
        return !req->answered;
    }
    return api_check(req, rc, "channel") &&
           api_submit(req, "stage", VIEW_ACCOUNTS, place.record.subject, &place.record.base, 0);
}

bool stage_reset_sources(struct api_request *req)
{
    Weir__StageSourcesReset m = WEIR__STAGE_SOURCES_RESET__INIT;
    m.nonce = stage_new_nonce(req);
    return stage_submit(req, "stage", &m.base, 0);
}

void stage_refuse_closed(struct api_request *req)
{
    api_error(req, 409, "stage_closed", "the stage of %s is not open", req->name);
}

uint64_t stage_new_nonce(const struct api_request *req)
{
    return env_random_u64(req->node->env) | 1;
}

json_t *stage_user_json(const char *user)
{
    return user[0] != '\0' ? json_string(user) : json_null();
}

json_t *stage_url_json(const struct api_request *req, const char *page)
{
    char site[CONFIG_URL_MAX];
    site_url(req->node, site);
    return json_sprintf("%s%s", site, page);
}

json_t *stage_speaker_json(const struct speaker *s)
{
    const char *channel = s->broadcasts_to[0] != '\0' ? s->broadcasts_to : NULL;
    return JSON_OBJECT(JSON_INT("id", s->id), JSON_TEXT("name", s->name),
                       JSON_TAKE("user", stage_user_json(s->user)),
                       JSON_TEXT("state", speaker_state_names[s->state]), JSON_INT("seat", s->seat),
                       JSON_FLAG("muted", s->is_muted),
                       JSON_FLAG("may_broadcast", s->may_broadcast),
                       JSON_TEXT_OR_NULL("broadcasts_to", channel));
}

json_t *stage_channels_json(const struct stage *stage)
{
    const char *names[STAGE_CHANNELS_MAX];
    const unsigned n = stage_channels(stage, names);
    json_t *list = json_array();
    for (unsigned i = 0; i < n; i++) {
        list = json_with_element(list, json_string(names[i]));
    }
    return list;
}
