#include "nodes/api/stage/handover.h"

#include "nodes/api/stage/shared.h"
#include "views/stage/links.h"

static bool close_if_open(struct api_request *req)
{
    const Weir__StageClose m = WEIR__STAGE_CLOSE__INIT;
    const struct stage *stage = stage_of_request(req);
    if (stage == NULL) {
        return false;
    }
    if (!stage->is_open) {
        return true;
    }
    return stage_submit(req, "stage", &m.base, 0) && stage_give_place_back(req);
}

struct link_ids {
    unsigned n;
    uint64_t ids[STAGE_LINKS_MAX];
};

static int note_link(void *data, const struct stage_link *link)
{
    struct link_ids *links = data;
    if (links->n < STAGE_LINKS_MAX) {
        links->ids[links->n++] = link->id;
    }
    return 0;
}

static bool revoke_links(struct api_request *req)
{
    struct link_ids links = {0};
    int rc = stage_links(req->views, req->name, api_now_ms(req), note_link, &links);
    if (!api_check(req, rc, "links")) {
        return false;
    }
    for (unsigned i = 0; i < links.n; i++) {
        Weir__StageLinkRevoke m = WEIR__STAGE_LINK_REVOKE__INIT;
        m.link = links.ids[i];
        if (!stage_submit(req, "link", &m.base, ACCEPT(NOT_FOUND))) {
            return false;
        }
    }
    return true;
}

bool stage_hand_over(struct api_request *req)
{
    if (!views_support(req->views, VIEW_LIFECYCLE, req->name, STAGE_RULES)) {
        return !req->answered;
    }
    return api_catch_up(req, VIEW_LIFECYCLE, req->name) && close_if_open(req) &&
           revoke_links(req) && stage_reset_sources(req);
}
