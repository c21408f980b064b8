#include "nodes/broker/kafka/admin/changes.h"

#include <ctype.h>
#include <stdarg.h>
#include <string.h>
#include <sys/param.h>

#include "base/map.h"
#include "base/text/strbuf.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/slices.h"

#define MESSAGE_MAX    512 /* a topic's name, and a sentence */
#define TIMEOUT_MS_MAX 300000

enum admin_source admin_source_of(const struct topic_settings *s, unsigned id)
{
    if (topic_setting_is_inherited(s, id)) {
        return ADMIN_SOURCE_ALL_BROKERS;
    }
    return topic_setting_is_given(s, id) ? ADMIN_SOURCE_TOPIC : ADMIN_SOURCE_DEFAULT;
}

void admin_refuse(struct admin_entry entry, enum kafka_error code, const char *fmt, ...)
{
    char text[MESSAGE_MAX];
    va_list args;
    va_start(args, fmt);
    (void)str_vshorten(text, sizeof(text), fmt, args);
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
    if (topic_name_is_own(r->broker->topics.names, topic) && operation != ACCESS_DESCRIBE_CONFIGS) {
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

/* --- Collecting changes --- */

struct item {
    struct map_link link;
    const char *topic;
    struct admin_entry entry;
    struct topic_change change;
    bool is_done;
    struct topic_result result; /* without its texts */
};

/* One request to the controller. */
struct part {
    struct admin_changes *all;
    struct item *items[TOPIC_USER_CHANGES_MAX];
    struct topic_request *running; /* NULL: not now */
};

struct admin_changes {
    struct kafka_request *request;
    struct admin_plan plan;
    struct item *items;
    size_t n;
    struct map by_topic; /* struct item */
    struct part *parts;
    size_t n_parts, n_waiting;
};

static void refuse_twice(struct admin_entry entry)
{
    admin_refuse(entry, KAFKA_INVALID_REQUEST, TOPIC_NAMED_TWICE);
}

void admin_changes_add(struct admin_entry entry, const char *topic,
                       const struct topic_change *change)
{
    struct admin_changes *c = entry.request->data;
    uint32_t hash = map_hash_text(topic);
    MAP_FIND(it, &c->by_topic, hash)
    {
        const struct item *earlier = container_of(it, struct item, link);
        if (strcmp(earlier->topic, topic) == 0) {
            refuse_twice(earlier->entry);
            refuse_twice(entry);
            return;
        }
    }
    if (c->n == TOPIC_CHANGES_MAX) {
        admin_refuse(entry, KAFKA_POLICY_VIOLATION, "a request changes at most %d topics",
                     TOPIC_CHANGES_MAX);
        return;
    }
    struct item *item = &c->items[c->n++];
    *item = (struct item){.topic = topic, .entry = entry, .change = *change};
    map_add(&c->by_topic, &item->link, hash);
}

/* --- Outcomes --- */

static void finish_item(struct kafka_request *r, size_t i)
{
    const struct admin_changes *c = r->data;
    if (c->items[i].is_done && c->plan.done != NULL) {
        c->plan.done(c->items[i].entry, &c->items[i].result);
    }
}

static void stop_waiting(struct kafka_request *r)
{
    struct admin_changes *c = r->data;
    if (--c->n_waiting == 0) {
        kafka_each(r, c->n, finish_item, c->plan.reply != NULL ? c->plan.reply : kafka_reply);
    }
}

static void on_results(void *data, const struct topic_result *results, unsigned n)
{
    struct part *part = data;
    part->running = NULL;
    for (unsigned i = 0; i < n; i++) {
        struct item *item = part->items[i];
        item->is_done = results[i].outcome == TOPIC_DONE;
        item->result = results[i];
        item->result.name = item->result.text = NULL;
        if (!item->is_done) {
            admin_refuse(item->entry, (enum kafka_error)results[i].outcome, "%s", results[i].text);
        }
    }
    stop_waiting(part->all->request);
}

static void cancel(struct kafka_request *r)
{
    const struct admin_changes *c = r->data;
    for (size_t i = 0; i < c->n_parts; i++) {
        if (c->parts[i].running != NULL) {
            topic_request_cancel(c->parts[i].running);
        }
    }
    kafka_reply_none(r);
}

/* --- Sending --- */

static void refuse_unsent(struct admin_entry entry, int status)
{
    if (status == WEIR_ETOOBIG) {
        admin_refuse(entry, KAFKA_POLICY_VIOLATION,
                     "the request is too large; change fewer topics at a time");
    } else {
        /* Clients look up the controller again, and repeat the request. */
        admin_refuse(entry, KAFKA_NOT_CONTROLLER, "%s", error_name(status));
    }
}

static void send_part(struct kafka_request *r, size_t i)
{
    struct admin_changes *c = r->data;
    struct part *part = &c->parts[i];
    const struct topic_request_options options = {
        .validate_only = c->plan.validate_only,
        .timeout_ms = (uint32_t)MIN(MAX(c->plan.timeout_ms, 0), TIMEOUT_MS_MAX),
    };
    struct topic_change changes[TOPIC_USER_CHANGES_MAX];
    size_t first = i * TOPIC_USER_CHANGES_MAX;
    unsigned n = 0;
    for (size_t k = first; k < MIN(c->n, first + TOPIC_USER_CHANGES_MAX); k++) {
        if (*c->items[k].entry.error_code == KAFKA_NONE) {
            part->items[n] = &c->items[k];
            changes[n++] = c->items[k].change;
        }
    }
    if (n == 0) {
        return;
    }
    part->all = c;
    int rv = topic_request_start(r->broker, changes, n, &options, &part->running, on_results, part);
    c->n_waiting += rv == 0;
    for (unsigned k = 0; k < n && rv != 0; k++) {
        refuse_unsent(part->items[k]->entry, rv);
    }
}

static void send_parts(struct kafka_request *r)
{
    struct admin_changes *c = r->data;
    map_close(&c->by_topic);
    c->n_parts = howmany(c->n, TOPIC_USER_CHANGES_MAX);
    c->parts = kafka_arena_alloc(&r->arena, c->n_parts, sizeof(*c->parts));
    if (r->arena.failed) { /* a change may lack its settings */
        kafka_reply(r);
        return;
    }
    c->n_waiting = 1;
    r->cancel = cancel;
    kafka_each(r, c->n_parts, send_part, stop_waiting);
}

void admin_changes_run(struct kafka_request *request, struct admin_plan plan)
{
    struct admin_changes *c = kafka_arena_alloc(&request->arena, 1, sizeof(*c));
    struct item *items =
        kafka_arena_alloc(&request->arena, MIN(plan.n_entries, TOPIC_CHANGES_MAX), sizeof(*items));
    if (c == NULL || items == NULL) {
        kafka_reply(request);
        return;
    }
    *c = (struct admin_changes){.request = request, .plan = plan, .items = items};
    request->data = c;
    kafka_each(request, plan.n_entries, plan.add, send_parts);
}
