#include "nodes/api/groups/invitations.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/api/dated_list.h"
#include "nodes/api/groups/groups.h"
#include "nodes/api/limits.h"
#include "nodes/api/site.h"
#include "nodes/runtime/json/build.h"
#include "nodes/site/policy/policy.h"
#include "views/text.h"

#define DAY_MS             86400000LL
#define DAYS_DEFAULT       7
#define GROUP_USES_DEFAULT 30
#define CODE_BYTES         16
#define GROUP_DIGITS       16
#define LISTED_MAX         5000

void invitation_key(const struct account_group *group, const uint8_t hash[ACCOUNT_HASH_SIZE],
                    char ret_key[ACCOUNT_INVITE_KEY])
{
    if (group->id != 0) {
        text_copy(ret_key, ACCOUNT_INVITE_KEY, account_group_key(group->owner));
    } else {
        account_invite_key(hash, ret_key);
    }
}

bool invitation_opens_signup(const struct node *node, const struct account_invite *invite)
{
    return invite->is_of_operator || policy_group_signup(node) == GROUP_SIGNUP_OWNERS;
}

bool invitation_signs_up(const struct node *node, const struct account_invite *invite)
{
    return invitation_opens_signup(node, invite) || policy_signup(node) == CONFIG_SIGNUP_OPEN;
}

bool invitation_may_open(struct views *views, const struct account_group *group,
                         const char *channel)
{
    struct account_channel ch;
    return accounts_channel(views, channel, &ch) == 0 && !ch.closed &&
           (group->owner[0] == '\0' || strcmp(ch.owner, group->owner) == 0);
}

/* --- Listing --- */

/* The group, and the start of the hash. It does not reveal the code. */
static const char *id_of(const struct account_invite *invite, char ret_id[ENDPOINT_ID_SIZE])
{
    (void)snprintf(ret_id, ENDPOINT_ID_SIZE, "%016" PRIx64 "%016" PRIx64, invite->group,
                   load_be64(invite->hash));
    return ret_id;
}

static json_t *invite_json(const struct node *node, const struct account_invite *invite)
{
    char id[ENDPOINT_ID_SIZE];
    return JSON_OBJECT(JSON_TEXT("id", id_of(invite, id)), JSON_TEXT("by", invite->by),
                       JSON_INT("uses", invite->n_uses), JSON_INT("used", invite->n_used),
                       JSON_INT("expires_ms", invite->expires_ms),
                       JSON_TEXT("channel", invite->channel),
                       JSON_FLAG("signs_up", invitation_signs_up(node, invite)));
}

struct listing {
    const struct node *node;
    const struct dated_list *list;
};

static const struct dated_list by_expiry = {
    .time_member = "expires_ms", .max = LISTED_MAX, .is_ascending = true};

static int add_invite(void *data, const struct account_invite *invite)
{
    const struct listing *l = data;
    if (dated_list_is_beyond(l->list, invite->expires_ms)) {
        return WEIR_ENOTFOUND; /* on to the next partition */
    }
    return dated_list_add(l->list, invite_json(l->node, invite));
}

static void collect(struct api_request *req, uint64_t group, const struct dated_list *list)
{
    struct listing l = {req->node, list};
    int64_t now_ms = api_now_ms(req);
    int rc = accounts_invites(req->views, group, MAX(now_ms, list->after_ms), add_invite, &l);
    (void)api_check(req, rc, "invitations");
}

json_t *invitations_json(struct api_request *req, uint64_t group)
{
    struct dated_list list = by_expiry;
    list.items = api_own_json(req, json_array());
    collect(req, group, &list);
    return json_incref(list.items);
}

static void get_invitations(struct api_request *req)
{
    struct dated_list list = by_expiry;
    if (group_catch_up(req) && dated_list_begin(req, &list) &&
        api_require_rules(req, VIEW_ACCOUNTS, account_group_key(""), GROUP_RULES)) {
        collect(req, 0, &list);
        api_reply(req, 200,
                  JSON_OBJECT(JSON_SHARE("invitations", list.items),
                              JSON_FLAG("more", dated_list_is_full(&list)),
                              JSON_WHEN(list.is_page, JSON_TAKE("next", dated_list_next(&list)))));
    }
}

/* --- Creating --- */

static void prepare_answer(struct api_request *req, const struct account_invite *invite,
                           const char *code)
{
    char site[CONFIG_URL_MAX];
    site_url(req->node, site);
    json_t *answer = invite_json(req->node, invite);
    json_t *link = json_sprintf("%s/-/join?invitation=%s", site, code);
    json_t *secret = JSON_OBJECT(JSON_TEXT("invitation", code), JSON_TAKE("link", link));
    int rc = json_object_update_new(answer, secret) == 0 ? 0 : WEIR_ENOMEM;
    api_prepare(req, 201, answer);
    (void)api_check(req, rc, "invitation");
}

static void create(struct api_request *req, const struct account_group *group, const char *channel)
{
    uint8_t random[CODE_BYTES];
    char code[(2 * CODE_BYTES) + 1];
    char key[ACCOUNT_INVITE_KEY];
    struct account_invite invite = {.group = group->id, .is_of_operator = group_is_operator(req)};
    invite.expires_ms = api_now_ms(req) + (api_number(req, "days", DAYS_DEFAULT) * DAY_MS);
    invite.n_uses = api_number(req, "uses", group->id != 0 ? GROUP_USES_DEFAULT : 1);
    text_copy(invite.by, sizeof(invite.by), req->who.user);
    text_copy(invite.channel, sizeof(invite.channel), channel);
    env_random(req->node->env, random, sizeof(random));
    sodium_bin2hex(code, sizeof(code), random, sizeof(random));
    account_secret_hash(code, invite.hash);
    invitation_key(group, invite.hash, key);

    Weir__InviteCreate m = WEIR__INVITE_CREATE__INIT;
    m.hash = (ProtobufCBinaryData){sizeof(invite.hash), invite.hash};
    m.by = invite.by;
    m.expires_ms = invite.expires_ms;
    if (invite.group != 0 || invite.n_uses > 1) {
        (void)api_require_rules(req, VIEW_ACCOUNTS, key, GROUP_RULES);
        m.uses = invite.n_uses;
        m.group = invite.group;
        m.channel = invite.channel;
        m.of_operator = invite.is_of_operator;
    }
    if (req->answered) {
        return;
    }
    prepare_answer(req, &invite, code);
    group_start_record_action(req, group);
    if (api_submit(req, "invitation", VIEW_ACCOUNTS, key, &m.base,
                   ACCEPT(EXISTS) | ACCEPT(LIMIT)) &&
        req->verdict == VERDICT_LIMIT) {
        api_error(req, 409, "limit", "a group has at most %d invitations; revoke one first",
                  GROUP_INVITES_MAX);
    }
}

static void post_invitation(struct api_request *req)
{
    create(req, &(const struct account_group){0}, "");
}

static void post_group_invitation(struct api_request *req)
{
    struct account_group group;
    char channel[NAME_LEN_MAX + 1];
    if (!group_catch_up(req)) {
        return;
    }
    const char *given = api_text(req, "channel");
    if (!group_find(req, node_id_parse(req->id), &group)) {
        return;
    }
    api_name_parse(given, channel);
    if (given[0] != '\0' && !invitation_may_open(req->views, &group, channel)) {
        API_MALFORMED(req, "channel", "the group's owner has no such channel");
        return;
    }
    create(req, &group, channel);
}

/* --- Revoking --- */

struct search {
    const char *id;
    struct account_invite found;
};

static int match_id(void *data, const struct account_invite *invite)
{
    struct search *search = data;
    char id[ENDPOINT_ID_SIZE];
    search->found = *invite;
    return strcmp(id_of(invite, id), search->id) == 0;
}

static void delete_invitation(struct api_request *req)
{
    struct account_group group = {0};
    struct search search = {.id = req->id};
    char digits[GROUP_DIGITS + 1] = "";
    char key[ACCOUNT_INVITE_KEY];
    if (!group_catch_up(req)) {
        return;
    }
    memcpy(digits, req->id, GROUP_DIGITS);
    uint64_t id = node_id_parse(digits);
    bool needs_group = id != 0 || !group_is_operator(req);
    if (!api_require_rules(req, VIEW_ACCOUNTS, account_group_key(""), GROUP_RULES) ||
        (needs_group && !group_find(req, id, &group))) {
        return;
    }
    int rc = accounts_invites(req->views, id, api_now_ms(req), match_id, &search);
    if (!api_check(req, rc == 0 ? WEIR_ENOTFOUND : rc, "invitation")) {
        return;
    }
    Weir__InviteRevoke m = WEIR__INVITE_REVOKE__INIT;
    m.hash = (ProtobufCBinaryData){sizeof(search.found.hash), search.found.hash};
    invitation_key(&group, search.found.hash, key);
    group_start_record_action(req, &group);
    api_prepare(req, 200, invite_json(req->node, &search.found));
    api_submit(req, "invitation", VIEW_ACCOUNTS, key, &m.base, ACCEPT(NOT_FOUND));
}

#define TERMS                                                                                      \
    OPTIONAL("days", INTEGER, .min = 1, .max = 365),                                               \
        OPTIONAL("uses", INTEGER, .min = 1, .max = INVITE_USES_MAX)

const struct endpoint api_invitations[] = {
    API_ROW("POST", "/api/admin/invitations", API_OPERATOR, AT_ANY, NO_PURGE, post_invitation,
            TAKES(TERMS), "201 Invitation",
            "a code that lets one person sign up, or `uses` people"),
    API_ROW("GET", "/api/admin/invitations", API_OPERATOR, AT_ANY, UNCACHED, get_invitations,
            TAKES(LIMIT_FIELD(LISTED_MAX), AFTER_FIELD), "InvitationList",
            "the invitations that have not expired"),
    GROUP_ROWS("POST", "/groups/ID/invitations", NO_PURGE, post_group_invitation,
               TAKES(TERMS, OPTIONAL("channel", STRING)), "201 Invitation",
               "a link that adds people to the group; by default 30, within 7 days",
               .limit = LIMIT_GROUP_CHANGES),
    GROUP_ROWS("DELETE", "/invitations/ID", NO_PURGE, delete_invitation, NULL, "ListedInvitation",
               "revokes an invitation; those who have used it stay"),
    {0},
};
