#include "nodes/broker/topics/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/broker/broker_priv.h"
#include "nodes/broker/cluster/site.h"
#include "nodes/broker/topics/epochs.h"
#include "nodes/broker/topics/settings_check.h"

#define RECORD_EXTRA 128 /* bytes of a record beside its value, and the record of skip_numbers */

#define TOO_MANY_TOPICS       "Too many topics in one request: repeat it"
#define NEEDS_DIFFERENT_NODES "The replicas of a partition must be on different, active nodes"

/* The state of one request. A struct error has an enum topic_outcome as its code here. */
struct planning {
    struct meta_plan *plan;
    struct broker *broker;
    const struct cluster *cluster;
    const Weir__BrokerTopicChange *request;
    bool was_committed; /* an earlier attempt */
    /* The cluster with the changes so far. */
    uint32_t last_number, n_topics, n_partitions;
    uint32_t skip_upto; /* the last number whose epochs a deleted topic may have used */
    struct topic_settings defaults;
    bool has_planned_defaults;
    struct refusals refusals;
    /* Active nodes with the log; the first n_usable can found groups now. */
    uint32_t ids[CLUSTER_NODES_MAX];
    unsigned n_ids, n_usable;
    const char **names; /* of the changes' topics, sorted */
    /* The topic of the current change, as it will be. */
    struct created_topic topic;
    struct cluster_placement placements[TOPIC_PARTITIONS_MAX];
    struct cluster_record record;
};

/* --- Placing --- */

static void find_nodes(struct planning *p)
{
    uint32_t all[CLUSTER_NODES_MAX];
    unsigned n = cluster_log_nodes(p->cluster, all), behind = n;
    for (unsigned i = 0; i < n; i++) {
        if (controller_can_found(&p->broker->controller, all[i])) {
            p->ids[p->n_usable++] = all[i];
        } else {
            p->ids[--behind] = all[i];
        }
    }
    p->n_ids = n;
}

static unsigned replicas_of(const struct planning *p)
{
    return MIN(p->cluster->replicas, p->n_ids);
}

/* Continues the rotation of all created topics, so that small topics spread too. A node that is
 * down gets a replica only if there is no other, and joins the group when it returns. */
static void place(const struct planning *p, uint32_t position, struct cluster_placement *ret)
{
    *ret = (struct cluster_placement){0};
    placement_initial(p->ids, p->n_usable, position, replicas_of(p), &ret->founders);
    ret->replicas = ret->founders;
    for (unsigned i = p->n_usable; ret->replicas.n < replicas_of(p); i++) {
        cluster_ids_add(&ret->replicas, p->ids[i]);
    }
}

/* In p->ids; n_ids if it is no active node with the log. */
static unsigned position_of(const struct planning *p, uint32_t node_id)
{
    unsigned at = 0;
    while (at < p->n_ids && p->ids[at] != node_id) {
        at++;
    }
    return at;
}

/* Puts the client's nodes in front of those that place() has chosen. */
static int assign(const struct planning *p, const uint32_t *nodes, unsigned n,
                  struct cluster_placement *placement, struct error *why)
{
    struct cluster_placement assigned = {0};
    for (unsigned i = 0; i < n; i++) {
        if (position_of(p, nodes[i]) == p->n_ids ||
            cluster_ids_have(&assigned.replicas, nodes[i])) {
            return error_set(why, TOPIC_BAD_ASSIGNMENT, NEEDS_DIFFERENT_NODES);
        }
        cluster_ids_add(&assigned.replicas, nodes[i]);
    }
    for (unsigned i = 0; assigned.replicas.n < replicas_of(p); i++) {
        cluster_ids_add(&assigned.replicas, placement->replicas.at[i]);
    }
    for (unsigned i = 0; i < assigned.replicas.n; i++) {
        if (position_of(p, assigned.replicas.at[i]) < p->n_usable) {
            cluster_ids_add(&assigned.founders, assigned.replicas.at[i]);
        }
    }
    if (assigned.founders.n <= replicas_of(p) / 2) {
        return error_set(why, TOPIC_BAD_ASSIGNMENT,
                         "Too few of the assigned nodes can take a new partition now");
    }
    *placement = assigned;
    return 0;
}

static int place_new(struct planning *p, const Weir__TopicChange *m, uint32_t more,
                     struct error *why)
{
    size_t each = m->n_assignment > 0 ? (size_t)m->replicas : 0;
    if (each > replicas_of(p) || m->n_assignment != each * more) {
        return error_set(why, TOPIC_BAD_ASSIGNMENT,
                         "The assignment must have %u new partitions, with up to %u replicas each",
                         more, replicas_of(p));
    }
    int rv = 0;
    for (uint32_t i = 0; i < more && rv == 0; i++) {
        struct cluster_placement *placement = &p->placements[p->topic.partitions++];
        place(p, p->n_partitions + i, placement);
        if (each > 0) {
            rv = assign(p, &m->assignment[i * each], (unsigned)each, placement, why);
        }
    }
    return rv;
}

static int add_partitions(struct planning *p, const Weir__TopicChange *m, int32_t total,
                          struct error *why)
{
    struct created_topic *t = &p->topic;
    if (total <= 0 || total > TOPIC_PARTITIONS_MAX) {
        return error_set(why, TOPIC_BAD_PARTITIONS, "A topic has 1 to %d partitions, not %d",
                         TOPIC_PARTITIONS_MAX, total);
    }
    if ((uint32_t)total <= t->partitions) {
        return error_set(why, TOPIC_BAD_PARTITIONS,
                         "The topic already has %u partitions, and their number can only grow",
                         t->partitions);
    }
    uint32_t more = (uint32_t)total - t->partitions;
    if (p->n_partitions + more > CREATED_PARTITIONS_MAX) {
        return error_set(why, TOPIC_FORBIDDEN,
                         "The created topics have %u partitions; the limit is %u", p->n_partitions,
                         CREATED_PARTITIONS_MAX);
    }
    if (p->n_usable <= replicas_of(p) / 2) {
        return error_set(why, TOPIC_BAD_REPLICAS,
                         "Only %u nodes can take a new partition now; %u are needed", p->n_usable,
                         replicas_of(p) / 2 + 1);
    }
    return place_new(p, m, more, why);
}

/* --- Moving --- */

static int check_target(const struct planning *p, const struct cluster_placement *from,
                        const struct cluster_ids *chosen, uint32_t node_id, struct error *why)
{
    unsigned at = position_of(p, node_id);
    if (at == p->n_ids || cluster_ids_have(chosen, node_id)) {
        return error_set(why, TOPIC_BAD_ASSIGNMENT, NEEDS_DIFFERENT_NODES);
    }
    if (cluster_ids_have(&from->replicas, node_id)) {
        return 0;
    }
    if (at >= p->n_usable) {
        return error_set(why, TOPIC_BAD_ASSIGNMENT, "Node %u is down, or its disk is bad or full",
                         node_id);
    }
    if (from->leaving.n > 0) {
        return error_set(why, TOPIC_IS_MOVING, "A partition is still moving: repeat it later");
    }
    return 0;
}

/* Its leader has announced all founders. That comes seconds before the controller records it. */
static bool has_begun(const struct replica *r)
{
    struct partition_route route;
    replica_route(r, &route);
    return route.leader.in_sync.n >= r->placement->founders.n;
}

/* `index` is that of its placement. The group's leader then changes the members (reconcile.h). */
static int move(const struct planning *p, uint32_t index, const uint32_t *nodes,
                struct cluster_placement *ret_placement, struct error *why)
{
    const struct cluster_placement *from = &p->cluster->placements[index];
    struct cluster_placement to = *from;
    to.replicas.n = 0;
    for (unsigned i = 0; i < replicas_of(p); i++) {
        int rv = check_target(p, from, &to.replicas, nodes[i], why);
        if (rv != 0) {
            return rv;
        }
        cluster_ids_add(&to.replicas, nodes[i]);
    }
    for (unsigned i = 0; i < from->replicas.n; i++) {
        if (!cluster_ids_have(&to.replicas, from->replicas.at[i])) {
            cluster_ids_add(&to.leaving, from->replicas.at[i]);
        }
    }
    if (has_begun(p->broker->replicas[index])) {
        to.founders.n = 0;
    }
    if (to.leaving.n > 0 && to.founders.n > 0) {
        return error_set(why, TOPIC_IS_MOVING, "A partition is still starting: repeat it later");
    }
    *ret_placement = to;
    return 0;
}

static int move_partitions(struct planning *p, const Weir__TopicChange *m, struct error *why)
{
    uint32_t first = created_numbered(&p->cluster->created, p->topic.number)->first;
    size_t each = replicas_of(p);
    if (m->replicas != (int32_t)each || m->n_assignment != each * m->n_moved) {
        return error_set(why, TOPIC_BAD_REPLICAS, TOPIC_FIXED_REPLICAS, replicas_of(p));
    }
    for (size_t i = 0; i < m->n_moved; i++) {
        uint32_t k = m->moved[i];
        if (k >= p->topic.partitions) {
            return error_set(why, TOPIC_UNKNOWN, "The topic has no partition %u", k);
        }
        int rv = move(p, first + k, &m->assignment[i * each], &p->placements[k], why);
        if (rv != 0) {
            return rv;
        }
    }
    return 0;
}

/* --- Settings --- */

static int refuse_setting(struct error *why)
{
    why->code = why->code == WEIR_EVERSION ? TOPIC_FORBIDDEN : TOPIC_BAD_SETTING;
    return why->code;
}

static int change_setting(const struct planning *p, struct topic_settings *s,
                          const Weir__TopicChange *m, size_t i, struct error *why)
{
    const Weir__TopicSetting *item = m->settings[i];
    const struct topic_setting_change change = {item->name, item->value,
                                                (enum topic_setting_operation)item->operation};
    for (size_t k = 0; k < i; k++) {
        if (strcmp(m->settings[k]->name, item->name) == 0) {
            return error_set(why, TOPIC_BAD_REQUEST, "%.80s is given twice", item->name);
        }
    }
    int rv = topic_action_is_for_defaults(m->action) ? topic_defaults_change(s, &change, why)
                                                     : topic_settings_change(s, &change, why);
    if (rv != 0) {
        return refuse_setting(why);
    }
    if (topic_setting_find(item->name) == TOPIC_COMPRESSION_TYPE) {
        s->converts = s->values[TOPIC_COMPRESSION_TYPE] != 0 && cluster_has_level(p->cluster, 2);
    }
    return 0;
}

/* Obsolete settings come first, because their successors override them. */
static int change_each_setting(const struct planning *p, struct topic_settings *s,
                               const Weir__TopicChange *m, struct error *why)
{
    int rv = 0;
    if (m->action == TOPIC_REPLACE_SETTINGS || m->action == TOPIC_REPLACE_DEFAULTS) {
        topic_settings_init(s);
    }
    for (size_t i = 0; i < m->n_settings && rv == 0; i++) {
        if (topic_setting_is_obsolete(m->settings[i]->name)) {
            rv = change_setting(p, s, m, i, why);
        }
    }
    for (size_t i = 0; i < m->n_settings && rv == 0; i++) {
        if (!topic_setting_is_obsolete(m->settings[i]->name)) {
            rv = change_setting(p, s, m, i, why);
        }
    }
    return rv;
}

static struct topic_settings settings_with(const struct planning *p, const struct created_topic *t,
                                           const struct topic_settings *defaults)
{
    if (topic_name_is_own(p->broker->topics.names, t->name)) {
        return t->settings;
    }
    return topic_settings_inherit(&t->settings, defaults);
}

static int change_settings(struct planning *p, const Weir__TopicChange *m, struct error *why)
{
    const struct topic_settings before = settings_with(p, &p->topic, &p->defaults);
    struct topic_settings after = before;
    int rv = change_each_setting(p, &after, m, why);
    if (rv != 0) {
        return rv;
    }
    after.values[TOPIC_REMOTE_STORAGE] = 0; /* 0.4 would show a stored value as in effect */
    p->topic.settings = topic_settings_own(&after);
    after = settings_with(p, &p->topic, &p->defaults);
    return topic_settings_check(p->cluster, &before, &after, why) != 0 ? refuse_setting(why) : 0;
}

/* A default may contradict a topic's own setting. */
static int check_heirs(const struct planning *p, const struct topic_settings *defaults,
                       struct error *why)
{
    const struct created *created = &p->cluster->created;
    for (uint32_t i = 0; i < created->n_slots; i++) {
        const struct created_topic *t = created->slots[i].topic;
        if (t == NULL) {
            continue;
        }
        const struct topic_settings before = settings_with(p, t, &p->defaults);
        const struct topic_settings after = settings_with(p, t, defaults);
        struct error err;
        if (topic_settings_check(p->cluster, &before, &after, &err) != 0) {
            return error_set(why, TOPIC_BAD_SETTING, "Topic '%.100s': %s", t->name, err.text);
        }
    }
    return 0;
}

/* Its result is a topic without a name and without settings of its own. */
static int plan_defaults(struct planning *p, const Weir__TopicChange *m, struct error *why)
{
    if (m->name[0] != '\0' || p->has_planned_defaults) {
        return error_set(why, TOPIC_BAD_REQUEST,
                         "A request changes the defaults once, without a topic's name");
    }
    p->has_planned_defaults = true;
    p->topic = (struct created_topic){0};
    topic_settings_init(&p->topic.settings);
    const struct topic_settings before = topic_settings_inherit(NULL, &p->defaults);
    struct topic_settings after = before;
    after.inherited = 0;
    int rv = change_each_setting(p, &after, m, why);
    if (rv != 0 || topic_defaults_equal(&before, &after)) {
        return rv;
    }
    if (!cluster_has_level(p->cluster, TOPIC_DEFAULTS_LEVEL)) {
        return error_set(why, TOPIC_FORBIDDEN, TOPIC_DEFAULTS_MUST_WAIT);
    }
    if (topic_settings_check(p->cluster, &before, &after, why) != 0) {
        return refuse_setting(why);
    }
    rv = check_heirs(p, &after, why);
    if (rv != 0) {
        return rv;
    }
    topic_defaults_put(&p->record, &after);
    if (p->record.value.len + RECORD_EXTRA > meta_plan_room(p->plan)) {
        return error_set(why, TOPIC_FORBIDDEN, TOO_MANY_TOPICS);
    }
    p->defaults = after;
    if (!p->request->validate_only) {
        meta_plan_put(p->plan, &p->record);
        log_info("topic_defaults_changed", "retention_ms=%lld",
                 (long long)after.values[TOPIC_RETENTION_MS]);
    }
    return 0;
}

/* --- One change --- */

/* Kafka's tools can't take an id whose base64 form starts with a dash, or one of the lowest. */
static void make_id(struct env *env, uint8_t ret_id[TOPIC_ID_SIZE])
{
    env_random(env, ret_id, TOPIC_ID_SIZE);
    ret_id[0] &= 0x7fU;
    ret_id[6] = (uint8_t)((ret_id[6] & 0x0fU) | 0x40U);
    ret_id[8] = (uint8_t)((ret_id[8] & 0x3fU) | 0x80U);
}

static int check_free_name(const struct planning *p, const char *name, struct error *why)
{
    if (broker_topic(p->broker, name) != NULL) {
        return error_set(why, TOPIC_EXISTS, "Topic '%.100s' already exists", name);
    }
    if (cluster_topic(p->cluster, name) != NULL ||
        config_topic_named(p->broker->config, name) != NULL) {
        return error_set(why, TOPIC_EXISTS, "The name '%.100s' belongs to a log.topic line", name);
    }
    /* Nodes before 0.4 would treat it as a topic of a site. */
    if (p->broker->topics.names == NAMES_OF_RECORDS && topic_name_is_own(NAMES_OF_SITE, name) &&
        !cluster_has_level(p->cluster, 2)) {
        return error_set(why, TOPIC_FORBIDDEN,
                         "The name '%.100s' is reserved until all nodes are upgraded", name);
    }
    return 0;
}

static int plan_create(struct planning *p, const Weir__TopicChange *m, struct error *why)
{
    struct created_topic *t = &p->topic;
    if (topic_name_check(m->name, why) != 0) {
        why->code = TOPIC_BAD_NAME;
        return why->code;
    }
    int rv = check_free_name(p, m->name, why);
    if (rv != 0) {
        return rv;
    }
    if (p->request->first_use &&
        refusals_forbid_first_use(&p->refusals, m->name, clocks_now_ms(p->broker))) {
        return error_set(why, TOPIC_UNKNOWN, "A creation of this topic was refused");
    }
    if (m->replicas < -1 || m->replicas > (int32_t)replicas_of(p)) {
        return error_set(why, TOPIC_BAD_REPLICAS,
                         "Replication factor %d is not possible: this cluster keeps %u replicas",
                         m->replicas, replicas_of(p));
    }
    t->number = created_next_number(p->cluster, p->last_number);
    if (p->n_topics >= CREATED_TOPICS_MAX || t->number == 0) {
        return error_set(why, TOPIC_FORBIDDEN,
                         "The cluster has %u created topics, which is the limit", p->n_topics);
    }
    t->partitions = 0;
    (void)snprintf(t->name, sizeof(t->name), "%s", m->name);
    make_id(p->broker->env, t->id);
    topic_settings_init(&t->settings);
    rv = change_settings(p, m, why);
    if (rv != 0) {
        return rv;
    }
    return add_partitions(p, m, m->partitions == -1 ? 1 : m->partitions, why);
}

static const struct topic *topic_of(const struct broker *b, const Weir__TopicChange *m)
{
    if (m->name[0] == '\0' && m->id.len == TOPIC_ID_SIZE) {
        return broker_topic_with_id(b, m->id.data);
    }
    return broker_topic(b, m->name);
}

const char *topic_change_name(const struct broker *b, const Weir__TopicChange *m)
{
    const struct topic *t = topic_of(b, m);
    return t != NULL ? t->name : m->name;
}

static void load(struct planning *p, const struct created_slot *slot)
{
    const struct created_topic *from = slot->topic;
    p->topic.number = from->number;
    p->topic.partitions = from->partitions;
    p->topic.settings = from->settings;
    memcpy(p->topic.name, from->name, sizeof(from->name));
    memcpy(p->topic.id, from->id, sizeof(from->id));
    memcpy(p->placements, &p->cluster->placements[slot->first],
           from->partitions * sizeof(p->placements[0]));
}

static int plan_existing(struct planning *p, const Weir__TopicChange *m, struct error *why)
{
    const struct topic *t = topic_of(p->broker, m);
    if (t == NULL && m->name[0] == '\0' && m->id.len == TOPIC_ID_SIZE) {
        return error_set(why, TOPIC_UNKNOWN_ID, "No topic has this id");
    }
    if (t == NULL) {
        return error_set(why, TOPIC_UNKNOWN, "Topic '%.100s' does not exist", m->name);
    }
    if (t->line != NULL) {
        return error_set(
            why, TOPIC_FORBIDDEN,
            "Topic '%.100s' comes from a log.topic line, and only that line changes it", t->name);
    }
    load(p, created_numbered(&p->cluster->created, t->number));
    switch (m->action) {
    case TOPIC_REPLACE_SETTINGS:
    case TOPIC_CONFIGURE:
        return change_settings(p, m, why);
    case TOPIC_ENLARGE:
        return add_partitions(p, m, m->partitions, why);
    case TOPIC_MOVE:
        return move_partitions(p, m, why);
    case TOPIC_DELETE:
        return 0;
    default:
        return error_set(why, TOPIC_BAD_REQUEST, "Unknown action %u", m->action);
    }
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static bool is_named_twice(const struct planning *p, const char *name)
{
    size_t n = p->request->n_changes;
    const char **found =
        (const char **)bsearch((const void *)&name, (void *)p->names, n, sizeof(char *), by_text);
    return name[0] != '\0' && found != NULL &&
           ((found > p->names && strcmp(found[-1], name) == 0) ||
            (found + 1 < p->names + n && strcmp(found[1], name) == 0));
}

static bool may_change(const struct planning *p, const char *name)
{
    bool has_prefix = strncmp(name, TOPIC_OWN_PREFIX, strlen(TOPIC_OWN_PREFIX)) == 0;
    /* A node with log.own_topics = no may have joined a site. */
    enum topic_names names = cluster_is_site(p->cluster) ? NAMES_OF_SITE : p->broker->topics.names;
    return !topic_name_is_own(names, name) ||
           (p->request->as_weir && has_prefix && !topic_name_is_hidden(names, name));
}

static int write_change(struct planning *p, const Weir__TopicChange *m, struct error *why)
{
    static const char *const events[] = {[TOPIC_CREATE] = "topic_created",
                                         [TOPIC_CONFIGURE] = "topic_configured",
                                         [TOPIC_REPLACE_SETTINGS] = "topic_configured",
                                         [TOPIC_ENLARGE] = "topic_enlarged",
                                         [TOPIC_MOVE] = "topic_reassigned",
                                         [TOPIC_DELETE] = "topic_deleted"};
    const struct created_topic *t = &p->topic;
    const struct created_slot *was = created_numbered(&p->cluster->created, t->number);
    if (m->action == TOPIC_DELETE) {
        created_put_deleted(&p->record, t->number, p->plan->token);
    } else {
        created_put(&p->record, t, p->plan->token, p->placements);
    }
    if (p->record.value.len + RECORD_EXTRA > meta_plan_room(p->plan)) {
        return error_set(why, TOPIC_FORBIDDEN, TOO_MANY_TOPICS);
    }
    if (!p->request->validate_only && !p->was_committed) {
        meta_plan_put(p->plan, &p->record);
        log_info(events[m->action], "topic=%s number=%u partitions=%u", t->name, t->number,
                 t->partitions);
    }
    if (m->action != TOPIC_DELETE) {
        p->n_topics += was == NULL;
        p->n_partitions += t->partitions - (was != NULL ? was->topic->partitions : 0);
        p->last_number = MAX(p->last_number, t->number);
    } else {
        uint32_t reached = epochs_last_number(p->broker, topic_of(p->broker, m));
        p->skip_upto = MAX(p->skip_upto, reached);
    }
    return 0;
}

/* An earlier attempt was committed: reports its result as far as the view still shows it. */
static bool recall(struct planning *p, const Weir__TopicChange *m)
{
    const struct topic *t = topic_of(p->broker, m);
    const struct created_slot *slot =
        t != NULL ? created_numbered(&p->cluster->created, t->number) : NULL;
    if (slot != NULL && slot->token == p->plan->token) {
        load(p, slot);
        return true;
    }
    if (t != NULL || m->action != TOPIC_DELETE || strlen(m->name) >= sizeof(p->topic.name)) {
        return false;
    }
    p->topic.partitions = 0;
    (void)snprintf(p->topic.name, sizeof(p->topic.name), "%s", m->name);
    memset(p->topic.id, 0, sizeof(p->topic.id));
    topic_settings_init(&p->topic.settings);
    return true;
}

static int plan_change(struct planning *p, const Weir__TopicChange *m, struct error *why)
{
    const char *name = topic_change_name(p->broker, m);
    if (topic_action_is_for_defaults(m->action)) {
        return plan_defaults(p, m, why);
    }
    if (m->action == TOPIC_NOTE_REFUSAL) {
        return error_set(why, TOPIC_UNKNOWN, "The creation failed at the broker that received it");
    }
    if (is_named_twice(p, name)) {
        return error_set(why, TOPIC_BAD_REQUEST, TOPIC_NAMED_TWICE);
    }
    if (p->broker->topics.names == NAMES_OF_RECORDS && topic_alias_of(name) != NULL) {
        return error_set(why, TOPIC_IS_OWN,
                         "The name '%s' belongs to Weir's own topics. Write '%s': Kafka's clients "
                         "see that topic as '%s'",
                         name, topic_alias_of(name), name);
    }
    if (!may_change(p, name)) {
        return error_set(why, TOPIC_IS_OWN, "The name '%.100s' belongs to Weir's own topics", name);
    }
    if (p->was_committed && recall(p, m)) {
        return 0;
    }
    int rv = m->action == TOPIC_CREATE ? plan_create(p, m, why) : plan_existing(p, m, why);
    /* It is still possible, so the earlier attempt refused it, or the topic was deleted since. */
    if (rv == 0 && p->was_committed && (m->action == TOPIC_CREATE || m->action == TOPIC_ENLARGE)) {
        return error_set(why, TOPIC_TIMED_OUT, "The change was not confirmed: repeat it");
    }
    return rv != 0 ? rv : write_change(p, m, why);
}

bool topics_first_use_suffices(const struct broker *b, int64_t partitions, size_t n_settings)
{
    return n_settings == 0 && (partitions == -1 || partitions == b->config->kafka_auto_partitions);
}

/* A full table stops all creations by first use. Users without the right Create also cause notes,
 * so those get only half of it. */
static bool has_room_for_note(const struct planning *p)
{
    int64_t since_ms = clocks_now_ms(p->broker) - REFUSAL_KEPT_MS;
    uint32_t n_recent = 0;
    for (uint32_t i = 0; i < p->refusals.n_slots; i++) {
        n_recent += p->refusals.slots[i].time_ms > since_ms;
    }
    return n_recent < REFUSALS_MAX / 2;
}

static bool is_worth_recording(const struct planning *p, const Weir__TopicChange *m)
{
    if (m->action == TOPIC_NOTE_REFUSAL) {
        return has_room_for_note(p);
    }
    return !topics_first_use_suffices(p->broker, m->partitions, m->n_settings);
}

/* `why` is the outcome of the change. */
static void update_refusals(struct planning *p, const Weir__TopicChange *m, const struct error *why)
{
    bool is_explicit = (m->action == TOPIC_CREATE || m->action == TOPIC_NOTE_REFUSAL) &&
                       !p->request->validate_only && !p->request->first_use;
    if (!is_explicit || !cluster_has_level(p->cluster, REFUSALS_LEVEL) ||
        meta_plan_room(p->plan) < 2 * RECORD_EXTRA) {
        return;
    }
    if (why->code == TOPIC_DONE) {
        if (refusals_remove(&p->refusals, m->name, &p->record)) {
            meta_plan_put(p->plan, &p->record);
        }
        return;
    }
    if (topic_name_is_free(p->broker, m->name) && is_worth_recording(p, m) &&
        refusals_add(&p->refusals, m->name, clocks_now_ms(p->broker), &p->record)) {
        meta_plan_put(p->plan, &p->record);
        log_warn("topic_refused", "topic=%s error=%d", m->name, why->code);
    }
}

/* --- The request --- */

/* Packed messages that follow each other read as one, with all their results. */
static void put_result(struct planning *p, const struct error *why)
{
    Weir__BrokerTopicChanged reply = WEIR__BROKER_TOPIC_CHANGED__INIT;
    Weir__TopicResult m = WEIR__TOPIC_RESULT__INIT, *list[] = {&m};
    struct settings_message settings;
    m.outcome = (uint32_t)why->code;
    m.text = message_text(why->text);
    if (why->code == TOPIC_DONE) {
        m.name = p->topic.name;
        m.id = (ProtobufCBinaryData){.len = TOPIC_ID_SIZE, .data = p->topic.id};
        m.partitions = p->topic.partitions;
        m.replicas = replicas_of(p);
        const struct topic_settings all = settings_with(p, &p->topic, &p->defaults);
        struct topic_settings shown = topic_settings_in_effect(p->cluster, &all);
        shown.values[TOPIC_MAX_MESSAGE_BYTES] = topic_batch_bytes_max(p->broker, &all);
        m.n_settings = settings_to_message(&shown, true, &settings);
        m.settings = settings.list;
    }
    reply.results = list;
    reply.n_results = 1;
    message_pack(p->plan->reply, &reply.base);
}

static bool has_token(const struct created *created, uint64_t token)
{
    for (uint32_t i = 0; i < created->n_slots; i++) {
        if (created->slots[i].token == token) {
            return true;
        }
    }
    return false;
}

/* The view does not show the topics that this request creates. */
static bool is_slot_planned(const struct planning *p, uint32_t number)
{
    uint32_t first = p->cluster->created.last_number + 1;
    return (number - first) % CREATED_SLOTS < p->last_number + 1 - first;
}

/* Records a later number as deleted, so that the next topic gets one above it. */
static void skip_numbers(struct planning *p)
{
    if (p->skip_upto <= p->last_number || p->request->validate_only || p->was_committed) {
        return;
    }
    uint32_t number = created_next_number(p->cluster, p->skip_upto - 1);
    while (number != 0 && is_slot_planned(p, number)) {
        number = created_next_number(p->cluster, number);
    }
    if (number != 0) {
        created_put_deleted(&p->record, number, p->plan->token);
        meta_plan_put(p->plan, &p->record);
    }
}

static void plan_all(struct planning *p)
{
    const struct created *created = &p->cluster->created;
    const Weir__BrokerTopicChange *m = p->request;
    p->was_committed = p->plan->repeated && has_token(created, p->plan->token);
    p->last_number = created->last_number;
    p->n_topics = created->n_topics;
    p->n_partitions = created->n_partitions;
    p->defaults = created->defaults;
    find_nodes(p);
    for (size_t i = 0; i < m->n_changes; i++) {
        p->names[i] = topic_change_name(p->broker, m->changes[i]);
    }
    qsort((void *)p->names, m->n_changes, sizeof(char *), by_text);
    cluster_record_init(&p->record);
    for (size_t i = 0; i < m->n_changes; i++) {
        struct error why = {0};
        (void)plan_change(p, m->changes[i], &why);
        update_refusals(p, m->changes[i], &why);
        put_result(p, &why);
    }
    skip_numbers(p);
    cluster_record_close(&p->record);
}

int topics_plan(struct meta_plan *plan, struct error *err)
{
    Weir__BrokerTopicChange *m = weir__broker_topic_change__unpack(NULL, plan->len, plan->request);
    struct planning *p = m != NULL ? calloc(1, sizeof(*p)) : NULL;
    const char **names = p != NULL ? (const char **)calloc(m->n_changes + 1, sizeof(char *)) : NULL;
    const struct cluster *cluster = &plan->broker->cluster_view.cluster;
    bool has_memory = names != NULL && refusals_copy(&cluster->created.refusals, &p->refusals) == 0;
    int rv = has_memory ? 0 : error_set(err, WEIR_ENOMEM, "The controller is out of memory");
    if (rv == 0) {
        p->plan = plan;
        p->broker = plan->broker;
        p->cluster = cluster;
        p->request = m;
        p->names = names;
        plan_all(p);
        refusals_close(&p->refusals);
    }
    free((void *)names);
    free(p);
    weir__broker_topic_change__free_unpacked(m, NULL);
    return rv;
}
