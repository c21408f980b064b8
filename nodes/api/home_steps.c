/* The home's side of homes.h. */
#include <string.h>
#include <sys/param.h>

#include "base/text/url.h"
#include "nodes/api/homes.h"
#include "nodes/api/slices.h"
#include "nodes/api/subject.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/calls/table.h"
#include "proto/calls/api.pb-c.h"

#define NO_QUORUM_NS UINT64_C(2000000000) /* twice the usual silence between pings */

static const struct endpoint at_home = {.method = "POST", .path = "", .right = API_OPERATOR};

uint32_t api_step_partitions(const struct api_request *req, const struct api_home_step *step)
{
    uint32_t n = homes_partitions(req->node->homes);
    return step->is_of_ledger ? MIN(n, views_partitions(req->views, VIEW_LEDGER)) : n;
}

bool api_is_at_home(const struct api_request *req)
{
    return req->home_step != NULL;
}

bool api_covers(const struct api_request *req, const char *channel)
{
    return req->home_step == NULL ||
           homes_partition(req->node->homes, channel) % req->n_partitions == req->partition;
}

bool api_covers_partition(const struct api_request *req, enum view_topic topic, uint32_t partition)
{
    if (req->home_step == NULL || !views_topic_is_divided(topic)) {
        return node_serves(req->node, topic, partition);
    }
    return homes_covers(req->node->homes, req->partition, views_partitions(req->views, topic),
                        partition);
}

static void do_nothing(struct api_request *req)
{
    (void)req;
}

const struct api_home_step home_reach = {.name = "reach", .run = do_nothing};

/* The cluster may have gained partitions meanwhile. */
static void require_home(struct api_request *req)
{
    const struct node *node = req->node;
    bool serves = req->home_step->is_of_ledger ? node_serves(node, VIEW_LEDGER, req->partition)
                                               : homes_serves(node->homes, req->partition);
    if (!views_ready(req->views)) {
        api_error(req, 503, "unavailable", "this node is starting");
    } else if (!serves || req->n_partitions != api_step_partitions(req, req->home_step)) {
        api_reply(req, API_MISDIRECTED, NULL);
    }
}

/* With a quorum, another home may have newer data. */
bool api_step_may_be_stale(const struct api_request *req)
{
    const struct node *node = req->node;
    if (!req->is_local_step || !req->home_step->works_without_quorum) {
        return false;
    }
    return !api_needs_other_homes(req) && node->client != NULL &&
           weir_client_no_majority_ns(node->client) > NO_QUORUM_NS;
}

static void catch_up(struct api_request *req)
{
    const struct api_home_step *step = req->home_step;
    if (step->freshness == FRESH_AS_IT_IS) {
        return;
    }
    api_start_catch_up(req, VIEW_LEDGER, NULL);
    if (!step->is_of_ledger) {
        api_start_catch_up(req, VIEW_LIFECYCLE, NULL);
        api_start_catch_up(req, VIEW_CHAT, NULL);
    }
    if (step->freshness == FRESH_ACCOUNTS) {
        api_start_catch_up(req, VIEW_ACCOUNTS, NULL);
        api_start_catch_up(req, VIEW_PRIVATE, NULL);
    }
}

static void run_step(struct api_request *req)
{
    if (api_is_awaited(req)) { /* else nothing has begun, and the caller asks another home */
        req->home_step->run(req);
    }
}

static void reply_if_large(struct api_request *req)
{
    if (req->home_step != NULL && req->home_step->has_large_answer) {
        api_reply_large(req, json_incref(req->prepared), "");
    }
}

static const struct api_home_step *step_named(const char *name)
{
    API_SUBJECTS_FOREACH(step, home_steps)
    {
        if (strcmp((*step)->name, name) == 0) {
            return *step;
        }
    }
    return NULL;
}

/* Decodes the text in place. The first parameter of a name counts. */
static int parse_query(json_t *query, char *text)
{
    for (char *rest = text + strspn(text, "?"); rest != NULL && *rest != '\0';) {
        char *value = strsep(&rest, "&");
        char *name = strsep(&value, "=");
        if (url_decode(name, name, strlen(name), true) < 0 ||
            (value != NULL && url_decode(value, value, strlen(value), true) < 0)) {
            return WEIR_EINVAL;
        }
        if (json_object_get(query, name) == NULL &&
            json_object_set_new_nocheck(query, name,
                                        json_string_nocheck(value != NULL ? value : "")) != 0) {
            return WEIR_ENOMEM;
        }
    }
    return 0;
}

static void take_message(struct api_request *req, const Weir__ApiStepRequest *m)
{
    req->n_partitions = m->topic_partitions == CALL_ANY_HOME
                            ? api_step_partitions(req, req->home_step)
                            : m->topic_partitions;
    req->partition = m->partition % MAX(req->n_partitions, 1);
    api_name_parse(m->name, req->name);
    api_name_parse(m->user, req->user.name);
    api_name_parse(m->who, req->who.user);
    req->who.role = (enum account_role)m->role;
    req->user.reused = m->reused;
    req->user.created_ms = m->created_ms;
    /* An answer frees the message, and api_own_json may give one. */
    json_t *query = json_object();
    int rc = parse_query(query, m->query);
    req->body = api_own_json(req, json_loads(m->body, 0, NULL));
    req->query = api_own_json(req, query);
    (void)api_check(req, rc, "query");
    api_prepare(req, 200, json_object());
}

static void run_at_home(struct api_request *req)
{
    api_run(req, require_home);
    api_run(req, catch_up);
    api_run(req, require_home);
    api_run(req, run_step);
    api_run(req, require_home);
    api_run(req, reply_if_large);
}

static void serve(void *api, struct incoming *in, const void *message)
{
    const Weir__ApiStepRequest *request = message;
    const struct api_home_step *step = step_named(request->step);
    if (step == NULL) {
        call_fail(in, CALL_NOT_SERVED);
        return;
    }
    struct api_request *req = api_request_new(api, &at_home);
    if (req == NULL) {
        call_fail(in, WEIR_ENOMEM);
        return;
    }
    req->incoming = in;
    req->is_local_step = call_is_local(in);
    req->home_step = step;
    take_message(req, request);
    api_request_start(req, run_at_home);
}

/* After 421 or 503, the caller tries the next home. A later refusal must not hide an unknown
 * outcome. */
void api_end_call(struct api_request *req, int status, struct http_body *body)
{
    Weir__ApiStepReply reply = WEIR__API_STEP_REPLY__INIT;
    struct incoming *in = req->incoming;
    req->incoming = NULL;
    if (in == NULL) {
        http_body_unref(body);
        return;
    }
    reply.is_fallback = status == 503 && !req->home_step->calls_provider;
    if (status == API_MISDIRECTED) {
        call_fail(in, req->may_have_stored ? WEIR_EUNAVAILABLE : CALL_NOT_SERVED);
    } else if (body == NULL || (reply.is_fallback && req->may_have_stored)) {
        call_fail(in, WEIR_EUNAVAILABLE);
    } else {
        reply.status = (uint32_t)status;
        reply.json = (ProtobufCBinaryData){.len = body->len, .data = body->data};
        reply.work_ns = req->work_ns;
        reply.may_have_acted = req->may_have_stored || req->may_have_acted;
        call_reply(in, &reply.base);
    }
    http_body_unref(body);
}

void api_serve_steps(struct api *api)
{
    call_serve(api->node, &weir__api_step_request__descriptor, serve, api);
}
