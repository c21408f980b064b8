#include "nodes/api/reason.h"

#include <string.h>

char *staff_reason(struct api_request *req)
{
    static const struct field field = REASON_FIELD;
    const char *given = json_string_value(api_body_field(req, &field));
    char *reason = api_line(req, given != NULL ? given : "");
    (void)api_check_value(req, &field, api_own_json(req, json_string(reason)));
    return reason;
}

bool staff_is_acting(const struct api_request *req)
{
    return req->who.role >= ACCOUNT_STAFF && req->who.channel_role < ACCOUNT_EDITOR &&
           req->endpoint->right != API_USER;
}

void staff_check_reason(struct api_request *req)
{
    /* A suspension checks the rank first, and then the reason. */
    bool checks_it_itself = strstr(req->endpoint->path, "/suspension") != NULL;
    if (!checks_it_itself && staff_is_acting(req) && api_has(req, "reason")) {
        (void)staff_reason(req);
    }
}
