/* The records that a running task writes or waits for. */
#include <assert.h>
#include <string.h>

#include "clients/log/together.h"
#include "nodes/runtime/await.h"
#include "nodes/runtime/task_queue.h"

#define RETRY_US 1000000

static void on_written(struct view_submit *submit, int status, enum verdict verdict)
{
    struct task_record *record = container_of(submit, struct task_record, submit);
    record->status = status;
    record->verdict = verdict;
    fiber_end_operation(submit->data);
}

/* True when the last record could be stored although an earlier one of its partition is not. */
static bool could_overtake(const struct task *t, enum view_topic topic,
                           const struct task_record *records, size_t last)
{
    const struct task_record *record = &records[last];
    for (size_t i = 0; i < last; i++) {
        if (records[i].partition == record->partition) {
            return !together_with_last(t->node->client, view_topic_names[topic], record->partition,
                                       strlen(record->key) + record->value.len);
        }
    }
    return false;
}

static void start_write(struct task *t, enum view_topic topic, struct task_record *record)
{
    record->status = fiber_begin_operation(t->fiber);
    if (record->status != 0) {
        return;
    }
    record->submit = (struct view_submit){.data = t->fiber};
    const int rc = views_submit(t->node->views, topic, record->key, record->value.data,
                                record->value.len, &record->submit, on_written);
    if (rc != 0) {
        on_written(&record->submit, rc, VERDICT_OK);
    }
}

/* Sends as many of the first records as can keep their order, and returns their number. */
static size_t attempt(struct task *t, enum view_topic topic, struct task_record *records, size_t n)
{
    size_t n_sent = 0;
    while (n_sent < n) {
        struct task_record *record = &records[n_sent];
        record->partition = n > 1 ? views_partition(t->node->views, topic, record->key) : 0;
        if (could_overtake(t, topic, records, n_sent)) {
            break;
        }
        start_write(t, topic, record);
        n_sent++;
        if (record->status != 0) {
            break;
        }
    }
    fiber_await("record");
    return n_sent;
}

/* Each attempt begins with the first record that has failed. */
static int write_until_stored(struct task *t, enum view_topic topic, struct task_record *records,
                              size_t n)
{
    size_t n_stored = 0;
    while (n_stored < n) {
        const size_t end = n_stored + attempt(t, topic, &records[n_stored], n - n_stored);
        while (n_stored < end && records[n_stored].status == 0) {
            t->write_verdict = records[n_stored++].verdict;
        }
        const int rc = n_stored < end ? fiber_sleep(RETRY_US) : 0;
        if (rc != 0) {
            return rc;
        }
    }
    return fiber_is_cancelled() ? WEIR_ECLOSED : 0;
}

static int first_packing_error(const struct task_record *records, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (bytes_error(&records[i].value) != 0) {
            return bytes_error(&records[i].value);
        }
    }
    return 0;
}

int task_write_all(struct task *t, enum view_topic topic, struct task_record *records, size_t n)
{
    assert(t->fiber == fiber_current() && n > 0);
    int rc = first_packing_error(records, n);
    if (rc == 0) {
        rc = write_until_stored(t, topic, records, n);
    }
    for (size_t i = 0; i < n; i++) {
        bytes_close(&records[i].value);
    }
    return rc;
}

int task_write(struct task *t, enum view_topic topic, const char *name,
               const ProtobufCMessage *message)
{
    struct task_record record = {0};
    bytes_init(&record.value, RECORD_BYTES_MAX);
    record_pack(topic, name, message, &record.value, record.key);
    return task_write_all(t, topic, &record, 1);
}

int task_catch_up_partition(struct task *t, enum view_topic topic, uint32_t partition)
{
    assert(t->fiber == fiber_current());
    const int rc = await_catch_up(t->node->views, topic, partition);
    return rc == 0 && fiber_is_cancelled() ? WEIR_ECLOSED : rc;
}

int task_catch_up(struct task *t, enum view_topic topic, const char *key)
{
    return task_catch_up_partition(t, topic, views_partition(t->node->views, topic, key));
}
