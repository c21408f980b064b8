/* The records that a running task writes or waits for. */
#include <assert.h>
#include <string.h>

#include "clients/log/together.h"
#include "nodes/runtime/task_queue.h"

#define RETRY_US 1000000

static void resume(struct task *t, int status)
{
    task_step_cb next = t->next;
    t->next = NULL;
    for (; t->n_records > 0; t->n_records--) {
        bytes_close(&t->records++->value);
    }
    if (status != 0 || t->aborted) {
        task_end(t, status != 0 ? status : WEIR_ECLOSED);
    } else {
        next(t);
    }
}

static void send_records(struct env_timer *retry);

/* The next attempt begins with the first record that has failed. */
static void end_attempt(struct task *t, int status)
{
    for (size_t i = 0; i < t->n_sent; i++) {
        if (t->records->status != 0) {
            status = t->records->status;
            break;
        }
        t->write_verdict = t->records->verdict;
        bytes_close(&t->records++->value);
        t->n_records--;
    }
    if (t->n_records == 0 || t->aborted) {
        resume(t, status);
    } else {
        env_timer_start(&t->retry, status != 0 ? RETRY_US : 0, send_records);
    }
}

static void on_written(struct view_submit *submit, int status, enum verdict verdict)
{
    struct task *t = submit->data;
    struct task_record *record = container_of(submit, struct task_record, submit);
    record->status = status;
    record->verdict = verdict;
    if (++t->n_answered == t->n_sent) {
        end_attempt(t, 0);
    }
}

/* True when the record could be stored although an earlier one of its partition is not. */
static bool could_overtake(const struct task *t, const struct task_record *record)
{
    for (size_t i = 0; i < t->n_sent; i++) {
        if (t->records[i].partition == record->partition) {
            return !together_with_last(t->node->client, view_topic_names[t->topic],
                                       record->partition, strlen(record->key) + record->value.len);
        }
    }
    return false;
}

static void send_records(struct env_timer *retry)
{
    struct task *t = retry->data;
    int rc = t->aborted ? WEIR_ECLOSED : 0;
    for (size_t i = 0; rc == 0 && i < t->n_records; i++) {
        rc = bytes_error(&t->records[i].value);
    }
    if (rc != 0) {
        resume(t, rc);
        return;
    }
    t->n_sent = t->n_answered = 0;
    while (rc == 0 && t->n_sent < t->n_records) {
        struct task_record *r = &t->records[t->n_sent];
        r->submit.data = t;
        r->partition = t->n_records > 1 ? views_partition(t->node->views, t->topic, r->key) : 0;
        if (could_overtake(t, r)) {
            break;
        }
        rc = views_submit(t->node->views, t->topic, r->key, r->value.data, r->value.len, &r->submit,
                          on_written);
        t->n_sent += rc == 0;
    }
    if (t->n_sent == 0) {
        end_attempt(t, rc);
    }
}

void task_write_all(struct task *t, enum view_topic topic, struct task_record *records, size_t n,
                    task_step_cb next)
{
    assert(t->phase == TASK_RUNNING && t->next == NULL && n > 0);
    t->next = next;
    t->topic = topic;
    t->records = records;
    t->n_records = n;
    env_timer_start(&t->retry, 0, send_records);
}

void task_write(struct task *t, enum view_topic topic, const char *name,
                const ProtobufCMessage *message, task_step_cb next)
{
    bytes_init(&t->own.value, RECORD_BYTES_MAX);
    record_pack(topic, name, message, &t->own.value, t->own.key);
    task_write_all(t, topic, &t->own, 1, next);
}

static void on_caught_up(struct view_catch_up *catch_up, int status)
{
    resume(catch_up->data, status);
}

void task_catch_up_partition(struct task *t, enum view_topic topic, uint32_t partition,
                             task_step_cb next)
{
    assert(t->phase == TASK_RUNNING && t->next == NULL);
    t->next = next;
    int rc = views_catch_up_partition(t->node->views, topic, partition, &t->catch_up, on_caught_up);
    if (rc != 0) {
        resume(t, rc);
    }
}

void task_catch_up(struct task *t, enum view_topic topic, const char *key, task_step_cb next)
{
    task_catch_up_partition(t, topic, views_partition(t->node->views, topic, key), next);
}
