/* Turns a change into records of `meta`, on the controller. Each record is also folded into a draft
 * of the table, so that later parts of the change see the earlier ones.
 *
 * The entries of a change are its users, filters, new rules and groups, in order. Each takes one or
 * more steps. The controller may write other batches between two steps, so the records are
 * collected here until the last one. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/broker/access/change.h"
#include "nodes/broker/broker_priv.h"

#define RULES_A_STEP      128U
#define RECORDS_BYTES_MAX (8U << 20U) /* more than a request can cause */

struct removed_rules {
    Weir__AccessRule rules[ACCESS_RULES_MAX], *list[ACCESS_RULES_MAX];
};

struct planning {
    struct meta_plan *plan; /* of this slice, as is `err` */
    struct error *err;
    Weir__AccessChange *change;
    struct access_table *before, *draft;
    struct cluster_record record;
    struct bytes records;    /* keys and values, each behind its length */
    uint32_t next_rule_slot; /* none before it is free */
    size_t entry;
    /* Of that entry. */
    uint32_t next_rule;
    size_t n_removed;
    struct removed_rules *removed; /* NULL: there was no filter yet */
};

/* --- Records --- */

static void keep_bytes(struct bytes *records, const struct bytes *piece)
{
    bytes_put_le32(records, (uint32_t)piece->len);
    bytes_put(records, piece->data, piece->len);
}

static void restore_bytes(struct cursor *records, struct bytes *piece)
{
    uint32_t len = cursor_le32(records);
    bytes_reset(piece);
    bytes_put(piece, cursor_take(records, len), len);
}

static void put_records(struct planning *p)
{
    struct cursor records;
    cursor_init(&records, p->records.data, p->records.len);
    while (cursor_left(&records) > 0) {
        restore_bytes(&records, &p->record.key);
        restore_bytes(&records, &p->record.value);
        meta_plan_put(p->plan, &p->record);
    }
}

static int write_record(struct planning *p)
{
    char key[CLUSTER_KEY_MAX];
    const struct cluster_record *r = &p->record;
    bool is_whole = bytes_error(&r->key) == 0 && bytes_error(&r->value) == 0;
    if (is_whole) {
        (void)snprintf(key, sizeof(key), "%.*s", (int)r->key.len, (const char *)r->key.data);
    }
    if (!is_whole || !access_table_fold(&p->draft, key, r->value.data, r->value.len)) {
        return error_set(p->err, WEIR_ENOMEM, "no memory for the users and their rights");
    }
    keep_bytes(&p->records, &r->key);
    keep_bytes(&p->records, &r->value);
    if (bytes_error(&p->records) != 0) {
        return error_set(p->err, WEIR_ENOMEM, "out of memory");
    }
    return 0;
}

/* --- Rules --- */

static int free_rule(struct planning *p, uint32_t slot)
{
    if (p->draft->rules[slot].user[0] == '\0') {
        return 0;
    }
    access_put_rule(&p->record, slot, NULL);
    return write_record(p);
}

/* Packed messages merge when they are joined, so each filter appends its own part of the reply. */
static void put_removed(struct planning *p, Weir__AccessRule **rules, size_t n)
{
    Weir__AccessRemoved removed = WEIR__ACCESS_REMOVED__INIT, *list[] = {&removed};
    Weir__AccessChanged m = WEIR__ACCESS_CHANGED__INIT;
    removed.rules = rules;
    removed.n_rules = n;
    m.removed = list;
    m.n_removed = 1;
    message_pack(p->plan->reply, &m.base);
}

static int remove_if_selected(struct planning *p, const Weir__AccessFilter *filter, uint32_t slot)
{
    if (!access_filter_selects(filter, &p->before->rules[slot])) {
        return 0;
    }
    Weir__AccessRule *rule = &p->removed->rules[p->n_removed];
    access_rule_to_message(&p->before->rules[slot], rule);
    p->removed->list[p->n_removed++] = rule;
    return free_rule(p, slot);
}

static int remove_rules(struct planning *p, const Weir__AccessFilter *filter)
{
    uint32_t n_rules = p->before != NULL ? p->before->n_rules : 0;
    if (p->removed == NULL) {
        p->removed = malloc(sizeof(*p->removed));
    }
    if (p->removed == NULL) {
        return error_set(p->err, WEIR_ENOMEM, "out of memory");
    }
    for (uint32_t end = MIN(n_rules, p->next_rule + RULES_A_STEP); p->next_rule < end;) {
        int rv = remove_if_selected(p, filter, p->before->sorted[p->next_rule++]);
        if (rv != 0) {
            return rv;
        }
    }
    if (p->next_rule < n_rules) {
        return META_PLAN_UNFINISHED;
    }
    put_removed(p, p->removed->list, p->n_removed);
    if (bytes_error(p->plan->reply) != 0) {
        return error_set(p->err, WEIR_ETOOBIG, "too many rights at once: remove them in parts");
    }
    return 0;
}

static int add_rule(struct planning *p, const Weir__AccessRule *m)
{
    const struct access_table *t = p->draft;
    struct access_rule rule;
    int rv = access_rule_from_message(m, &rule, p->err);
    rv = rv == 0 ? access_rule_check_own(p->plan->broker->topics.names, &rule, p->err) : rv;
    if (rv != 0) {
        return rv;
    }
    uint32_t at = access_table_position(t, &rule);
    if (at < t->n_rules && access_rule_compare(&t->rules[t->sorted[at]], &rule) == 0) {
        return 0;
    }
    while (p->next_rule_slot < t->n_rule_slots && t->rules[p->next_rule_slot].user[0] != '\0') {
        p->next_rule_slot++;
    }
    if (p->next_rule_slot == ACCESS_RULES_MAX) {
        return error_set(p->err, WEIR_ETOOBIG, "a cluster has at most %d rights", ACCESS_RULES_MAX);
    }
    access_put_rule(&p->record, p->next_rule_slot, &rule);
    return write_record(p);
}

/* --- Users --- */

static int remove_user(struct planning *p, const char *name)
{
    const struct access_user *user = p->next_rule == 0 ? access_table_user(p->draft, name) : NULL;
    uint32_t end = MIN(p->draft->n_rule_slots, p->next_rule + RULES_A_STEP);
    int rv = 0;
    if (user != NULL) {
        access_put_user(&p->record, (uint32_t)(user - p->draft->users), NULL);
        p->n_removed++;
        rv = write_record(p);
    }
    for (; rv == 0 && p->next_rule < end; p->next_rule++) {
        if (strcmp(p->draft->rules[p->next_rule].user, name) == 0) {
            p->n_removed++;
            rv = free_rule(p, p->next_rule);
        }
    }
    if (rv != 0) {
        return rv;
    }
    if (p->next_rule < p->draft->n_rule_slots) {
        return META_PLAN_UNFINISHED;
    }
    if (p->n_removed == 0 && !p->plan->repeated) {
        return error_set(p->err, WEIR_ENOTFOUND, "no user '%s'", name);
    }
    return 0;
}

static int edit_user(const Weir__AccessUserChange *m, struct access_user *user, struct error *err)
{
    int rv = 0;
    for (size_t i = 0; i < m->n_dropped_hashes; i++) {
        uint32_t hash = m->dropped_hashes[i];
        if (hash == SCRAM_SHA256 || hash == SCRAM_SHA512) {
            user->keys[hash - 1] = (struct scram_keys){0};
        }
    }
    if (m->n_keys > 0 && strcmp(m->name, ACCESS_EVERY) == 0) {
        return error_set(err, WEIR_EINVAL, ACCESS_EVERY " means all users, and has no password");
    }
    for (size_t i = 0; rv == 0 && i < m->n_keys; i++) {
        rv = access_keys_from_message(m->keys[i], user->keys, err);
    }
    if (m->sets_produced) {
        user->bytes_per_s[ACCESS_PRODUCED] = m->produced_bytes_per_s;
    }
    if (m->sets_fetched) {
        user->bytes_per_s[ACCESS_FETCHED] = m->fetched_bytes_per_s;
    }
    return rv;
}

static bool are_equal(const struct access_user *a, const struct access_user *b)
{
    return memcmp(a->keys, b->keys, sizeof(a->keys)) == 0 &&
           memcmp(a->bytes_per_s, b->bytes_per_s, sizeof(a->bytes_per_s)) == 0;
}

static int store_user(struct planning *p, const struct access_user *old,
                      const struct access_user *user)
{
    static const struct access_user empty;
    uint32_t slot = old != NULL ? (uint32_t)(old - p->draft->users) : 0;
    if (are_equal(old != NULL ? old : &empty, user)) {
        return 0;
    }
    while (old == NULL && slot < p->draft->n_user_slots && p->draft->users[slot].name[0] != '\0') {
        slot++;
    }
    if (slot == ACCESS_USERS_MAX) {
        return error_set(p->err, WEIR_ETOOBIG, "a cluster has at most %d users of the log",
                         ACCESS_USERS_MAX);
    }
    access_put_user(&p->record, slot, are_equal(user, &empty) ? NULL : user);
    return write_record(p);
}

static int change_user(struct planning *p, const Weir__AccessUserChange *m)
{
    int rv = access_user_name_check(m->name, p->err);
    if (rv != 0 || m->remove) {
        return rv != 0 ? rv : remove_user(p, m->name);
    }
    const struct access_user *old = access_table_user(p->draft, m->name);
    struct access_user user = old != NULL ? *old : (struct access_user){0};
    bool exists = access_user_has_keys(&user);
    (void)snprintf(user.name, sizeof(user.name), "%s", m->name);
    rv = edit_user(m, &user, p->err);
    if (rv != 0) {
        return rv;
    }
    /* Salts are random, so the same keys are from an earlier attempt of this request. */
    if (m->expect == WEIR__ACCESS_USER_CHANGE__EXPECT__NEW && old != NULL && exists &&
        !are_equal(old, &user)) {
        return error_set(p->err, WEIR_EEXISTS, "user '%s' exists already", m->name);
    }
    if (m->expect == WEIR__ACCESS_USER_CHANGE__EXPECT__EXISTING && !exists) {
        return error_set(p->err, WEIR_ENOTFOUND, "no user '%s'", m->name);
    }
    return store_user(p, old, &user);
}

/* --- Groups --- */

static int add_group(struct planning *p, const struct access_group *group)
{
    const struct access_groups *all = &p->draft->groups;
    uint32_t slot = 0;
    while (slot < all->n_slots && all->slots[slot].name[0] != '\0') {
        slot++;
    }
    if (slot == ACCESS_GROUPS_MAX) {
        return error_set(
            p->err, WEIR_ETOOBIG,
            "at most %d groups have settings: delete some, or set kafka.group_session_ms",
            ACCESS_GROUPS_MAX);
    }
    access_put_group(&p->record, slot, group);
    return write_record(p);
}

static int change_group(struct planning *p, const Weir__AccessGroupChange *m)
{
    struct access_group group;
    if (!cluster_has_level(&p->plan->broker->cluster_view.cluster, ACCESS_GROUPS_LEVEL)) {
        return error_set(p->err, WEIR_EVERSION, ACCESS_GROUPS_MUST_WAIT);
    }
    if (m->group == NULL || !access_group_from_message(m->group, &group) || group.name[0] == '\0') {
        return error_set(p->err, WEIR_EINVAL, "a group's name or settings are invalid");
    }
    const struct access_group *old = access_groups_find(&p->draft->groups, group.name);
    if (!m->sets_session) {
        group.session_ms = old != NULL ? old->session_ms : 0;
    }
    if (!m->sets_heartbeat) {
        group.heartbeat_ms = old != NULL ? old->heartbeat_ms : 0;
    }
    bool has_settings = group.session_ms != 0 || group.heartbeat_ms != 0;
    if (old == NULL) {
        return has_settings ? add_group(p, &group) : 0;
    }
    if (old->session_ms == group.session_ms && old->heartbeat_ms == group.heartbeat_ms) {
        return 0;
    }
    access_put_group(&p->record, (uint32_t)(old - p->draft->groups.slots),
                     has_settings ? &group : NULL);
    return write_record(p);
}

/* --- The whole change --- */

/* The first record of all. From here on the draft is not NULL. */
static int add_decoy(struct planning *p)
{
    uint8_t key[ACCESS_DECOY_SIZE];
    if (p->draft != NULL && p->draft->has_decoy) {
        return 0;
    }
    env_random(p->plan->broker->env, key, sizeof(key));
    access_put_decoy(&p->record, key);
    return write_record(p);
}

/* META_PLAN_UNFINISHED: this entry needs another step. */
static int step(struct planning *p)
{
    const Weir__AccessChange *m = p->change;
    size_t i = p->entry;
    if (i < m->n_users) {
        return change_user(p, m->users[i]);
    }
    i -= m->n_users;
    if (i < m->n_removals) {
        return remove_rules(p, m->removals[i]);
    }
    i -= m->n_removals;
    if (i < m->n_additions) {
        return add_rule(p, m->additions[i]);
    }
    return change_group(p, m->groups[i - m->n_additions]);
}

static int plan_change(struct planning *p)
{
    const Weir__AccessChange *m = p->change;
    if (m == NULL) {
        return error_set(p->err, WEIR_EPROTO, "the change of users or rights can't be read");
    }
    if (m->n_removals > ACCESS_FILTERS_MAX || m->n_users > ACCESS_USERS_MAX) {
        return error_set(p->err, WEIR_ETOOBIG, "a request has at most %d filters and %d users",
                         ACCESS_FILTERS_MAX, ACCESS_USERS_MAX);
    }
    int rv = add_decoy(p);
    if (rv != 0) {
        return rv;
    }
    while (p->entry < m->n_users + m->n_removals + m->n_additions + m->n_groups) {
        rv = step(p);
        if (rv < 0) {
            return rv;
        }
        if (rv == 0) {
            p->entry++;
            p->next_rule = 0;
            p->n_removed = 0;
        }
        if (!meta_plan_has_time(p->plan)) {
            return META_PLAN_UNFINISHED;
        }
    }
    put_records(p);
    return 0;
}

static void planning_free(void *data)
{
    struct planning *p = data;
    cluster_record_close(&p->record);
    bytes_close(&p->records);
    access_table_release(p->before);
    access_table_release(p->draft);
    weir__access_change__free_unpacked(p->change, NULL);
    free(p->removed);
    free(p);
}

/* NULL: no memory. */
static struct planning *planning_new(const struct meta_plan *plan, struct access_table *table)
{
    struct planning *p = calloc(1, sizeof(*p));
    if (p == NULL) {
        return NULL;
    }
    p->change = weir__access_change__unpack(NULL, plan->len, plan->request);
    p->before = access_table_share(table);
    p->draft = access_table_share(table);
    cluster_record_init(&p->record);
    bytes_init(&p->records, RECORDS_BYTES_MAX);
    return p;
}

int access_plan(struct meta_plan *plan, struct error *err)
{
    struct access_table *table = plan->broker->cluster_view.cluster.access;
    struct planning *p = plan->progress->data;
    if (p == NULL) {
        p = planning_new(plan, table);
    }
    if (p == NULL) {
        return error_set(err, WEIR_ENOMEM, "out of memory");
    }
    p->plan = plan;
    p->err = err;
    /* A fold copies a shared table, so the same address means the same contents. */
    int rv = p->before == table ? plan_change(p)
                                : error_set(err, WEIR_ENOTLEADER, "another controller has written");
    if (rv != META_PLAN_UNFINISHED) {
        planning_free(p);
        p = NULL;
    }
    *plan->progress = (struct meta_progress){p, planning_free};
    return rv;
}
