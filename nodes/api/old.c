/* The functions of handlers that are still lists of steps. */
#include "net/transfer.h"
#include "nodes/api/homes.h"
#include "nodes/api/list.h"
#include "nodes/api/slices.h"

void *api_old_state(struct api_request *req, size_t size)
{
    req->state = api_alloc(req, size);
    return req->state;
}

void api_old_await_rules(struct api_request *req)
{
    api_await_rules(req);
}

static bool ask_each(struct api_request *req, const struct api_home_step *step,
                     json_t *(*ask)(struct api_request *req, const struct api_home_step *step))
{
    if (api_is_at_home(req)) {
        return false;
    }
    req->remote = ask(req, step);
    return true;
}

bool api_old_ask_partitions(struct api_request *req, const struct api_home_step *step)
{
    return ask_each(req, step, api_ask_partitions);
}

bool api_old_ask_reachable(struct api_request *req, const struct api_home_step *step)
{
    return ask_each(req, step, api_ask_reachable);
}

bool api_old_gather(struct api_request *req, const struct api_home_step *step)
{
    return ask_each(req, step, api_gather);
}

void api_old_fetch(struct api_request *req, struct transfer *transfer)
{
    struct api_fetched fetched;
    api_fetch(req, transfer, &fetched);
    req->remote_status = fetched.status;
    req->remote = fetched.json;
}

void api_old_fetch_with(struct api_request *req, struct transfer *t, transfer_cb cb)
{
    if (t != NULL) {
        t->data = req;
    }
    req->remote = NULL;
    req->remote_status = transfer_start(t, cb);
    if (req->remote_status == 0 && !api_wait(req)) {
        transfer_cancel(t);
    }
}

void api_old_take_fetched(struct api_request *req, struct transfer *t)
{
    api_count_payment_request(t);
    req->remote_status = t->error != 0 ? t->error : (int)t->status;
    req->remote =
        api_own_json(req, json_loadb((const char *)t->answer.data, t->answer.len, 0, NULL));
}

void api_old_call(struct api_request *req, const struct config_node *to,
                  const ProtobufCMessage *request, call_cb cb)
{
    struct api_called called;
    if (api_call(req, to, request, &called) && api_wait(req)) {
        cb(req, called.rc, called.reply);
    }
}

void api_old_fanout(struct api_request *req, const ProtobufCMessage *request,
                    struct fanout_events events)
{
    events.data = req;
    api_fanout(req, request, events);
}

void api_old_in_slices(struct api_request *req, api_step self,
                       bool (*next)(struct api_request *req))
{
    (void)self;
    bool has_more = true;
    while (has_more && !req->answered) {
        has_more = next(req);
        api_yield(req);
    }
}

static void send_list(struct api_request *req)
{
    api_list_send(req->state);
}

static struct api_list *send_next(struct api_request *req, struct api_list *list)
{
    if (list != NULL) {
        req->state = list;
        API_STEPS(req, send_list);
    }
    return list;
}

struct api_list *api_old_list(struct api_request *req, const char *what, char bracket,
                              api_list_step step)
{
    return send_next(req, api_list_new(req, what, bracket, step));
}

struct api_list *api_old_list_paged(struct api_request *req, const char *what, api_list_step step)
{
    return send_next(req, api_list_new_paged(req, what, step));
}
