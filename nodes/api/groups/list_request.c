#include "nodes/api/groups/list_request.h"

#include <string.h>

#include "nodes/api/accounts/mailboxes.h"
#include "nodes/api/groups/groups.h"
#include "nodes/runtime/json/build.h"
#include "views/accounts/audience.h"
#include "views/accounts/standing.h"

static const struct {
    const char *name, *message;
} problems[ROW_PROBLEMS] = {
    [ROW_UNKNOWN] = {"unknown", "there is no such user"},
    [ROW_INVALID] = {"invalid", "this is no user name"},
    [ROW_ADDRESS] = {"address", "give the user name instead of the e-mail address"},
    [ROW_MISSING] = {"missing", "the row has no user name"},
    [ROW_AMBIGUOUS] = {"ambiguous", "the row names several users; head one column \"username\""},
    [ROW_HEADING] = {"heading", "remove this heading, or write @ before it if it is a user"},
};

/* A name without an account is refused, because anybody could take it later. */
static enum row_problem find_name(struct api_request *req, const char *text,
                                  char ret_user[NAME_LEN_MAX + 1])
{
    struct account_user user;
    api_name_parse(text, ret_user);
    if (ret_user[0] == '\0') {
        const char *at = strrchr(text, '@');
        return at != NULL && at != text && strchr(at, '.') != NULL ? ROW_ADDRESS : ROW_INVALID;
    }
    int rc = accounts_user(req->views, ret_user, &user);
    if (rc != WEIR_ENOTFOUND) {
        (void)api_check(req, rc, "user");
    }
    return rc == 0 ? ROW_OK : ROW_UNKNOWN;
}

/* Only operators may learn whose address it is. */
static enum row_problem find_user(void *data, const char *cell, char ret_user[NAME_LEN_MAX + 1])
{
    struct api_request *req = data;
    enum row_problem problem = find_name(req, cell, ret_user);
    if (problem != ROW_ADDRESS || !group_is_operator(req)) {
        return problem;
    }
    mailbox_user(req->api, cell, ret_user);
    return ret_user[0] != '\0' ? ROW_OK : ROW_ADDRESS;
}

/* Takes both JSON values. */
static void refuse_rows(struct api_request *req, const struct user_list *list, json_t *failure,
                        json_t *message)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < list->n_bad; i++) {
        const struct bad_row *bad = &list->bad[i];
        rows = json_with_element(
            rows, JSON_OBJECT(JSON_INT("line", bad->line), JSON_TEXT("text", bad->text),
                              JSON_TEXT("problem", problems[bad->problem].name),
                              JSON_TEXT("message", problems[bad->problem].message)));
    }
    failure = json_with_field(failure, "message", message);
    failure = json_with_field(failure, "rows", rows);
    api_reply(req, 400, failure);
}

struct user_list *user_list_of_body(struct api_request *req, size_t users_max)
{
    struct user_list *list = api_alloc(req, sizeof(*list));
    size_t len = 0;
    if (list == NULL || !api_check(req, req->ex != NULL ? 0 : WEIR_ECLOSED, "list")) {
        return NULL;
    }
    const uint8_t *file = http_request_body(req->ex, &len);
    list->find_user = find_user;
    list->data = req;
    int rc = user_list_parse(list, file, len);
    if (rc == WEIR_EINVAL) {
        api_error(req, 400, "not_a_list", "the list is no text; save the spreadsheet as CSV");
    } else if (rc == WEIR_ETOOBIG || list->n_users > users_max) {
        api_reply(req, 400,
                  JSON_OBJECT(
                      JSON_TEXT("error", "long_list"),
                      JSON_TAKE("message", json_sprintf("a list has at most %zu users", users_max)),
                      JSON_INT("max", users_max)));
    } else if (api_check(req, rc, "list") && list->n_bad > 0) {
        refuse_rows(req, list, JSON_OBJECT(JSON_TEXT("error", "bad_rows")),
                    json_sprintf("the list has %zu bad row%s; nothing was changed", list->n_bad,
                                 list->n_bad == 1 ? "" : "s"));
    }
    return req->answered ? NULL : list;
}

static void refuse_guests(struct api_request *req, const struct user_list *list)
{
    const struct field field = {.name = "guests", .type = FIELD_STRINGS};
    const struct bad_row *first = &list->bad[0];
    refuse_rows(req, list, field_failure(&field, RULE_FORMAT, "unknown_guest"),
                first->problem == ROW_UNKNOWN
                    ? json_sprintf("guests: there is no user %s", first->text)
                    : json_sprintf("guests: entry %u is no user name", first->line));
}

struct user_list *user_list_of_guests(struct api_request *req)
{
    char *given[AUDIENCE_GUESTS_MAX];
    struct user_list *list = api_alloc(req, sizeof(*list));
    if (list == NULL) {
        return NULL;
    }
    size_t n = api_texts(req, "guests", given);
    for (uint32_t i = 0; i < n; i++) {
        char *user = list->users[list->n_users];
        enum row_problem problem = find_name(req, given[i], user);
        if (problem == ROW_OK) {
            list->n_users++;
        } else if (problem != ROW_UNKNOWN) {
            user_list_report(list, i + 1, given[i], problem);
        } else if (accounts_user_state(req->views, user) != ACCOUNT_CLOSED) {
            user_list_report(list, i + 1, user, problem);
        }
    }
    if (list->n_bad > 0) {
        refuse_guests(req, list);
    }
    return req->answered ? NULL : list;
}
