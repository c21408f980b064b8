#include "nodes/api/moderation/permanent.h"

#include "net/http/query.h"
#include "nodes/runtime/json/duration.h"

/* NULL: the request is answered. */
static json_t *query_of(struct api_request *req)
{
    json_t *query = api_own_json(req, json_object());
    const char *name = NULL;
    int rc = query != NULL ? 0 : WEIR_ENOMEM;
    while (rc == 0 && req->ex != NULL && (name = http_query_next(req->ex, name)) != NULL) {
        json_t *value = json_string_nocheck(http_query(req->ex, name));
        if (json_object_set_new_nocheck(query, name, value) != 0) {
            rc = WEIR_ENOMEM;
        }
    }
    return api_check(req, rc, "query") ? query : NULL;
}

bool api_confirm_permanent(struct api_request *req, const char *advice)
{
    static const char *const known[] = {"reason", NULL};
    const char *name = duration_find(req->body, known);
    if (name != NULL) {
        api_refuse(req, name, "malformed", "%.40s: this field would be ignored; %s", name, advice);
        return false;
    }
    name = duration_find(query_of(req), known);
    if (name != NULL) {
        api_error(req, 400, "malformed", "%.40s: the query would be ignored; %s", name, advice);
    }
    return !req->answered;
}
