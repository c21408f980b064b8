/* The links with which a host invites people to a stage. */
#include "views/stage/links.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "nodes/api/field_error.h"
#include "nodes/api/limits.h"
#include "nodes/api/notify/notices.h"
#include "nodes/api/notify/notifier.h"
#include "nodes/api/stage/mod_log.h"
#include "nodes/api/stage/shared.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/stage/right.h"
#include "proto/messages.h"
#include "views/ties/ties.h"

#define VALID_S_MIN     60
#define VALID_S_DEFAULT (7 * 86400)
#define ID_SIZE         17

static int link_page(const struct api_request *req, const struct stage_link *link,
                     char ret_page[STAGE_PAGE_SIZE])
{
    char key[STAGE_KEY_SIZE] = "";
    int rc = stage_link_key_write(req->node, req->name, link->id, link->expires_ms, key);
    (void)snprintf(ret_page, STAGE_PAGE_SIZE, "/-/stage/%s#%s", req->name, key);
    return rc;
}

static json_t *link_json(const struct api_request *req, const struct stage_link *link)
{
    char page[STAGE_PAGE_SIZE];
    if (link_page(req, link, page) != 0) {
        return NULL;
    }
    return JSON_OBJECT(JSON_TAKE("id", json_sprintf("%016" PRIx64, link->id)),
                       JSON_TAKE("url", stage_url_json(req, page)),
                       JSON_INT("expires_ms", link->expires_ms),
                       JSON_TAKE("user", stage_user_json(link->user)));
}

/* --- Lists --- */

struct link_list {
    const char *user; /* only those for this user; NULL: all */
    unsigned n;
    struct stage_link links[STAGE_LINKS_MAX]; /* newest first */
};

static int insert_link(void *data, const struct stage_link *link)
{
    struct link_list *list = data;
    if (list->n == STAGE_LINKS_MAX || (list->user != NULL && strcmp(list->user, link->user) != 0)) {
        return 0;
    }
    unsigned at = list->n++;
    for (; at > 0 && list->links[at - 1].created_ms < link->created_ms; at--) {
        list->links[at] = list->links[at - 1];
    }
    list->links[at] = *link;
    return 0;
}

static void reply_links(struct api_request *req, const char *user)
{
    struct link_list list = {.user = user};
    if (!stage_require(req) || !stage_require_full_login(req)) {
        return;
    }
    int rc = stage_links(req->views, req->name, api_now_ms(req), insert_link, &list);
    json_t *links = json_array();
    for (unsigned i = 0; i < list.n; i++) {
        links = json_with_element(links, link_json(req, &list.links[i]));
    }
    api_reply_query(req, rc, "links", JSON_OBJECT(JSON_TAKE("links", links)));
}

static void get_links(struct api_request *req)
{
    reply_links(req, NULL);
}

static void get_own_links(struct api_request *req)
{
    if (api_find_self(req)) {
        reply_links(req, req->who.user);
    }
}

/* --- Inviting a user --- */

/* Sets req->user. */
static bool require_invitee(struct api_request *req, const char *given)
{
    char user[NAME_LEN_MAX + 1];
    char pair[2 * (NAME_LEN_MAX + 1)];
    api_name_parse(given, user);
    if (!api_catch_up(req, VIEW_ACCOUNTS, user)) {
        return false;
    }
    int rc = user[0] != '\0' ? accounts_user(req->views, user, &req->user) : WEIR_ENOTFOUND;
    if (rc == WEIR_ENOTFOUND) {
        api_field_error(req, "user", 404, "not_found", "there is no such user");
        return false;
    }
    if (rc == 0) {
        rc = stage_right_check(req->node, req->name, user);
    }
    if (rc == WEIR_EAUTH) {
        api_field_error(req, "user", 409, "banned", "%s is banned or suspended", user);
    }
    (void)snprintf(pair, sizeof(pair), "%s %s", req->name, user);
    return api_check(req, rc, "user") &&
           api_limit_rate(req, LIMIT_STAGE_INVITATIONS, req->who.user, NULL) &&
           api_limit_rate(req, LIMIT_STAGE_INVITATIONS_TO, pair, NULL);
}

/* The link exists, so a failure here is only logged. The host does not learn of a refusal. */
static void notify_invitee(struct api_request *req, const struct stage_link *link)
{
    struct notify_channel channel;
    char page[STAGE_PAGE_SIZE];
    char id[ID_SIZE];
    req->tolerant = true;
    if (tie_refuses_channel(req->views, link->user, req->name) || link_page(req, link, page) != 0) {
        return;
    }
    notifier_channel(req->api, req->name, &channel);
    (void)snprintf(id, sizeof(id), "%016" PRIx64, link->id);
    const struct problem_notice notice = {.key = "stageInvitation",
                                          .name = channel.label,
                                          .path = page,
                                          .full_in_s = -1,
                                          .occasion = id,
                                          .obeys_mail_setting = true};
    stage_log_start(req, "invite", STAGE_HOST, link->user);
    (void)problem_notices_queue(req, &notice, link->user);
}

/* --- Changes --- */

static void post_link(struct api_request *req)
{
    Weir__StageLinkCreate m = WEIR__STAGE_LINK_CREATE__INIT;
    m.link = stage_new_nonce(req);
    m.valid_s = api_number(req, "valid_s", VALID_S_DEFAULT);
    const char *user = api_text(req, "user");
    if (!stage_require(req) || (user[0] != '\0' && !require_invitee(req, user))) {
        return;
    }
    m.user = message_text(user[0] != '\0' ? req->user.name : "");
    if (!stage_submit(req, "link", &m.base, ACCEPT(DUPLICATE) | ACCEPT(LIMIT))) {
        return;
    }
    if (req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit", "at most %d links; revoke one first", STAGE_LINKS_MAX);
        return;
    }
    struct stage_link link;
    int rc = stage_link_find(req->views, req->name, m.link, api_now_ms(req), &link);
    if (!api_check(req, rc, "link")) {
        return;
    }
    api_prepare(req, 201, link_json(req, &link));
    if (link.user[0] != '\0') {
        notify_invitee(req, &link);
    }
}

static void delete_link(struct api_request *req)
{
    Weir__StageLinkRevoke m = WEIR__STAGE_LINK_REVOKE__INIT;
    m.link = node_id_parse(req->id);
    if (stage_require(req) && stage_submit(req, "link", &m.base, 0)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("id", req->id), JSON_FLAG("deleted", true)));
    }
}

const struct endpoint api_stage_links[] = {
    API_ROW("GET", STAGE_PATH "/links", API_OWNER, AT_HOME, UNCACHED, get_links, NULL,
            "StageLinkList", "the valid links to the stage, newest first",
            .catch_up = WITH_LIFECYCLE),
    API_ROW("POST", STAGE_PATH "/links", API_OWNER, AT_HOME, NO_PURGE, post_link,
            TAKES(OPTIONAL("valid_s", INTEGER, .min = VALID_S_MIN, .max = STAGE_LINK_VALID_S_MAX),
                  OPTIONAL("user", STRING)),
            "201 StageLink", "creates a link to the stage, or invites a user",
            .limit = LIMIT_STAGE_CHANGES),
    API_ROW("DELETE", STAGE_PATH "/links/ID", API_OWNER, AT_HOME, NO_PURGE, delete_link, NULL,
            "Deleted", "revokes a link, and removes the people who wait with it",
            .limit = LIMIT_STAGE_CHANGES, .pass = true),
    API_ROW("GET", STAGE_PATH "/own-links", API_USER, AT_HOME, UNCACHED, get_own_links, NULL,
            "StageLinkList", "the links with which the host has invited the user, newest first",
            .catch_up = WITH_LIFECYCLE, .guard = GUARD_NONE, .ignores_private = true),
    {0},
};
