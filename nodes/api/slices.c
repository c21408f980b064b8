#include "nodes/api/slices.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/runtime/json/dump.h"
#include "nodes/runtime/json/out.h"

#define DEPTH_MAX 4 /* deeper values are written at once */
#define BYTES_MAX (256U << 20)

void api_in_slices(struct api_request *req, api_step self, bool (*next)(struct api_request *req))
{
    uint64_t began_ns = env_now_ns(req->node->env);
    uint64_t took_ns = 0;
    bool has_more = true;
    while (has_more && !req->answered && took_ns < SCHEDULER_TURN_NS) {
        has_more = next(req);
        took_ns = env_now_ns(req->node->env) - began_ns;
    }
    if (!api_is_awaited(req)) {
        (void)api_check(req, WEIR_ECLOSED, "request"); /* nobody waits for the rest */
        return;
    }
    api_charge(req, began_ns);
    if (has_more) {
        API_STEPS(req, self);
        api_sleep(req, 0);
    }
}

/* --- Large answers --- */

struct level {
    json_t *container;
    void *member; /* the next one of an object */
    size_t n_written;
};

struct writer {
    struct bytes out;
    const char *headers;
    struct level levels[DEPTH_MAX];
    unsigned depth;
};

static void put_whole(struct writer *w, const json_t *value)
{
    char *text = json_dump_printable(value);
    if (text == NULL) {
        w->out.error = WEIR_ENOMEM;
        return;
    }
    bytes_put(&w->out, text, strlen(text));
    free(text);
}

static void begin_value(struct writer *w, json_t *value)
{
    if (w->depth == DEPTH_MAX || (!json_is_object(value) && !json_is_array(value))) {
        put_whole(w, value);
        return;
    }
    bytes_put_u8(&w->out, json_is_object(value) ? '{' : '[');
    w->levels[w->depth++] = (struct level){.container = value, .member = json_object_iter(value)};
}

static bool write_next(struct api_request *req)
{
    struct writer *w = req->state;
    struct level *l = &w->levels[w->depth - 1];
    const json_t *element = json_array_get(l->container, l->n_written);
    void *member = l->member;
    if (element == NULL && member == NULL) {
        bytes_put_u8(&w->out, json_is_object(l->container) ? '}' : ']');
        return --w->depth > 0;
    }
    if (l->n_written++ > 0) {
        bytes_put_u8(&w->out, ',');
    }
    if (element != NULL) {
        put_whole(w, element);
        (void)json_array_set_new(l->container, l->n_written - 1, json_null()); /* frees it */
        return true;
    }
    l->member = json_object_iter_next(l->container, member);
    json_put_string(&w->out, json_object_iter_key(member));
    bytes_put_u8(&w->out, ':');
    begin_value(w, json_object_iter_value(member));
    return true;
}

static void write_slice(struct api_request *req)
{
    api_in_slices(req, write_slice, write_next);
}

static void send_written(struct api_request *req)
{
    struct writer *w = req->state;
    if (api_check(req, bytes_error(&w->out), "answer")) {
        api_reply_body(req, http_body_new(w->out.data, w->out.len), w->headers);
        bytes_init(&w->out, 0);
    }
}

static void release_writer(void *data)
{
    struct writer *w = data;
    bytes_close(&w->out);
}

void api_reply_large(struct api_request *req, json_t *object, const char *headers)
{
    (void)api_check(req, api_own_json(req, object) != NULL ? 0 : WEIR_ENOMEM, "answer");
    struct writer *w = api_own(req, api_state(req, sizeof(*w)), release_writer);
    if (w == NULL || req->answered) {
        return;
    }
    w->headers = headers;
    bytes_init(&w->out, BYTES_MAX);
    begin_value(w, object);
    API_STEPS(req, write_slice, send_written);
}
