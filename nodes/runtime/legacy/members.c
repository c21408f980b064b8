#include "nodes/runtime/legacy/members.h"

#include "net/json/grow.h"
#include "nodes/homes/division.h"
#include "views/views.h"

void legacy_read_version(const json_t *answer, struct member_facts *facts)
{
    if (facts->rules == 0) { /* 0.1 answers with 404, or with its page */
        facts->rules = VIEW_RULES_1;
    }
    if (json_is_false(json_object_get(answer, "views"))) {
        facts->roles = CONFIG_ROLE_LOG;
    }
}

/* The path names no object, so a store answers with 400. */
void legacy_read_store_status(int status, struct member_facts *facts)
{
    if (status == 400 || status == 404) {
        facts->lacks_store = status == 404;
    }
}

json_t *legacy_describe_views(const struct homes *homes, json_t *answer)
{
    answer = json_with_field(answer, "divided", json_boolean(homes_are_divided(homes)));
    return answer;
}

bool legacy_has_table(const struct homes *homes)
{
    return homes_are_divided(homes);
}

bool legacy_peer_has_table(const struct http_body *views)
{
    json_t *answer = json_loadb((const char *)views->data, views->len, 0, NULL);
    bool has_table = json_is_true(json_object_get(answer, "divided"));
    json_decref(answer);
    return has_table;
}
