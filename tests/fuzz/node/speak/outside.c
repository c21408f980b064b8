/* Outside services. It replaces net/transfer/thread.c: each request gets the newest scripted answer
 * whose subject is a part of its URL. */
#include <string.h>

#include "net/transfer/thread.h"
#include "speak/protocol.h"

#define SCRIPTED_MAX 1000

static json_t *scripted, *newest_request;

void answers_add(json_t *answers, json_t *step)
{
    (void)json_array_insert(answers, 0, step);
    (void)json_array_remove(answers, SCRIPTED_MAX);
}

json_t *answers_find(json_t *answers, const char *request)
{
    for (size_t i = 0; i < json_array_size(answers); i++) {
        const char *part = json_string_value(step_subject(json_array_get(answers, i)));
        if (part != NULL && strstr(request, part) != NULL) {
            return json_array_get(answers, i);
        }
    }
    return NULL;
}

static void answer(struct transfer *t)
{
    json_t *step = answers_find(scripted, t->url);
    json_decref(newest_request);
    newest_request = value_of_bytes(t->body.data, t->body.len);
    value_put_text(&t->answer, json_object_get(step, "body"));
    transfer_curl_close(t, step != NULL && bytes_error(&t->answer) == 0 ? CURLE_OK
                                                                        : CURLE_COULDNT_CONNECT);
    t->status = step != NULL ? (long)get_up_to(step, "status", 200, 999) : 0;
}

bool transfer_thread_start(struct transfer_thread *thread, struct env *env,
                           void (*tried)(struct env_post *done))
{
    *thread = (struct transfer_thread){.env = env, .tried = tried};
    return true;
}

void transfer_thread_add(struct transfer_thread *thread, struct transfer *transfer)
{
    if (transfer_curl_open(transfer)) {
        answer(transfer);
    }
    env_post(thread->env, &transfer->done, thread->tried);
}

void transfer_thread_check_aborted(struct transfer_thread *thread)
{
    (void)thread;
}

void transfer_thread_stop(struct transfer_thread *thread, void (*cb)(struct env_post *ended),
                          void *data)
{
    thread->ended.data = data;
    if (cb != NULL) {
        env_post(thread->env, &thread->ended, cb);
    }
}

void transfer_thread_join(struct transfer_thread *thread)
{
    (void)thread;
}

/* The step's answer is the body of the newest request, such as a mail with a link. */
static json_t *act(json_t *step)
{
    answers_add(scripted, step);
    return json_incref(newest_request);
}

static void begin(void)
{
    json_decref(scripted);
    scripted = json_array();
}

const struct protocol protocol_outside = {.name = "outside", .act = act, .site_begins = begin};
