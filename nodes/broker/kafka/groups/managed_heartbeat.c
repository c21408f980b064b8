/* ConsumerGroupHeartbeat. It checks the subscribed names and matches the pattern in slices. Then it
 * changes the group in one piece, and answers when the member is stored. */
#include "nodes/broker/groups/classic/member.h"
#include "nodes/broker/groups/settings.h"
#include "nodes/broker/groups/share.h"
#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/groups/pattern.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

#define MANAGED_LEVEL   2
#define BRINGS_ID_SINCE 1
#define COMPLAIN_NS     10000000000u
#define NAMES_MAX       8192

/* r->data */
struct heartbeat {
    struct managed_beat beat;
    char new_id[CLASSIC_MEMBER_ID_MAX + 1];
    struct topic_pattern *pattern;
    const char **topics; /* all; those that match move to the front */
    size_t n_matches;
    bool is_rematch; /* of the unchanged pattern of a running member */
};

static void refuse(struct kafka_request *r, int16_t error, const char *message)
{
    struct kafka_consumer_group_heartbeat_response *out = r->response;
    out->error_code = error;
    out->error_message = message;
}

static bool has_failed(const struct kafka_request *r)
{
    const struct kafka_consumer_group_heartbeat_response *out = r->response;
    return out->error_code != KAFKA_NONE || r->arena.failed;
}

/* NULL: the request has ended. */
static struct groups_part *find_part(struct kafka_request *r)
{
    const struct kafka_consumer_group_heartbeat_request *in = r->body;
    struct kafka_consumer_group_heartbeat_response *out = r->response;
    struct groups_part *part = NULL;
    if (!has_failed(r)) {
        out->error_code = kafka_group_part(r, in->group_id, ACCESS_READ, &part);
    }
    if (part == NULL) {
        kafka_reply(r);
    }
    return part;
}

/* --- The group --- */

static const char *explain(int16_t error)
{
    switch (error) {
    case KAFKA_GROUP_ID_NOT_FOUND:
        return "The group's members are not plain Kafka consumers. Stop them, or use another "
               "group.";
    case KAFKA_GROUP_MAX_SIZE_REACHED:
        return "There are too many groups or members, or their subscriptions are too large.";
    case KAFKA_UNRELEASED_INSTANCE_ID:
        return "Another member has this group.instance.id. It must leave or time out first.";
    default:
        return NULL;
    }
}

static void fill_assignment(struct kafka_request *r, const struct membership *m)
{
    struct kafka_consumer_group_heartbeat_response *out = r->response;
    struct group_share share = {.member = m, .kind = SHARE_ASSIGNED};
    if (!KAFKA_ALLOC(&r->arena, out, assignment, 1) ||
        !KAFKA_ALLOC(&r->arena, out->assignment, topic_partitions,
                     group_share_count_topics(m, share.kind))) {
        return;
    }
    for (size_t i = 0; group_share_next(&share); i++) {
        struct kafka_consumer_group_heartbeat_topic *t = &out->assignment->topic_partitions[i];
        memcpy(t->topic_id.bytes, share.topic->id, TOPIC_ID_SIZE);
        t->partitions = kafka_arena_copy(&r->arena, share.partitions, share.n * sizeof(int32_t));
        t->n_partitions = share.n;
    }
}

static void read_claims(struct kafka_request *r, const struct managed_group *g,
                        struct managed_beat *beat)
{
    const struct kafka_consumer_group_heartbeat_request *in = r->body;
    if (in->topic_partitions == NULL) {
        return;
    }
    struct managed_claim *claims =
        kafka_arena_alloc(&r->arena, in->n_topic_partitions, sizeof(*claims));
    bool is_behind = g != NULL && managed_is_ahead_of_host(g);
    beat->owned = claims;
    for (size_t i = 0; claims != NULL && i < in->n_topic_partitions; i++) {
        const struct kafka_consumer_group_heartbeat_topic *t = &in->topic_partitions[i];
        const struct topic *topic = broker_topic_with_id(r->broker, t->topic_id.bytes);
        if (topic != NULL) {
            claims[beat->n_owned++] =
                (struct managed_claim){topic->name, topic->id, t->partitions, t->n_partitions};
        } else if (is_behind) {
            /* Without the claim, the partitions would count as released. */
            refuse(r, KAFKA_COORDINATOR_LOAD_IN_PROGRESS, NULL);
            return;
        }
    }
}

static void apply(struct kafka_request *r)
{
    const struct kafka_consumer_group_heartbeat_request *in = r->body;
    struct kafka_consumer_group_heartbeat_response *out = r->response;
    struct heartbeat *h = r->data;
    struct managed_answer answer = {0};
    struct groups_part *part = find_part(r);
    if (part == NULL) {
        return;
    }
    struct managed_group *g = part_managed(part, in->group_id);
    struct group_timeouts timeouts =
        group_timeouts_in_effect(r->broker, group_own_timeouts(r->broker, in->group_id));
    h->beat.session_ms = timeouts.session_ms;
    read_claims(r, g, &h->beat);
    if (has_failed(r)) {
        kafka_reply(r);
        return;
    }
    if (g != NULL) {
        out->error_code = managed_heartbeat(g, &h->beat, env_now_ns(r->broker->env), &answer);
    } else {
        out->error_code =
            part_managed_found(part, &r->session->access, in->group_id, &h->beat, &answer);
    }
    if (out->error_code != KAFKA_NONE) {
        out->error_message = explain(out->error_code);
        kafka_reply(r);
        return;
    }
    out->member_id = h->beat.sender.member_id;
    out->member_epoch = in->member_epoch;
    if (answer.member != NULL) {
        out->member_epoch = answer.member->epoch;
        out->heartbeat_interval_ms = (int32_t)timeouts.heartbeat_ms;
        if (answer.has_assignment) {
            fill_assignment(r, &answer.member->base);
        }
    }
    kafka_reply_when_stored(r, part, part_managed(part, in->group_id), answer.version,
                            &out->error_code);
}

/* --- The subscription --- */

static struct managed_texts join_texts(struct kafka_request *r, const char *const *texts, size_t n)
{
    size_t len = 0;
    for (size_t i = 0; i < n; i++) {
        len += strlen(texts[i]) + 1;
    }
    char *data = kafka_arena_alloc(&r->arena, len, 1);
    for (size_t i = 0, at = 0; data != NULL && i < n; i++) {
        size_t size = strlen(texts[i]) + 1;
        memcpy(data + at, texts[i], size);
        at += size;
    }
    return (struct managed_texts){data, len};
}

/* librdkafka does not report this error, so the node logs it. */
static void refuse_pattern(struct kafka_request *r, const struct error *why)
{
    const struct kafka_consumer_group_heartbeat_request *in = r->body;
    struct heartbeat *h = r->data;
    struct groups_part *part = part_of(r->broker->coordinator, in->group_id);
    if (log_throttle_pass(&part->refusals, env_now_ns(r->broker->env), COMPLAIN_NS)) {
        log_warn("group_refused", "group=" LOG_Q " reason=" LOG_Q, in->group_id, why->text);
    }
    if (h->is_rematch && why->code == WEIR_EINVAL) {
        h->beat.keeps_matches = true;
        return;
    }
    refuse(r,
           why->code == WEIR_EINVAL ? KAFKA_INVALID_REGULAR_EXPRESSION
                                    : KAFKA_COORDINATOR_NOT_AVAILABLE,
           kafka_keep_text(r, why->text));
}

static void match_topic(struct kafka_request *r, size_t i)
{
    struct heartbeat *h = r->data;
    struct error why = {0};
    if (has_failed(r) || h->beat.keeps_matches ||
        !kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, h->topics[i])) {
        return;
    }
    int rv = topic_pattern_match(h->pattern, topic_public_name(h->topics[i]), &why);
    if (rv < 0) {
        refuse_pattern(r, &why);
    } else if (rv == 1) {
        h->topics[h->n_matches++] = h->topics[i];
    }
}

static void end_matching(struct kafka_request *r)
{
    struct heartbeat *h = r->data;
    topic_pattern_free(h->pattern);
    if (!h->beat.keeps_matches) {
        h->beat.subscription.matches = join_texts(r, h->topics, h->n_matches);
    }
    apply(r);
}

/* The sender, if it is a running member with a pattern; or NULL. */
static const struct managed_member *find_with_pattern(const struct kafka_request *r,
                                                      struct groups_part *part)
{
    const struct kafka_consumer_group_heartbeat_request *in = r->body;
    const struct managed_group *g = part_managed(part, in->group_id);
    if (g == NULL || in->member_epoch == MANAGED_JOIN) {
        return NULL;
    }
    const struct managed_member *m = managed_find(g, in->member_id);
    return m != NULL && m->subscription.pattern.len > 0 ? m : NULL;
}

static void read_subscription(struct kafka_request *r)
{
    const struct kafka_consumer_group_heartbeat_request *in = r->body;
    struct heartbeat *h = r->data;
    struct error why = {0};
    size_t n_topics = 0;
    struct groups_part *part = find_part(r);
    if (part == NULL) {
        return;
    }
    if (in->subscribed_topic_names != NULL) {
        h->beat.subscription.names =
            join_texts(r, in->subscribed_topic_names, in->n_subscribed_topic_names);
    }
    h->beat.matched_at = 1 + r->broker->topics.version + access_version(r->broker);
    const struct managed_member *m = find_with_pattern(r, part);
    const char *pattern = in->subscribed_topic_regex;
    if (pattern == NULL && m != NULL && m->matched_at != h->beat.matched_at) {
        pattern = m->subscription.pattern.data; /* topics or rights have changed */
    }
    if (pattern == NULL) {
        apply(r);
        return;
    }
    h->is_rematch = m != NULL && strcmp(pattern, m->subscription.pattern.data) == 0;
    if (pattern[0] == '\0') {
        h->beat.subscription.pattern.data = "";
    } else if (topic_pattern_new(pattern, &h->pattern, &why) != 0) {
        refuse_pattern(r, &why);
    } else {
        h->beat.subscription.pattern = join_texts(r, &pattern, 1);
        h->topics = kafka_keep_topic_names(r, &n_topics);
    }
    kafka_each(r, n_topics, match_topic, end_matching);
}

static void check_name(struct kafka_request *r, size_t i)
{
    const struct kafka_consumer_group_heartbeat_request *in = r->body;
    const char *name = in->subscribed_topic_names[i];
    if (!has_failed(r) && !kafka_allows(r, ACCESS_DESCRIBE, ACCESS_TOPIC, name)) {
        refuse(r, KAFKA_TOPIC_AUTHORIZATION_FAILED,
               kafka_arena_printf(&r->arena, "The user has no right to the topic %.249s.",
                                  topic_public_name(name)));
    }
}

/* --- The request --- */

/* NULL: it is valid. */
static const char *find_mistake(const struct kafka_request *r)
{
    const struct kafka_consumer_group_heartbeat_request *in = r->body;
    bool joins = in->member_epoch == MANAGED_JOIN;
    bool gets_id = joins && in->member_id[0] == '\0' && r->header.api_version < BRINGS_ID_SINCE;
    if ((!gets_id && !group_name_valid(in->member_id)) ||
        (in->instance_id != NULL && !group_name_valid(in->instance_id)) ||
        (in->rack_id != NULL && in->rack_id[0] != '\0' && !group_name_valid(in->rack_id))) {
        return "A member id, an instance id and a rack have 1 to 255 bytes of UTF-8.";
    }
    if (in->member_epoch < MANAGED_AWAY ||
        (in->member_epoch == MANAGED_AWAY && in->instance_id == NULL)) {
        return "A member leaves with the epoch -1, or with -2 and its instance id.";
    }
    if (joins && (in->rebalance_timeout_ms < 0 || in->topic_partitions == NULL ||
                  in->n_topic_partitions > 0 ||
                  (in->subscribed_topic_names == NULL && in->subscribed_topic_regex == NULL))) {
        return "A join needs a rebalance timeout, a subscription, and an empty list of partitions.";
    }
    if (in->n_subscribed_topic_names > NAMES_MAX) {
        return "A member subscribes to at most 8,192 names.";
    }
    return NULL;
}

void kafka_handle_consumer_group_heartbeat(struct kafka_request *r)
{
    const struct kafka_consumer_group_heartbeat_request *in = r->body;
    struct heartbeat *h = kafka_arena_alloc(&r->arena, 1, sizeof(*h));
    struct groups_part *part = find_part(r);
    if (part == NULL) {
        return;
    }
    r->data = h;
    h->beat = (struct managed_beat){
        .sender = kafka_group_sender(in->member_id, in->instance_id, in->member_epoch),
        .client_id = r->header.client_id,
        .host = r->session->peer,
        .rack = in->rack_id,
        .rebalance_ms = in->rebalance_timeout_ms,
        .assignor = managed_assignor_named(in->server_assignor != NULL ? in->server_assignor : ""),
    };
    const char *mistake = find_mistake(r);
    if (!cluster_has_level(&r->broker->cluster_view.cluster, MANAGED_LEVEL)) {
        /* On this error, clients name the cause or use the classic protocol. */
        refuse(r, KAFKA_UNSUPPORTED_VERSION,
               "Upgrade all nodes of the log, or set group.protocol=classic.");
    } else if (mistake != NULL) {
        refuse(r, KAFKA_INVALID_REQUEST, mistake);
    } else if (in->server_assignor != NULL && h->beat.assignor == ASSIGNOR_ANY) {
        refuse(r, KAFKA_UNSUPPORTED_ASSIGNOR, "Set group.remote.assignor to uniform or range.");
    } else if (in->member_id[0] == '\0') {
        struct classic_join join = {.sender = h->beat.sender,
                                    .client_id = r->header.client_id,
                                    .random = env_random_u64(r->broker->env)};
        classic_make_id(&part->classic_host, &join, h->new_id);
        h->beat.sender.member_id = h->new_id;
    }
    if (has_failed(r) || in->member_epoch < 0) {
        apply(r);
        return;
    }
    kafka_each(r, in->n_subscribed_topic_names, check_name, read_subscription);
}
