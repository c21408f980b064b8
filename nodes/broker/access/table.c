#include "nodes/broker/access/table.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/messages.h"

#define USER_KEY   ACCESS_KEY_PREFIX "user/"
#define RULE_KEY   ACCESS_KEY_PREFIX "rule/"
#define GROUP_KEY  ACCESS_KEY_PREFIX "group/"
#define DECOY_KEY  ACCESS_KEY_PREFIX "decoy"
#define SLOTS_STEP 32u

static_assert(ACCESS_USER_SIZE == SCRAM_USER_SIZE, "every user can log in");
static_assert(ACCESS_RULES_MAX <= UINT16_MAX, "a slot fits into `sorted`");
static_assert(ACCESS_USERS_MAX % SLOTS_STEP == 0 && ACCESS_RULES_MAX % SLOTS_STEP == 0 &&
                  ACCESS_GROUPS_MAX % SLOTS_STEP == 0,
              "no slot is beyond the limits");

/* --- Owners --- */

struct access_table *access_table_share(struct access_table *t)
{
    if (t != NULL) {
        atomic_fetch_add(&t->n_owners, 1);
    }
    return t;
}

void access_table_release(struct access_table *t)
{
    if (t != NULL && atomic_fetch_sub(&t->n_owners, 1) == 1) {
        free(t->users);
        free(t->rules);
        free(t->groups.slots);
        free(t);
    }
}

static void *duplicate(const void *items, size_t size)
{
    void *copy = malloc(size + 1);
    if (copy != NULL && size > 0) {
        memcpy(copy, items, size);
    }
    return copy;
}

static bool copy_contents(struct access_table *to, const struct access_table *from)
{
    to->version = from->version;
    to->users = duplicate(from->users, from->n_user_slots * sizeof(*from->users));
    to->n_user_slots = from->n_user_slots;
    to->rules = duplicate(from->rules, from->n_rule_slots * sizeof(*from->rules));
    to->n_rule_slots = from->n_rule_slots;
    memcpy(to->sorted, from->sorted, sizeof(to->sorted));
    to->n_rules = from->n_rules;
    memcpy(to->default_bytes_per_s, from->default_bytes_per_s, sizeof(to->default_bytes_per_s));
    to->groups = from->groups;
    to->groups.slots =
        duplicate(from->groups.slots, from->groups.n_slots * sizeof(*from->groups.slots));
    to->has_decoy = from->has_decoy;
    memcpy(to->decoy, from->decoy, sizeof(to->decoy));
    return to->users != NULL && to->rules != NULL && to->groups.slots != NULL;
}

/* A table that nobody else reads. NULL: no memory. */
static struct access_table *own(struct access_table **table)
{
    if (*table != NULL && atomic_load(&(*table)->n_owners) == 1) {
        return *table;
    }
    struct access_table *t = calloc(1, sizeof(*t));
    if (t == NULL) {
        return NULL;
    }
    atomic_init(&t->n_owners, 1);
    if (*table != NULL && !copy_contents(t, *table)) {
        access_table_release(t);
        return NULL;
    }
    access_table_release(*table);
    *table = t;
    return t;
}

/* Returns the array, which has that slot now. NULL: no memory; nothing has changed. */
static void *reach_slot(void *items, uint32_t *n_slots, uint32_t slot, size_t item_size)
{
    if (slot < *n_slots) {
        return items;
    }
    uint32_t n = (slot / SLOTS_STEP + 1) * SLOTS_STEP;
    uint8_t *more = realloc(items, n * item_size);
    if (more != NULL) {
        memset(more + *n_slots * item_size, 0, (n - *n_slots) * item_size);
        *n_slots = n;
    }
    return more;
}

/* --- Queries --- */

const struct access_user *access_table_user(const struct access_table *t, const char *name)
{
    for (uint32_t i = 0; t != NULL && name[0] != '\0' && i < t->n_user_slots; i++) {
        if (strcmp(t->users[i].name, name) == 0) {
            return &t->users[i];
        }
    }
    return NULL;
}

uint32_t access_table_position(const struct access_table *t, const struct access_rule *rule)
{
    uint32_t low = 0, high = t->n_rules;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (access_rule_compare(&t->rules[t->sorted[middle]], rule) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool access_user_has_keys(const struct access_user *user)
{
    return user->keys[SCRAM_SHA256 - 1].iterations != 0 ||
           user->keys[SCRAM_SHA512 - 1].iterations != 0;
}

/* --- Messages --- */

int access_keys_from_message(const Weir__AccessKeys *m, struct scram_keys keys[SCRAM_HASHES],
                             struct error *err)
{
    if (m->hash != SCRAM_SHA256 && m->hash != SCRAM_SHA512) {
        return error_set(err, WEIR_EINVAL, "the mechanisms are SCRAM-SHA-256 and SCRAM-SHA-512");
    }
    size_t size = scram_key_size((enum scram_hash)m->hash);
    if (m->iterations < SCRAM_ITERATIONS_MIN || m->iterations > SCRAM_ITERATIONS_MAX) {
        return error_set(err, WEIR_EINVAL, "a password needs %d to %d iterations",
                         SCRAM_ITERATIONS_MIN, SCRAM_ITERATIONS_MAX);
    }
    if (m->salt.len == 0 || m->salt.len > SCRAM_SALT_MAX || m->stored_key.len != size ||
        m->server_key.len != size) {
        return error_set(err, WEIR_EINVAL, "a salt has 1 to %d bytes, and a key %zu",
                         SCRAM_SALT_MAX, size);
    }
    struct scram_keys *to = &keys[m->hash - 1];
    *to = (struct scram_keys){.iterations = m->iterations, .salt_len = (uint32_t)m->salt.len};
    memcpy(to->salt, m->salt.data, m->salt.len);
    memcpy(to->stored_key, m->stored_key.data, size);
    memcpy(to->server_key, m->server_key.data, size);
    return 0;
}

static bool user_from_message(const Weir__AccessUser *m, struct access_user *ret_user)
{
    bool good = access_user_name_check(m->name, NULL) == 0;
    for (size_t i = 0; good && i < m->n_keys; i++) {
        good = access_keys_from_message(m->keys[i], ret_user->keys, NULL) == 0;
    }
    (void)snprintf(ret_user->name, sizeof(ret_user->name), "%s", m->name);
    ret_user->bytes_per_s[ACCESS_PRODUCED] = m->produced_bytes_per_s;
    ret_user->bytes_per_s[ACCESS_FETCHED] = m->fetched_bytes_per_s;
    return good;
}

void access_user_to_public_message(const struct access_user *user, struct access_user_message *ret)
{
    weir__access_user__init(&ret->user);
    ret->user.name = message_text(user->name);
    ret->user.keys = ret->list;
    ret->user.produced_bytes_per_s = user->bytes_per_s[ACCESS_PRODUCED];
    ret->user.fetched_bytes_per_s = user->bytes_per_s[ACCESS_FETCHED];
    for (uint32_t i = 0; i < SCRAM_HASHES; i++) {
        if (user->keys[i].iterations != 0) {
            weir__access_keys__init(&ret->keys[i]);
            ret->keys[i].hash = i + 1;
            ret->keys[i].iterations = user->keys[i].iterations;
            ret->list[ret->user.n_keys++] = &ret->keys[i];
        }
    }
}

void access_user_to_message(const struct access_user *user, struct access_user_message *ret)
{
    access_user_to_public_message(user, ret);
    for (size_t i = 0; i < ret->user.n_keys; i++) {
        enum scram_hash hash = (enum scram_hash)ret->list[i]->hash;
        access_keys_to_message(hash, &user->keys[hash - 1], ret->list[i]);
    }
}

/* --- The fold --- */

static void note_defaults(struct access_table *t)
{
    const struct access_user *every = access_table_user(t, ACCESS_EVERY);
    for (unsigned i = 0; i < ACCESS_QUOTAS; i++) {
        t->default_bytes_per_s[i] = every != NULL ? every->bytes_per_s[i] : 0;
    }
}

static bool fold_user(struct access_table **table, uint32_t slot, const uint8_t *value, size_t len)
{
    struct access_user user = {0};
    Weir__AccessUser *m = weir__access_user__unpack(NULL, len, value);
    bool good = m != NULL && (m->name[0] == '\0' || user_from_message(m, &user));
    weir__access_user__free_unpacked(m, NULL);
    struct access_table *t = good ? own(table) : NULL;
    struct access_user *users =
        t != NULL ? reach_slot(t->users, &t->n_user_slots, slot, sizeof(user)) : NULL;
    if (users == NULL) {
        return false;
    }
    t->users = users;
    users[slot] = user;
    note_defaults(t);
    return true;
}

static void set_rule(struct access_table *t, uint32_t slot, const struct access_rule *rule)
{
    if (t->rules[slot].user[0] != '\0') {
        uint32_t at = access_table_position(t, &t->rules[slot]);
        while (t->sorted[at] != slot) { /* behind an equal rule */
            at++;
        }
        t->n_rules--;
        memmove(&t->sorted[at], &t->sorted[at + 1], (t->n_rules - at) * sizeof(t->sorted[0]));
    }
    t->rules[slot] = *rule;
    if (rule->user[0] != '\0') {
        uint32_t at = access_table_position(t, rule);
        memmove(&t->sorted[at + 1], &t->sorted[at], (t->n_rules - at) * sizeof(t->sorted[0]));
        t->sorted[at] = (uint16_t)slot;
        t->n_rules++;
    }
}

static bool fold_rule(struct access_table **table, uint32_t slot, const uint8_t *value, size_t len)
{
    struct access_rule rule = {0};
    Weir__AccessRule *m = weir__access_rule__unpack(NULL, len, value);
    bool good = m != NULL && (m->user[0] == '\0' || access_rule_from_message(m, &rule, NULL) == 0);
    weir__access_rule__free_unpacked(m, NULL);
    struct access_table *t = good ? own(table) : NULL;
    struct access_rule *rules =
        t != NULL ? reach_slot(t->rules, &t->n_rule_slots, slot, sizeof(rule)) : NULL;
    if (rules == NULL) {
        return false;
    }
    t->rules = rules;
    set_rule(t, slot, &rule);
    return true;
}

static bool fold_group(struct access_table **table, uint32_t slot, const uint8_t *value, size_t len)
{
    struct access_group group;
    Weir__AccessGroup *m = weir__access_group__unpack(NULL, len, value);
    bool good = m != NULL && access_group_from_message(m, &group);
    weir__access_group__free_unpacked(m, NULL);
    struct access_table *t = good ? own(table) : NULL;
    struct access_group *slots =
        t != NULL ? reach_slot(t->groups.slots, &t->groups.n_slots, slot, sizeof(group)) : NULL;
    if (slots == NULL) {
        return false;
    }
    t->groups.slots = slots;
    access_groups_set(&t->groups, slot, &group);
    return true;
}

static bool fold_decoy(struct access_table **table, const uint8_t *value, size_t len)
{
    Weir__AccessDecoy *m = weir__access_decoy__unpack(NULL, len, value);
    struct access_table *t = m != NULL && m->key.len == ACCESS_DECOY_SIZE ? own(table) : NULL;
    if (t != NULL) {
        memcpy(t->decoy, m->key.data, ACCESS_DECOY_SIZE);
        t->has_decoy = true;
    }
    weir__access_decoy__free_unpacked(m, NULL);
    return t != NULL;
}

/* A slot has one spelling, because compaction keeps a record for each. */
static bool slot_of(const char *key, const char *prefix, uint32_t limit, uint32_t *ret_slot)
{
    char expected[CLUSTER_KEY_MAX];
    size_t n = strlen(prefix);
    if (strncmp(key, prefix, n) != 0) {
        return false;
    }
    *ret_slot = (uint32_t)strtoul(key + n, NULL, 10);
    (void)snprintf(expected, sizeof(expected), "%s%u", prefix, *ret_slot);
    return *ret_slot < limit && strcmp(key, expected) == 0;
}

bool access_is_key(const void *key, size_t len)
{
    size_t n = strlen(ACCESS_KEY_PREFIX);
    return len > n && memcmp(key, ACCESS_KEY_PREFIX, n) == 0;
}

bool access_table_fold(struct access_table **table, const char *key, const uint8_t *value,
                       size_t len)
{
    uint32_t slot = 0;
    bool good = false;
    if (slot_of(key, USER_KEY, ACCESS_USERS_MAX, &slot)) {
        good = fold_user(table, slot, value, len);
    } else if (slot_of(key, RULE_KEY, ACCESS_RULES_MAX, &slot)) {
        good = fold_rule(table, slot, value, len);
    } else if (slot_of(key, GROUP_KEY, ACCESS_GROUPS_MAX, &slot)) {
        good = fold_group(table, slot, value, len);
    } else if (strcmp(key, DECOY_KEY) == 0) {
        good = fold_decoy(table, value, len);
    }
    if (good) {
        (*table)->version++;
    }
    return good;
}

/* --- Records --- */

static void put_record(struct cluster_record *r, const char *key, const ProtobufCMessage *value)
{
    bytes_reset(&r->key);
    bytes_reset(&r->value);
    bytes_put(&r->key, key, strlen(key));
    (void)bytes_reserve(&r->value, 1); /* an empty value with a NULL pointer is a tombstone */
    message_pack(&r->value, value);
}

void access_put_user(struct cluster_record *r, uint32_t slot, const struct access_user *user)
{
    char key[CLUSTER_KEY_MAX];
    struct access_user_message m = {.user = WEIR__ACCESS_USER__INIT};
    if (user != NULL) {
        access_user_to_message(user, &m);
    }
    (void)snprintf(key, sizeof(key), USER_KEY "%u", slot);
    put_record(r, key, &m.user.base);
}

void access_put_rule(struct cluster_record *r, uint32_t slot, const struct access_rule *rule)
{
    char key[CLUSTER_KEY_MAX];
    Weir__AccessRule m = WEIR__ACCESS_RULE__INIT;
    if (rule != NULL) {
        access_rule_to_message(rule, &m);
    }
    (void)snprintf(key, sizeof(key), RULE_KEY "%u", slot);
    put_record(r, key, &m.base);
}

void access_put_group(struct cluster_record *r, uint32_t slot, const struct access_group *group)
{
    char key[CLUSTER_KEY_MAX];
    Weir__AccessGroup m = WEIR__ACCESS_GROUP__INIT;
    if (group != NULL) {
        m.name = message_text(group->name);
        m.session_ms = group->session_ms;
        m.heartbeat_ms = group->heartbeat_ms;
    }
    (void)snprintf(key, sizeof(key), GROUP_KEY "%u", slot);
    put_record(r, key, &m.base);
}

void access_put_decoy(struct cluster_record *r, const uint8_t key[ACCESS_DECOY_SIZE])
{
    Weir__AccessDecoy m = WEIR__ACCESS_DECOY__INIT;
    uint8_t copy[ACCESS_DECOY_SIZE];
    memcpy(copy, key, sizeof(copy));
    m.key = (ProtobufCBinaryData){.len = sizeof(copy), .data = copy};
    put_record(r, DECOY_KEY, &m.base);
}

int access_table_each_record(const struct access_table *t, struct cluster_record *r,
                             int (*put)(void *data, const struct cluster_record *r), void *data)
{
    int rv = 0;
    if (t == NULL) {
        return 0;
    }
    if (t->has_decoy) {
        access_put_decoy(r, t->decoy);
        rv = put(data, r);
    }
    for (uint32_t slot = 0; rv == 0 && slot < t->n_user_slots; slot++) {
        if (t->users[slot].name[0] != '\0') {
            access_put_user(r, slot, &t->users[slot]);
            rv = put(data, r);
        }
    }
    for (uint32_t i = 0; rv == 0 && i < t->n_rules; i++) {
        access_put_rule(r, t->sorted[i], &t->rules[t->sorted[i]]);
        rv = put(data, r);
    }
    for (uint32_t i = 0; rv == 0 && i < t->groups.n; i++) {
        access_put_group(r, t->groups.sorted[i], &t->groups.slots[t->groups.sorted[i]]);
        rv = put(data, r);
    }
    return rv;
}
