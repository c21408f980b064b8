/* Opens, arranges and closes a stage, and gives out the URLs of its sources. */
#include <stdio.h>

#include "nodes/api/limits.h"
#include "nodes/api/stage/shared.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/stage/budget.h"
#include "nodes/site/stage/right.h"
#include "proto/stage.pb-c.h"

static void get_stage(struct api_request *req)
{
    const struct stage *stage = stage_of_request(req);
    if (stage == NULL) {
        return;
    }
    json_t *speakers = json_array();
    uint32_t featured = stage->featured;
    for (unsigned i = 0; i < stage->n_speakers; i++) {
        const struct speaker *speaker = &stage->speakers[i];
        if (!stage_is_barred(req, speaker)) {
            speakers = json_with_element(speakers, stage_speaker_json(speaker));
        } else if (speaker->id == featured) {
            featured = STAGE_HOST;
        }
    }
    api_reply(req, 200,
              JSON_OBJECT(JSON_FLAG("open", stage->is_open),
                          JSON_TEXT("layout", stage_layout_names[stage->layout]),
                          JSON_INT("featured", featured),
                          JSON_FLAG("recorded", stage_is_recorded(req->node, stage)),
                          JSON_TAKE("channels", stage_channels_json(stage)),
                          JSON_TAKE("speakers", speakers)));
}

/* --- The budget --- */

/* It also renews the place of an open stage. */
static bool take_place(struct api_request *req)
{
    const uint32_t max = req->node->config->stage_per_account;
    struct stage_place place;
    if (max == 0) {
        api_error(req, 403, "no_stages", "this site has no stages (stage.per_account)");
        return false;
    }
    if (api_check(req, stage_place_record(req->node, req->name, true, &place), "channel") &&
        api_submit(req, "stage", VIEW_ACCOUNTS, place.record.subject, &place.record.base,
                   ACCEPT(LIMIT)) &&
        req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "stages_max",
                  "an account can have %u open stages; close that of another channel first", max);
    }
    return !req->answered;
}

/* --- Changes --- */

static bool close_stage(struct api_request *req)
{
    const Weir__StageClose m = WEIR__STAGE_CLOSE__INIT;
    if (!stage_submit(req, "stage", &m.base, 0)) {
        return false;
    }
    req->tolerant = true; /* the place also ends by itself */
    return stage_give_place_back(req);
}

static void refuse_featured(struct api_request *req)
{
    api_refuse(req, "featured", "malformed", "featured: expected an admitted speaker, or 0");
}

/* The checks come first, so that a refused request keeps no place in the budget. */
static bool set_stage(struct api_request *req, const struct stage *stage, const Weir__StageSet *m)
{
    if (!stage->is_open && !m->opens) {
        stage_refuse_closed(req);
    } else if (m->featured > 1 && stage_speaker(stage, m->featured - 1) == NULL) {
        refuse_featured(req);
    }
    if (req->answered || !take_place(req) ||
        !stage_submit(req, "stage", &m->base, ACCEPT(CLOSED) | ACCEPT(NOT_FOUND))) {
        return false;
    }
    if (req->verdict == VERDICT_NOT_FOUND) {
        refuse_featured(req);
    } else if (req->verdict == VERDICT_CLOSED && stage_give_place_back(req)) {
        stage_refuse_closed(req);
    }
    return !req->answered;
}

static void patch_stage(struct api_request *req)
{
    Weir__StageSet m = WEIR__STAGE_SET__INIT;
    m.opens = api_flag(req, "open", false);
    if (api_has(req, "layout")) {
        m.layout = 1 + api_choice(req, "layout");
    }
    if (api_has(req, "featured")) {
        m.featured = 1 + api_number(req, "featured", STAGE_HOST);
    }
    const bool closes = api_has(req, "open") && !m.opens;
    if (closes && (m.layout != 0 || m.featured != 0)) {
        API_MALFORMED(req, "open", "a request that closes the stage can't change its layout");
    }
    const struct stage *stage = stage_of_request(req);
    if (stage == NULL) {
        return;
    }
    if (closes) {
        (void)close_stage(req);
    } else if (m.opens || m.layout != 0 || m.featured != 0) {
        (void)set_stage(req, stage, &m);
    }
    (void)api_run(req, get_stage);
}

/* --- Sources --- */

static void get_sources(struct api_request *req)
{
    const struct stage *stage = stage_of_request(req);
    if (stage == NULL || !stage_require_full_login(req)) {
        return;
    }
    json_t *sources = json_array();
    int rc = 0;
    for (uint32_t seat = 1; rc == 0 && seat <= STAGE_SEATS; seat++) {
        char key[STAGE_KEY_SIZE] = "";
        char page[STAGE_PAGE_SIZE];
        rc = stage_source_key_write(req->node, stage, seat, key);
        (void)snprintf(page, sizeof(page), "/-/stage/%s/source/%u#%s", req->name, seat, key);
        json_t *url = stage_url_json(req, page);
        sources =
            json_with_element(sources, JSON_OBJECT(JSON_INT("seat", seat), JSON_TAKE("url", url)));
    }
    api_reply_query(req, rc, "channel", JSON_OBJECT(JSON_TAKE("sources", sources)));
}

static void post_sources_reset(struct api_request *req)
{
    if (stage_require(req) && stage_reset_sources(req)) {
        get_sources(req);
    }
}

const struct endpoint api_stage[] = {
    API_ROW("GET", STAGE_PATH, API_MODERATOR, AT_HOME, UNCACHED, get_stage, NULL, "Stage",
            "the stage, with the people who wait or speak", .catch_up = WITH_LIFECYCLE,
            .scopes = "moderate"),
    API_ROW(
        "PATCH", STAGE_PATH, API_OWNER, AT_HOME, NO_PURGE, patch_stage,
        TAKES(OPTIONAL("open", FLAG),
              OPTIONAL("layout", STRING, .choices = stage_layout_names, .n_choices = STAGE_LAYOUTS),
              OPTIONAL("featured", INTEGER, .max = INT32_MAX)),
        "Stage", "opens or closes the stage, or changes its layout", .catch_up = WITH_LIFECYCLE,
        .limit = LIMIT_STAGE_CHANGES, .pass = true),
    API_ROW("GET", STAGE_PATH "/sources", API_OWNER, AT_HOME, UNCACHED, get_sources, NULL,
            "StageSources", "the URL of each seat, for a browser source in OBS",
            .catch_up = WITH_LIFECYCLE),
    API_ROW("POST", STAGE_PATH "/sources/reset", API_OWNER, AT_HOME, NO_PURGE, post_sources_reset,
            NULL, "StageSources", "replaces the URLs of the seats", .limit = LIMIT_STAGE_CHANGES),
    {0},
};
