#include "nodes/api/groups/joining.h"

#include <string.h>

#include "nodes/api/groups/groups.h"
#include "nodes/api/limits.h"
#include "nodes/runtime/json/build.h"
#include "views/accounts/sso.h"
#include "views/accounts/standing.h"
#include "views/ties/ties.h"

/* WEIR_ENOTFOUND also if it has expired, its author is locked, or the group's owner has no
 * access. */
static int look_up(struct api_request *req, const char *code, struct joining *ret)
{
    uint8_t hash[ACCOUNT_HASH_SIZE];
    *ret = (struct joining){0};
    account_secret_hash(code, hash);
    int rc = accounts_invite(req->views, hash, &ret->invite);
    if (rc == 0 && ret->invite.group != 0) {
        rc = accounts_group(req->views, ret->invite.group, &ret->group);
    }
    if (rc != 0) {
        return rc;
    }
    const char *owner = ret->group.owner;
    if (ret->invite.expires_ms <= api_now_ms(req) ||
        accounts_is_locked(req->views, ret->invite.by) ||
        (owner[0] != '\0' && !accounts_has_access(req->views, owner))) {
        return WEIR_ENOTFOUND;
    }
    invitation_key(&ret->group, hash, ret->key);
    return 0;
}

bool joining_catch_up(struct api_request *req, const char *code)
{
    struct joining known;
    return api_catch_up(req, VIEW_ACCOUNTS, look_up(req, code, &known) == 0 ? known.key : NULL);
}

bool joining_is_trusted(struct api_request *req, const char *code)
{
    struct joining j;
    return look_up(req, code, &j) == 0 && j.invite.n_used < j.invite.n_uses &&
           invitation_opens_signup(req->node, &j.invite);
}

static void refuse(struct api_request *req, enum verdict verdict)
{
    if (verdict == VERDICT_EXISTS) {
        api_error(req, 403, "invitation", "this invitation was used already");
    } else if (verdict == VERDICT_BANNED) {
        api_error(req, 403, "removed_member", "you were removed from this group");
    } else if (verdict == VERDICT_LIMIT) {
        group_refuse_full(req);
    } else {
        api_error(req, 403, "invitation", "this invitation is unknown or has expired");
    }
}

bool joining_find(struct api_request *req, const char *code, struct joining *ret)
{
    int rc = look_up(req, code, ret);
    if (rc == WEIR_ENOTFOUND) {
        refuse(req, VERDICT_NOT_FOUND);
    }
    return api_check(req, rc, "invitation");
}

static bool submit_use(struct api_request *req, struct joining *joining, bool joins)
{
    Weir__InviteUse m = WEIR__INVITE_USE__INIT;
    m.hash = (ProtobufCBinaryData){sizeof(joining->invite.hash), joining->invite.hash};
    m.user = req->user.name;
    m.joins = joins;
    if (!api_submit(req, "invitation", VIEW_ACCOUNTS, joining->key, &m.base, ACCEPT_ANY)) {
        return false;
    }
    if (req->verdict != VERDICT_OK && !req->tolerant) {
        refuse(req, req->verdict);
    }
    return !req->answered;
}

bool joining_reserve(struct api_request *req, struct joining *joining)
{
    return submit_use(req, joining, false);
}

static bool is_member(const struct api_request *req, const struct joining *joining)
{
    return accounts_group_member(req->views, &joining->group, req->user.name) == 0;
}

/* For a member who was added by name. */
static bool accept_membership(struct api_request *req, const struct joining *joining)
{
    Weir__TieAnswer m = WEIR__TIE_ANSWER__INIT;
    m.user = req->user.name;
    m.group = joining->group.id;
    m.answer = WEIR__TIE_ANSWER__ANSWER__ACCEPTED;
    if (views_support(req->views, VIEW_ACCOUNTS, joining->key, TIE_RULES) &&
        tie_to_group(req->views, m.user, &joining->group) != TIE_ACCEPTED) {
        return api_submit(req, "membership", VIEW_ACCOUNTS, joining->key, &m.base,
                          ACCEPT(NOT_FOUND));
    }
    return !req->answered;
}

/* An owner who tries the link takes nobody's place. */
bool joining_enter(struct api_request *req, struct joining *joining)
{
    if (is_member(req, joining)) {
        return accept_membership(req, joining);
    }
    if (strcmp(joining->group.owner, req->user.name) != 0) {
        return submit_use(req, joining, true);
    }
    return !req->answered;
}

json_t *joining_result(struct api_request *req, const struct joining *joining)
{
    const char *channel = joining->invite.channel;
    return JSON_OBJECT(
        JSON_FLAG("joined", is_member(req, joining)),
        JSON_TEXT("channel",
                  invitation_may_open(req->views, &joining->group, channel) ? channel : ""));
}

/* --- Requests --- */

static void get_invitation(struct api_request *req)
{
    struct joining j;
    if (joining_catch_up(req, req->id) && api_check(req, look_up(req, req->id, &j), "invitation")) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TEXT("group", j.group.name), JSON_TEXT("owner", j.group.owner),
                              JSON_FLAG("used_up", j.invite.n_used >= j.invite.n_uses),
                              JSON_FLAG("signs_up", invitation_signs_up(req->node, &j.invite)),
                              JSON_INT("expires_ms", j.invite.expires_ms)));
    }
}

static void post_membership(struct api_request *req)
{
    const char *code = api_text(req, "invitation");
    struct joining joining;
    if (!joining_catch_up(req, code) || !api_find_self(req) || !joining_find(req, code, &joining)) {
        return;
    }
    if (joining.group.id == 0) {
        api_error(req, 403, "invitation", "this invitation is only for signing up");
        return;
    }
    if (joining_enter(req, &joining)) {
        api_reply(req, 200, joining_result(req, &joining));
    }
}

const struct endpoint api_joining[] = {
    API_ROW("GET", "/api/invitations/ID", API_ANYONE, AT_ANY, UNCACHED, get_invitation, NULL,
            "InvitationOffer", "what the invitation with this code offers", .guard = GUARD_NONE),
    API_ROW("POST", "/api/me/memberships", API_USER, AT_ANY, NO_PURGE, post_membership,
            TAKES(REQUIRED("invitation", STRING)), "Joined", "joins the group of an invitation",
            .limit = LIMIT_GROUP_CHANGES, .ignores_private = true),
    {0},
};
