/* The caller's side of homes.h. */
#include "nodes/api/homes.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/http/budget.h"
#include "net/json/text.h"
#include "nodes/api/list.h"
#include "nodes/homes/homes.h"
#include "nodes/runtime/json/reader.h"
#include "nodes/services/directory/directory.h"
#include "nodes/services/forwarding/forward.h"
#include "proto/calls/api.pb-c.h"

#define TARGET_MAX 8192 /* the longest request line */
#define SLOW_MS    56000

enum use { USE_ONE, USE_ONE_IF_REACHED, USE_AS_ANSWER, USE_ALL, USE_REACHABLE };

struct step_result {
    bool is_skipped;
    int status; /* of HTTP, or an error; 0: it does not count */
    struct json_reader reader;
};

struct step_calls {
    struct api_request *req;
    struct http_payer payer; /* for the homes' work, if the client leaves meanwhile */
    Weir__ApiStepRequest request;
    char target[TARGET_MAX];
    enum use use;
    bool may_have_run; /* at a home that has not replied */
    json_t *answers;
    uint32_t n_results;
    struct step_result results[]; /* one, or by partition */
};

/* --- Replies --- */

static void note_reply(void *data, uint32_t index, int rc, const void *message)
{
    const Weir__ApiStepReply *reply = message;
    struct step_calls *s = data;
    struct api_request *req = s->req;
    struct step_result *result = &s->results[index];
    bool is_optional = s->use == USE_REACHABLE || s->use == USE_ONE_IF_REACHED;
    s->may_have_run |= rc == WEIR_EUNKNOWN;
    req->may_have_stored |= s->may_have_run;
    req->may_have_acted |= rc == 0 && reply->may_have_acted;
    if (is_optional && (rc != 0 || reply->status == 503)) {
        req->is_incomplete |= s->use == USE_REACHABLE;
        return;
    }
    if (rc != 0 || reply->status < 200 || reply->status > 599 || reply->json.len == 0) {
        result->status = rc != 0 ? rc : WEIR_EPROTO;
        return;
    }
    char *text = api_own(req, strndup((const char *)reply->json.data, reply->json.len), free);
    json_t *answer = json_object();
    if (json_array_set_new(s->answers, index, answer) != 0 || text == NULL) {
        result->status = WEIR_ENOMEM;
        return;
    }
    result->status = (int)reply->status;
    result->reader = json_reader_of(text, strlen(text), answer);
    api_charge(req, env_now_ns(req->node->env) - reply->work_ns);
    if (req->ex == NULL) {
        http_payer_charge(s->payer, reply->work_ns);
    }
}

static void note_only_reply(void *data, int rc, const void *reply)
{
    note_reply(data, 0, rc, reply);
}

/* False: the request is answered. Jobs have no client, so this can't use api_yield. */
static bool parse_replies(struct step_calls *s)
{
    struct api_request *req = s->req;
    uint64_t began_ns = env_now_ns(req->node->env);
    for (uint32_t i = 0; i < s->n_results;) {
        struct step_result *result = &s->results[i];
        const int rc = result->status > 0 ? json_reader_step(&result->reader) : 0;
        if (rc < 0) {
            result->status = rc;
        } else if (rc == 0) {
            i++;
        } else if (env_now_ns(req->node->env) - began_ns >= SCHEDULER_TURN_NS) {
            api_charge(req, began_ns);
            if (!api_sleep(req, 0)) {
                return false;
            }
            began_ns = env_now_ns(req->node->env);
        }
    }
    api_charge(req, began_ns);
    return true;
}

/* `unavailable` tells a client that nothing was stored. */
static const char *failure_code(const struct step_calls *s)
{
    bool is_read = s->req->ex != NULL && strcmp(http_method(s->req->ex), "GET") == 0;
    return s->may_have_run && !is_read ? "unknown_outcome" : "unavailable";
}

/* Returns the array of answers. NULL: the request is answered. */
static json_t *conclude(struct step_calls *s)
{
    struct api_request *req = s->req;
    if (req->answered || !parse_replies(s)) {
        return NULL;
    }
    for (uint32_t i = 0; i < s->n_results && !req->answered; i++) {
        int status = s->results[i].status;
        if (status < 0) {
            api_error(req, 503, failure_code(s),
                      "no home of partition %u answers (%s); `weir cluster` shows its nodes",
                      s->request.partition + i, error_name(status));
        } else if (status >= 300 || s->use == USE_AS_ANSWER) {
            api_reply(req, status, json_incref(json_array_get(s->answers, i)));
        }
    }
    return req->answered ? NULL : s->answers;
}

/* --- Calls --- */

static void fill_request(struct api_request *req, const struct api_home_step *step,
                         struct step_calls *s)
{
    Weir__ApiStepRequest *m = &s->request;
    weir__api_step_request__init(m);
    m->step = message_text(step->name);
    m->topic_partitions = api_step_partitions(req, step);
    m->wait_ms = step->is_slow ? SLOW_MS : 0;
    m->at_most_once = step->calls_provider;
    m->name = req->name;
    m->user = req->user.name;
    m->created_ms = req->user.created_ms;
    m->reused = req->user.reused;
    m->who = req->who.user;
    m->role = req->who.role;
    m->body = api_own(req, json_to_text(req->body, JSON_COMPACT), free);
    if (req->body != NULL && m->body == NULL) {
        (void)api_check(req, WEIR_ENOMEM, "homes");
    }
    if (req->ex != NULL && http_target(req->ex, s->target, sizeof(s->target)) < 0) {
        api_error(req, 414, "too_big", "The address is too long.");
    }
    m->query = s->target + strcspn(s->target, "?");
}

/* NULL: it was answered. */
static struct step_calls *prepare(struct api_request *req, const struct api_home_step *step,
                                  enum use use)
{
    uint32_t n_partitions = api_step_partitions(req, step);
    if (!homes_are_known(req->node->homes) || n_partitions == 0) {
        (void)api_check(req, WEIR_EUNAVAILABLE, "homes");
        return NULL;
    }
    uint32_t n = use >= USE_ALL ? n_partitions : 1;
    struct step_calls *s = api_alloc(req, sizeof(*s) + n * sizeof(s->results[0]));
    if (s == NULL) {
        return NULL;
    }
    s->req = req;
    s->payer = http_payer_of(req->ex);
    s->use = use;
    s->answers = api_own_json(req, json_array());
    for (; s->n_results < n; s->n_results++) {
        if (json_array_append_new(s->answers, json_null()) != 0) {
            (void)api_check(req, WEIR_ENOMEM, "homes");
        }
    }
    fill_request(req, step, s);
    return req->answered ? NULL : s;
}

static json_t *call_one(struct api_request *req, const struct api_home_step *step, enum use use,
                        const char *name, uint32_t partition)
{
    struct step_calls *s = prepare(req, step, use);
    if (s == NULL) {
        return NULL;
    }
    s->request.name = message_text(name);
    s->request.partition = partition;
    api_call_with(req, NULL, &s->request.base, note_only_reply, s);
    return json_array_get(conclude(s), 0);
}

json_t *api_ask_home(struct api_request *req, const struct api_home_step *step, const char *channel)
{
    return call_one(req, step, USE_ONE, channel, homes_partition(req->node->homes, channel));
}

json_t *api_try_home(struct api_request *req, const struct api_home_step *step, const char *channel)
{
    return call_one(req, step, USE_ONE_IF_REACHED, channel,
                    homes_partition(req->node->homes, channel));
}

/* A home's request is never handed on: the caller has the next home. */
static void hand_over(struct api_request *req, const struct api_home_step *step, const char *name,
                      uint32_t partition)
{
    if (req->home_step != NULL) {
        api_reply(req, API_MISDIRECTED, NULL);
        return;
    }
    home_count_forwarded();
    (void)call_one(req, step, USE_AS_ANSWER, name, partition);
}

bool api_hand_to_home(struct api_request *req, const struct api_home_step *step,
                      const char *channel)
{
    if (!name_valid(channel) || node_serves_channel(req->node, channel)) {
        return false;
    }
    if (req->home_step != NULL && step->is_of_ledger &&
        node_serves(req->node, VIEW_LEDGER, views_partition(req->views, VIEW_LEDGER, channel))) {
        return false;
    }
    hand_over(req, step, channel, homes_partition(req->node->homes, channel));
    return true;
}

bool api_hand_to_partition(struct api_request *req, const struct api_home_step *step,
                           enum view_topic topic, uint32_t partition)
{
    if (node_serves(req->node, topic, partition)) {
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

static bool wants_partition(void *data, uint32_t partition)
{
    const struct step_calls *s = data;
    return !s->req->answered && !s->results[partition].is_skipped;
}

/* `s` may be NULL. */
static json_t *call_each(struct step_calls *s)
{
    if (s == NULL) {
        return NULL;
    }
    assert(!api_is_at_home(s->req));
    const struct fanout_events events = {.data = s, .wants = wants_partition, .each = note_reply};
    return api_fanout(s->req, &s->request.base, events) ? conclude(s) : NULL;
}

json_t *api_ask_partitions(struct api_request *req, const struct api_home_step *step)
{
    return call_each(prepare(req, step, USE_ALL));
}

json_t *api_ask_reachable(struct api_request *req, const struct api_home_step *step)
{
    return call_each(prepare(req, step, USE_REACHABLE));
}

/* Other clients would take a part for the whole. Open pages of released versions don't send
 * `partial`, but show `incomplete` in a user's own lists. */
static bool accepts_partial_list(struct api_request *req)
{
    bool is_own_page = req->who.session && req->endpoint->right == API_USER;
    static const struct field partial = PARTIAL_FIELD;
    const json_t *value = api_query_field(req, &partial);
    return value != NULL ? json_integer_value(value) == 1
                         : is_own_page && api_needs_other_homes(req);
}

static enum use use_for_list(struct api_request *req)
{
    return accepts_partial_list(req) ? USE_REACHABLE : USE_ALL;
}

json_t *api_gather(struct api_request *req, const struct api_home_step *step)
{
    return call_each(prepare(req, step, use_for_list(req)));
}

/* As `prepare`, but it skips each partition. */
static struct step_calls *prepare_for_some(struct api_request *req,
                                           const struct api_home_step *step, enum use use)
{
    struct step_calls *s = prepare(req, step, use);
    if (s == NULL) {
        return NULL;
    }
    assert(s->n_results > 0);
    for (uint32_t i = 0; i < s->n_results; i++) {
        s->results[i].is_skipped = true;
    }
    return s;
}

static json_t *call_homes_of(struct api_request *req, const struct api_home_step *step,
                             enum use use, const json_t *channels)
{
    struct step_calls *s = prepare_for_some(req, step, use);
    if (s == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < json_array_size(channels); i++) {
        const char *channel = json_string_value(json_array_get(channels, i));
        s->results[homes_partition(req->node->homes, channel) % s->n_results].is_skipped = false;
    }
    return call_each(s);
}

json_t *api_ask_homes_of(struct api_request *req, const struct api_home_step *step,
                         const json_t *channels)
{
    return call_homes_of(req, step, use_for_list(req), channels);
}

json_t *api_try_homes_of(struct api_request *req, const struct api_home_step *step,
                         const json_t *channels)
{
    return call_homes_of(req, step, USE_REACHABLE, channels);
}

json_t *api_try_partitions(struct api_request *req, const struct api_home_step *step,
                           const json_t *partitions)
{
    struct step_calls *s = prepare_for_some(req, step, USE_REACHABLE);
    if (s == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < json_array_size(partitions); i++) {
        const size_t partition = (size_t)json_integer_value(json_array_get(partitions, i));
        s->results[partition % s->n_results].is_skipped = false;
    }
    return call_each(s);
}

bool api_needs_other_homes(const struct api_request *req)
{
    for (uint32_t i = 0; i < homes_partitions(req->node->homes); i++) {
        if (!homes_serves(req->node->homes, i)) {
            return true;
        }
    }
    return false;
}

json_t *api_joined(const json_t *answers, const char *member)
{
    json_t *all = json_array();
    for (size_t i = 0; all != NULL && i < json_array_size(answers); i++) {
        json_t *part = json_object_get(json_array_get(answers, i), member);
        if (part != NULL && json_array_extend(all, part) != 0) {
            json_decref(all);
            return NULL;
        }
        (void)json_array_clear(part); /* so a long answer can free its items in slices */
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
        (void)json_array_set_new(joined->items, (size_t)list->from - 1, json_null());
        if (rc != 0) {
            return rc;
        }
    }
    list->more = joined->has_more;
    return 0;
}

/* A partition with more items has sent a whole page, so no item of a later one is listed. */
void api_list_answers(struct api_request *req, const json_t *answers, const char *what,
                      const char *second)
{
    json_t *items = api_own_json(req, api_joined(answers, what));
    (void)api_check(req, items != NULL ? 0 : WEIR_ENOMEM, what);
    struct api_list *list = api_list_new_paged(req, what, add_joined);
    if (list == NULL) {
        return;
    }
    struct joined_list joined = {.items = items, .second = second};
    for (size_t i = 0; i < json_array_size(answers); i++) {
        const json_t *next = json_object_get(json_array_get(answers, i), "next");
        joined.has_more = joined.has_more || json_is_string(next);
    }
    list->state = &joined;
    api_list_send(list);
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
    uint32_t partition = homes_partition(req->node->homes, channel) % req->n_partitions;
    if (partition < req->partition) {
        list->cursor[0] = '\0';
    } else if (partition > req->partition) {
        list->step = add_nothing;
    }
}
