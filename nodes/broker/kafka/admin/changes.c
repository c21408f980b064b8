#include "nodes/broker/kafka/admin/changes.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

#define MESSAGE_MAX    512 /* a topic's name, and a sentence */
#define TIMEOUT_MS_MAX 300000

void admin_refuse(struct admin_entry entry, enum kafka_error code, const char *fmt, ...)
{
    char text[MESSAGE_MAX];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    /* A quoted name may be cut inside a character, and clients fail on invalid UTF-8. */
    for (char *at = text; *at != '\0'; at++) {
        if (!isascii((unsigned char)*at)) {
            *at = '?';
        }
    }
    *entry.error_code = (int16_t)code;
    *entry.error_message = kafka_arena_strdup(&entry.request->arena, text);
}

static const char *right_name(enum access_operation operation)
{
    switch (operation) {
    case ACCESS_CREATE:
        return "Create";
    case ACCESS_DELETE:
        return "Delete";
    case ACCESS_ALTER:
        return "Alter";
    case ACCESS_ALTER_CONFIGS:
        return "AlterConfigs";
    default:
        return "DescribeConfigs";
    }
}

bool admin_may(struct admin_entry entry, enum access_operation operation, const char *topic)
{
    const struct kafka_request *r = entry.request;
    if (kafka_allows(r, operation, ACCESS_TOPIC, topic)) {
        return true;
    }
    if (topic_name_is_own(topic) && operation != ACCESS_DESCRIBE_CONFIGS) {
        admin_refuse(entry, KAFKA_TOPIC_AUTHORIZATION_FAILED,
                     "the name '%s' is reserved for Weir's own topics, which clients can't change",
                     topic);
        return false;
    }
    /* As in Kafka, these two rights on the cluster cover all topics. */
    if ((operation == ACCESS_CREATE || operation == ACCESS_DELETE) &&
        kafka_allows(r, operation, ACCESS_CLUSTER, "")) {
        return true;
    }
    admin_refuse(entry, KAFKA_TOPIC_AUTHORIZATION_FAILED, "the right %s is missing for topic '%s'",
                 right_name(operation), topic);
    return false;
}

struct admin_changes *admin_changes_new(struct kafka_request *request, size_t count,
                                        admin_done_cb done)
{
    struct kafka_arena *arena = &request->arena;
    struct admin_changes *c = kafka_arena_alloc(arena, 1, sizeof(*c));
    if (c != NULL) {
        c->request = request;
        c->changes = kafka_arena_alloc(arena, MIN(count, TOPIC_CHANGES_MAX), sizeof(*c->changes));
        c->entries = kafka_arena_alloc(arena, MIN(count, TOPIC_CHANGES_MAX), sizeof(*c->entries));
        c->done = done;
    }
    if (c == NULL || arena->failed) {
        kafka_reply(request);
        return NULL;
    }
    return c;
}

void admin_changes_add(struct admin_changes *c, struct admin_entry entry,
                       const struct topic_change *change)
{
    if (c->n == TOPIC_CHANGES_MAX) {
        admin_refuse(entry, KAFKA_POLICY_VIOLATION, "a request changes at most %d topics",
                     TOPIC_CHANGES_MAX);
        return;
    }
    c->changes[c->n] = *change;
    c->entries[c->n++] = entry;
}

static void on_results(void *data, const struct topic_result *results, unsigned n)
{
    struct admin_changes *c = data;
    for (unsigned i = 0; i < n; i++) {
        if (results[i].outcome != TOPIC_DONE) {
            admin_refuse(c->entries[i], (enum kafka_error)results[i].outcome, "%s",
                         results[i].text);
        } else if (c->done != NULL) {
            c->done(c->entries[i], &results[i]);
        }
    }
    kafka_reply(c->request);
}

static void refuse_all(struct admin_changes *c, int status)
{
    for (unsigned i = 0; i < c->n; i++) {
        if (status == WEIR_ETOOBIG) {
            admin_refuse(c->entries[i], KAFKA_POLICY_VIOLATION,
                         "the request is too large; change fewer topics at a time");
        } else {
            /* Clients look up the controller again, and repeat the request. */
            admin_refuse(c->entries[i], KAFKA_NOT_CONTROLLER, "%s", error_name(status));
        }
    }
}

static void cancel(struct kafka_request *request)
{
    struct admin_changes *c = request->data;
    topic_request_cancel(c->running);
    kafka_reply_none(request);
}

void admin_changes_run(struct admin_changes *c, bool validate_only, int32_t timeout_ms)
{
    struct topic_request_options options = {
        .validate_only = validate_only,
        .timeout_ms = timeout_ms <= 0 ? 0 : (uint32_t)MIN(timeout_ms, TIMEOUT_MS_MAX),
    };
    /* With a full arena, a change may lack its settings. */
    if (c->n > 0 && !c->request->arena.failed) {
        int rv = topic_request_start(c->request->broker, c->changes, c->n, &options, &c->running,
                                     on_results, c);
        if (rv == 0) {
            c->request->data = c;
            c->request->cancel = cancel;
            return;
        }
        refuse_all(c, rv);
    }
    kafka_reply(c->request);
}
