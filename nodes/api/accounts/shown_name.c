/* Users set their name in any script (nodes/site/shown_name.h), and the staff removes it. */
#include "nodes/site/shown_name.h"

#include <string.h>

#include "nodes/api/limits.h"
#include "nodes/api/staff/staff.h"
#include "nodes/runtime/json/build.h"

/* Another node may just have stored it. */
static bool erase_name(struct api_request *req)
{
    return api_catch_up(req, VIEW_PRIVATE, NULL) &&
           api_clear_personal(req, PRIVATE_BODY(SHOWN_NAME));
}

static bool store_name(struct api_request *req, char *text)
{
    struct shown_name stored;
    Weir__PrivateShownName m = WEIR__PRIVATE_SHOWN_NAME__INIT;
    m.text = text;
    m.version = (uint32_t)env_random_u64(req->node->env) | 1U;
    if (shown_name_get(req->views, &req->user, &stored) == 0 && strcmp(stored.text, text) == 0) {
        m.version = stored.version; /* earlier chat messages keep it */
    }
    return api_put_personal(req, &m.base);
}

static void put_name(struct api_request *req)
{
    char text[SHOWN_NAME_BYTES_MAX + 1] = "";
    struct error err = {0};
    int rc = shown_name_parse(api_text(req, "shown_name"), text, &err);
    if (rc == WEIR_EINVAL) {
        api_refuse(req, "shown_name", "shown_name", "shown_name: %s", err.text);
    }
    if (!api_check(req, rc, "name") || !api_find_self(req) ||
        !api_require_rules(req, VIEW_PRIVATE, "", SHOWN_NAME_RULES)) {
        return;
    }
    const bool is_stored = text[0] == '\0' ? erase_name(req) : store_name(req, text);
    if (is_stored) {
        api_reply(req, 200,
                  JSON_OBJECT(JSON_TEXT("user", req->user.name), JSON_TEXT("shown_name", text)));
    }
}

static void delete_any_name(struct api_request *req)
{
    if (!api_find_user(req, req->name)) {
        return;
    }
    staff_start_record(req, "remove_shown_name", req->name, "", "");
    if (erase_name(req)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("user", req->name)));
    }
}

const struct endpoint api_shown_name[] = {
    API_ROW("PUT", "/api/me/shown-name", API_USER, AT_ANY, NO_PURGE, put_name,
            TAKES(REQUIRED("shown_name", TEXT, .max = SHOWN_NAME_CHARACTERS_MAX, DEFERRED)),
            "{user, shown_name}",
            "sets a display name of up to 32 characters in any script; empty: none", .pass = true,
            .limit = LIMIT_SHOWN_NAMES),
    API_ROW("DELETE", "/api/admin/users/NAME/shown-name", API_STAFF, AT_ANY, NO_PURGE,
            delete_any_name, TAKES(REASON_FIELD), "{user}", "removes a user's display name",
            .pass = true),
    {0},
};
