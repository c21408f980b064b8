#include "nodes/api/homes.h"

#include <stdio.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/api/list.h"
#include "nodes/api/payments/purchase.h"
#include "nodes/api/slices.h"
#include "nodes/common/directory/directory.h"
#include "nodes/common/homes/call.h"
#include "nodes/common/homes/forward.h"
#include "nodes/homes/homes.h"
#include "views/text.h"

#define PREFIX       "/internal/api/"
#define TARGET_MAX   8000 /* fits into a request line, with its method and version */
#define QUESTION_MAX (1U << 20)
#define ANSWER_MAX   (256U << 20)
#define QUICK_MS     4000
#define SLOW_MS      60000
#define AT_ONCE      8 /* partitions of one request */

static const struct api_home_step *const steps[] = {
    &home_recordings,     &home_reach,         &home_export_user,
    &home_export_channel, &home_erase_channel, &home_suspend_channel,
    &home_erase_messages, &home_erase_clips,   &home_trash,
    &home_purges,         &home_report,        &home_grant,
    &home_refund,         &home_subs,          &home_balances,
    &home_check,          &home_entries,       &home_own_subs,
    &home_paid,           &home_reset_user,    &home_end_plans,
    &home_stop_plans,     &home_stripe_event,  &home_restored_event,
    &home_test_payment,   &home_copy_event,    &home_shared_ban,
    &home_message_index,  &home_purchases,
};

static const struct endpoint at_home = {
    .method = "POST", .path = PREFIX, .right = API_OPERATOR, .takes = ""};

bool api_is_divided(const struct api_request *req)
{
    return homes_are_divided(req->node->homes) || !homes_are_known(req->node->homes);
}

static uint32_t count_partitions(const struct api_request *req, const struct api_home_step *step)
{
    return step->is_of_ledger ? views_partitions(req->views, VIEW_LEDGER)
                              : homes_partitions(req->node->homes);
}

static uint32_t partition_of(const struct api_request *req, const struct api_home_step *step,
                             const char *channel)
{
    return step->is_of_ledger ? views_partition(req->views, VIEW_LEDGER, channel)
                              : homes_partition(req->node->homes, channel);
}

bool api_covers(const struct api_request *req, const char *channel)
{
    return req->home_step == NULL || partition_of(req, req->home_step, channel) == req->partition;
}

/* --- At the home --- */

static void do_nothing(struct api_request *req)
{
    (void)req;
}

const struct api_home_step home_reach = {.name = "reach", .run = do_nothing};

static void require_home(struct api_request *req)
{
    const struct node *node = req->node;
    bool serves = req->home_step->is_of_ledger ? node_serves(node, VIEW_LEDGER, req->partition)
                                               : homes_serves(node->homes, req->partition);
    if (!serves) {
        api_error(req, HOME_MISDIRECTED, "misdirected", "this node is no home of partition %u",
                  req->partition);
    } else if (!views_ready(req->views)) {
        api_error(req, 503, "unavailable", "this node is starting");
    }
}

static void catch_up(struct api_request *req)
{
    const struct api_home_step *step = req->home_step;
    if (step->freshness == FRESH_AS_IT_IS) {
        return;
    }
    api_catch_up(req, VIEW_LEDGER, NULL);
    if (!step->is_of_ledger) {
        api_catch_up(req, VIEW_LIFECYCLE, NULL);
        api_catch_up(req, VIEW_CHAT, NULL);
    }
    if (step->freshness == FRESH_ACCOUNTS) {
        api_catch_up(req, VIEW_ACCOUNTS, NULL);
        api_catch_up(req, VIEW_PRIVATE, NULL);
    }
}

static void run_step(struct api_request *req)
{
    if (req->ex != NULL) { /* else nothing has begun, and the caller asks another home */
        req->home_step->run(req);
    }
}

static void reply_if_large(struct api_request *req)
{
    if (req->home_step == &home_export_user || req->home_step == &home_export_channel) {
        api_reply_large(req, json_incref(req->prepared), "");
    }
}

static const struct api_home_step *step_named(const char *name)
{
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        if (strcmp(steps[i]->name, name) == 0) {
            return steps[i];
        }
    }
    return NULL;
}

static void begin_at_home(struct api_request *req)
{
    req->home_step = step_named(http_path(req->ex) + strlen(PREFIX));
    if (req->home_step == NULL) {
        api_error(req, 503, "unavailable", "this works once all nodes run this version");
        return;
    }
    api_parse_body(req);
    api_name_parse(api_text(req, "name", NULL), req->name);
    api_name_parse(api_text(req, "user", NULL), req->user.name);
    api_name_parse(api_text(req, "who", NULL), req->who.user);
    req->partition = api_number(req, "partition", 0);
    req->who.role = (enum account_role)api_number(req, "role", ACCOUNT_NONE);
    req->user.reused = api_flag(req, "reused", false);
    req->user.created_ms = json_integer_value(json_object_get(req->body, "created_ms"));
    req->body = json_object_get(req->body, "body");
    api_prepare(req, 200, json_object());
    API_STEPS(req, require_home, catch_up, require_home, run_step, require_home, reply_if_large);
}

static bool admit(void *data, struct http_exchange *ex)
{
    const struct api *api = data;
    return node_authorised(api->node, ex);
}

static void handle(void *api, struct http_exchange *ex)
{
    const struct endpoint_call call = {.role = api, .endpoint = &at_home, .ex = ex};
    if (admit(api, ex)) {
        api_request_run(&call, begin_at_home);
    }
}

int api_homes_route(struct api *api, struct error *err)
{
    const struct http_route route = {.method = "POST",
                                     .path = PREFIX,
                                     .prefix = true,
                                     .body_max = QUESTION_MAX,
                                     .handler = handle,
                                     .data = api,
                                     .admit = admit};
    return node_routes(api->node, &route, 1, err);
}

/* --- Asking --- */

enum use { USE_ONE, USE_ONE_IF_REACHED, USE_AS_ANSWER, USE_ALL, USE_REACHABLE };

struct api_survey;

/* One partition. */
struct question {
    struct api_survey *survey;
    uint32_t partition;
    uint32_t first_home, home; /* partitions of the homes: the first one asked, and the present */
    struct home_call *call;
};

struct api_survey {
    struct api_request *req;
    const struct api_home_step *step;
    enum use use;
    char name[NAME_LEN_MAX + 1];
    char path[TARGET_MAX];
    uint32_t next, end; /* partitions that are left */
    const bool *wanted; /* by partition; NULL: all of them */
    unsigned n_open;
    bool may_have_run; /* at a home that has not answered */
    struct question questions[AT_ONCE];
    json_t *answers;
    /* Of the first failure, or else of the last answer */
    uint32_t partition;
    int status;
    json_t *answer;
};

static bool is_success(int status)
{
    return status >= 200 && status < 300;
}

static struct http_body *pack_question(const struct question *q)
{
    const struct api_request *req = q->survey->req;
    json_t *json =
        json_pack("{s:i, s:s, s:s, s:I, s:b, s:s, s:i, s:O*}", "partition", (int)q->partition,
                  "name", q->survey->name, "user", req->user.name, "created_ms",
                  (json_int_t)req->user.created_ms, "reused", req->user.reused, "who",
                  req->who.user, "role", (int)req->who.role, "body", req->body);
    char *text = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    return text != NULL ? http_body_new((uint8_t *)text, strlen(text)) : NULL;
}

static void on_answer(void *data, int status, struct http_body *body);

static int send_question(struct question *q)
{
    const struct api_survey *s = q->survey;
    const struct home_request request = {.partition = q->home,
                                         .method = "POST",
                                         .path = s->path,
                                         .body = pack_question(q),
                                         .is_repeatable = !s->step->calls_provider,
                                         .try_ms = s->step->is_slow ? SLOW_MS : QUICK_MS,
                                         .response_max = ANSWER_MAX};
    if (request.body == NULL) {
        return WEIR_ENOMEM;
    }
    int rc = home_call(s->req->node, &request, on_answer, q, &q->call);
    http_body_unref(request.body);
    return rc;
}

/* A partition of the ledger has several sets of homes. The first follows the last. */
static uint32_t next_home(const struct question *q, uint32_t home)
{
    const struct api_request *req = q->survey->req;
    return (home + count_partitions(req, q->survey->step)) % homes_partitions(req->node->homes);
}

/* For a channel, its own homes: they get the next requests about it, and have its changes first. */
static uint32_t nearest_home(const struct question *q)
{
    const struct homes *homes = q->survey->req->node->homes;
    uint32_t step = count_partitions(q->survey->req, q->survey->step);
    if (q->survey->use < USE_ALL && q->survey->name[0] != '\0') {
        return homes_partition(homes, q->survey->name);
    }
    for (uint32_t p = q->partition; p < homes_partitions(homes); p += step) {
        if (homes_serves(homes, p)) {
            return p;
        }
    }
    return q->partition % homes_partitions(homes);
}

static void note_answer(struct question *q, int status, json_t *json)
{
    struct api_survey *s = q->survey;
    if (is_success(status)) {
        (void)json_array_set(s->answers, q->partition, json);
    } else if (status < 0 && s->use == USE_REACHABLE) {
        s->req->is_incomplete = true;
        return;
    } else if (status < 0 && s->use == USE_ONE_IF_REACHED) {
        return;
    }
    if (is_success(s->status)) {
        s->partition = q->partition;
        s->status = status;
        s->answer = json;
    }
}

static void ask_next(struct question *q)
{
    struct api_survey *s = q->survey;
    while (s->next < s->end && !s->req->answered) {
        q->partition = s->next++;
        if (s->wanted != NULL && !s->wanted[q->partition]) {
            continue;
        }
        q->home = q->first_home = nearest_home(q);
        int rc = send_question(q);
        if (rc == 0) {
            s->n_open++;
            return;
        }
        note_answer(q, rc, NULL);
    }
}

/* `unavailable` tells a client that nothing was stored. */
static const char *failure_code(const struct api_survey *s)
{
    const struct http_exchange *ex = s->req->ex;
    bool is_read = ex != NULL && strcmp(http_method(ex), "GET") == 0;
    return s->may_have_run && !is_read ? "unknown_outcome" : "unavailable";
}

static void conclude(struct api_survey *s)
{
    struct api_request *req = s->req;
    req->survey = NULL;
    req->remote = s->use < USE_ALL ? s->answer : s->answers;
    if (req->api->stopping) {
        (void)api_check(req, WEIR_ECLOSED, "request");
    } else if (s->status < 0) {
        api_error(req, 503, failure_code(s),
                  "no home of partition %u answers (%s); `weir cluster` shows its nodes",
                  s->partition, error_name(s->status));
    } else if (!is_success(s->status) || s->use == USE_AS_ANSWER) {
        api_reply(req, s->status, json_incref(s->answer));
    }
    api_resume(req);
}

static void on_answer(void *data, int status, struct http_body *body)
{
    struct question *q = data;
    struct api_survey *s = q->survey;
    json_t *json = NULL;
    q->call = NULL;
    s->may_have_run = s->may_have_run || status == WEIR_EUNKNOWN;
    if (status < 0 && next_home(q, q->home) != q->first_home) {
        q->home = next_home(q, q->home);
        if (send_question(q) == 0) {
            return;
        }
    }
    if (status > 0 && body != NULL) {
        json = api_own_json(s->req, json_loadb((const char *)body->data, body->len, 0, NULL));
    }
    note_answer(q, status > 0 && json == NULL ? WEIR_EPROTO : status, json);
    s->n_open--;
    ask_next(q);
    if (s->n_open == 0) {
        conclude(s);
    }
}

void api_cancel_asking(struct api_request *req)
{
    if (req->survey == NULL) {
        return;
    }
    for (unsigned i = 0; i < AT_ONCE; i++) {
        home_call_cancel(req->survey->questions[i].call);
    }
    conclude(req->survey);
}

/* False: the query is too long to be passed on. */
static bool make_path(struct api_survey *s)
{
    char target[TARGET_MAX] = "";
    if (s->req->ex != NULL && http_target(s->req->ex, target, sizeof(target)) < 0) {
        return false;
    }
    return str_format(s->path, sizeof(s->path), PREFIX "%s%s", s->step->name,
                      target + strcspn(target, "?"));
}

struct partitions {
    uint32_t first, end;
    const bool *wanted; /* as in the survey */
};

static struct partitions only(uint32_t partition)
{
    return (struct partitions){.first = partition, .end = partition + 1};
}

static void start_survey(struct api_request *req, const struct api_home_step *step, enum use use,
                         const char *name, struct partitions asked)
{
    struct api_survey *s = api_alloc(req, sizeof(*s));
    json_t *answers = api_own_json(req, json_array());
    bool is_known = homes_are_divided(req->node->homes) && count_partitions(req, step) > 0;
    int rc = is_known ? 0 : WEIR_EUNAVAILABLE;
    for (uint32_t i = 0; rc == 0 && use >= USE_ALL && i < asked.end; i++) {
        rc = json_array_append_new(answers, json_null()) == 0 ? 0 : WEIR_ENOMEM;
    }
    if (!api_check(req, rc, "homes")) {
        return;
    }
    *s = (struct api_survey){.req = req,
                             .step = step,
                             .use = use,
                             .next = asked.first,
                             .end = asked.end,
                             .wanted = asked.wanted,
                             .answers = answers,
                             .status = 200};
    if (!make_path(s)) {
        api_error(req, 414, "too_big", "The address is too long.");
        return;
    }
    if (!api_wait(req)) {
        return;
    }
    req->survey = s;
    text_copy(s->name, sizeof(s->name), name);
    for (unsigned i = 0; i < AT_ONCE; i++) {
        s->questions[i].survey = s;
        ask_next(&s->questions[i]);
    }
    if (s->n_open == 0) {
        conclude(s);
    }
}

void api_ask_home(struct api_request *req, const struct api_home_step *step, const char *channel)
{
    start_survey(req, step, USE_ONE, channel, only(partition_of(req, step, channel)));
}

void api_try_home(struct api_request *req, const struct api_home_step *step, const char *channel)
{
    start_survey(req, step, USE_ONE_IF_REACHED, channel, only(partition_of(req, step, channel)));
}

/* A home's request is never handed on: the caller has the next home. */
static void hand_over(struct api_request *req, const struct api_home_step *step, const char *name,
                      uint32_t partition)
{
    if (req->home_step != NULL) {
        api_error(req, HOME_MISDIRECTED, "misdirected", "this node is no home of partition %u",
                  partition);
    } else {
        home_count_forwarded();
        start_survey(req, step, USE_AS_ANSWER, name, only(partition));
    }
}

bool api_hand_to_home(struct api_request *req, const struct api_home_step *step,
                      const char *channel)
{
    if (!name_valid(channel) || node_serves_channel(req->node, channel)) {
        return false;
    }
    if (req->home_step != NULL && step->is_of_ledger &&
        node_serves(req->node, VIEW_LEDGER, partition_of(req, step, channel))) {
        return false;
    }
    hand_over(req, step, channel, partition_of(req, step, channel));
    return true;
}

bool api_hand_to_partition(struct api_request *req, const struct api_home_step *step,
                           uint32_t partition)
{
    if (!api_is_divided(req) || partition >= count_partitions(req, step) ||
        node_serves(req->node, VIEW_LEDGER, partition)) {
        return false;
    }
    hand_over(req, step, "", partition);
    return true;
}

bool api_hand_to_directory(struct api_request *req)
{
    if (req->ex != NULL && !directory_forward(req->node, req->ex)) {
        return false;
    }
    req->ex = NULL;
    req->answered = true;
    return true;
}

static bool ask_each(struct api_request *req, const struct api_home_step *step, enum use use)
{
    if (!api_is_divided(req) || req->home_step != NULL) {
        return false;
    }
    start_survey(req, step, use, req->name,
                 (struct partitions){.end = count_partitions(req, step)});
    return true;
}

bool api_ask_partitions(struct api_request *req, const struct api_home_step *step)
{
    return ask_each(req, step, USE_ALL);
}

bool api_ask_reachable(struct api_request *req, const struct api_home_step *step)
{
    return ask_each(req, step, USE_REACHABLE);
}

void api_ask_homes_of(struct api_request *req, const struct api_home_step *step,
                      const json_t *channels)
{
    uint32_t n = count_partitions(req, step);
    bool *wanted = api_alloc(req, n * sizeof(*wanted));
    if (wanted == NULL) {
        return;
    }
    for (size_t i = 0; n > 0 && i < json_array_size(channels); i++) {
        wanted[partition_of(req, step, json_string_value(json_array_get(channels, i)))] = true;
    }
    start_survey(req, step, USE_REACHABLE, req->name,
                 (struct partitions){.end = n, .wanted = wanted});
}

json_t *api_joined(const struct api_request *req, const char *member)
{
    json_t *all = json_array();
    for (size_t i = 0; all != NULL && i < json_array_size(req->remote); i++) {
        json_t *part = json_object_get(json_array_get(req->remote, i), member);
        if (part != NULL && json_array_extend(all, part) != 0) {
            json_decref(all);
            return NULL;
        }
    }
    return all;
}

/* --- Lists: by partition, then in the order of the home --- */

struct joined_list {
    json_t *items;
    const char *second;
    bool has_more;
};

static int add_joined(struct api_list *list)
{
    const struct joined_list *joined = list->state;
    while ((size_t)list->from < json_array_size(joined->items)) {
        json_t *item = json_array_get(joined->items, (size_t)list->from++);
        const char *channel = json_string_value(json_object_get(item, "channel"));
        const char *second = json_string_value(json_object_get(item, joined->second));
        char cursor[API_CURSOR_MAX];
        (void)snprintf(cursor, sizeof(cursor), "%s%s%s", channel != NULL ? channel : "",
                       second != NULL ? "/" : "", second != NULL ? second : "");
        int rc = api_list_add(list, json_incref(item), cursor);
        if (rc != 0) {
            return rc;
        }
    }
    list->more = joined->has_more;
    return 0;
}

/* A partition with more items has sent a whole page, so no item of a later one is listed. */
void api_list_answers(struct api_request *req, const char *what, const char *second)
{
    struct joined_list *joined = api_alloc(req, sizeof(*joined));
    json_t *items = api_own_json(req, api_joined(req, what));
    (void)api_check(req, items != NULL ? 0 : WEIR_ENOMEM, what);
    struct api_list *list = api_list_paged(req, what, add_joined);
    if (list == NULL) {
        return;
    }
    *joined = (struct joined_list){.items = items, .second = second};
    for (size_t i = 0; i < json_array_size(req->remote); i++) {
        const json_t *next = json_object_get(json_array_get(req->remote, i), "next");
        joined->has_more = joined->has_more || json_is_string(next);
    }
    list->state = joined;
}

static int add_nothing(struct api_list *list)
{
    (void)list;
    return 0;
}

void api_list_in_partition(struct api_list *list)
{
    const struct api_request *req = list->req;
    char channel[API_CURSOR_MAX];
    if (req->home_step == NULL || list->cursor[0] == '\0') {
        return;
    }
    (void)snprintf(channel, sizeof(channel), "%.*s", (int)strcspn(list->cursor, "/"), list->cursor);
    uint32_t partition = partition_of(req, req->home_step, channel);
    if (partition < req->partition) {
        list->cursor[0] = '\0';
    } else if (partition > req->partition) {
        list->step = add_nothing;
    }
}

/* --- All nodes --- */

uint32_t api_nodes_end(const struct node *node)
{
    return node->config->n_nodes + homes_fronts(node->homes);
}

const struct config_node *api_node_at(const struct node *node, uint32_t index)
{
    const struct config *config = node->config;
    if (index < config->n_nodes) {
        return config->nodes[index].standing != CONFIG_NODE_GONE ? &config->nodes[index] : NULL;
    }
    const struct front_node *front = homes_front_at(node->homes, index - config->n_nodes);
    for (uint32_t i = 0; front != NULL && i < config->n_nodes; i++) {
        if (config->nodes[i].id == front->node.id &&
            config->nodes[i].standing != CONFIG_NODE_GONE) {
            return NULL;
        }
    }
    return front != NULL ? &front->node : NULL;
}
