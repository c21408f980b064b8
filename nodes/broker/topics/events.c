#include "nodes/broker/topics/events.h"

#include "base/backoff.h"
#include "base/logging.h"
#include "nodes/broker/broker_priv.h"
#include "proto/event_topics.h"

#define RETRY_NS     200000000ULL
#define RETRY_NS_MAX 30000000000ULL

static const char *const names[] = {EVENT_TOPIC_CHAT, EVENT_TOPIC_LIFECYCLE, EVENT_TOPIC_LEDGER};
#define TOPICS (sizeof(names) / sizeof(names[0]))

/* Nothing expires until a broker has applied the source's retention. */
static const struct topic_setting_change settings[] = {
    {"retention.ms", "-1", TOPIC_SETTING_SET},
    {"message.timestamp.type", "LogAppendTime", TOPIC_SETTING_SET},
};

/* --- Creating --- */

static void try_later(struct broker *b)
{
    struct topics_events *e = &b->topics.events;
    e->due_ns = env_now_ns(b->env) + backoff(RETRY_NS, e->failures++, RETRY_NS_MAX);
}

/* All nodes ask, so most find that the topics exist. */
static void on_created(void *data, const struct topic_result *results, unsigned n)
{
    struct broker *b = data;
    b->topics.events.is_creating = false;
    try_later(b);
    for (unsigned i = 0; i < n; i++) {
        if (results[i].outcome != TOPIC_DONE && results[i].outcome != TOPIC_EXISTS) {
            log_warn("events_topics_not_created", "reason=\"%s\"", results[i].text);
            return;
        }
    }
}

static void create_missing(struct broker *b)
{
    const struct topic_request_options options = {.as_weir = true};
    struct topic_change changes[TOPICS];
    unsigned n = 0;
    for (size_t i = 0; i < TOPICS; i++) {
        const struct topic *source = broker_topic(b, event_topic_source(names[i]));
        if (source != NULL && source->own && broker_topic(b, names[i]) == NULL) {
            changes[n++] = (struct topic_change){
                .action = TOPIC_CREATE,
                .name = names[i],
                .partitions = (int32_t)source->partitions,
                .settings = settings,
                .n_settings = sizeof(settings) / sizeof(settings[0]),
            };
        }
    }
    if (n == 0) {
        return;
    }
    if (topic_request_start(b, changes, n, &options, NULL, on_created, b) == 0) {
        b->topics.events.is_creating = true;
    } else {
        try_later(b);
    }
}

/* --- Retention --- */

static void follow_source(struct broker *b, const char *name)
{
    const struct topic *t = broker_topic(b, name);
    const struct topic *source = t != NULL ? broker_topic(b, event_topic_source(name)) : NULL;
    if (source == NULL || source->line == NULL || t->line != NULL) {
        return;
    }
    uint64_t retain_ms = topic_limits_differ(b, source->line) ? 0 : trim_retain_ms(b, source);
    if (retain_ms != t->retain_ms) {
        topics_set_retention(b, name, retain_ms);
    }
}

void topics_events_tick(struct broker *b, uint64_t now_ns)
{
    const struct topics_events *e = &b->topics.events;
    const struct cluster *c = &b->cluster_view.cluster;
    if (b->config->kafka_events != 0 && b->shard == 0 && !e->is_creating && now_ns >= e->due_ns &&
        c->id != 0 && cluster_has_open_log(c)) {
        create_missing(b);
    }
    for (size_t i = 0; i < TOPICS; i++) {
        follow_source(b, names[i]);
    }
}
