/* Any bytes as each message of a log-in, and as records of users and rules. What was folded must
 * stay sorted, give the same table when it is written again, and never open a hidden topic. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "nodes/broker/access/session.h"

#define RECORD_HEADER 3 /* kind, slot and length of the value */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The first message ends at a line feed. */
static void try_login(const uint8_t *data, size_t size)
{
    static const struct scram_keys keys = {.iterations = SCRAM_ITERATIONS_MAX,
                                           .salt_len = SCRAM_SALT_MAX};
    static const uint8_t random[SCRAM_RANDOM_SIZE];
    const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
    size_t first_len = end != NULL ? (size_t)(end - data) : size;
    struct scram_plain plain;
    struct scram_message final;
    struct scram s;
    if (scram_parse_plain(data, size, &plain) == 0) {
        assert(strlen(plain.user) < SCRAM_USER_SIZE);
        assert(plain.password + plain.password_len == data + size);
    }
    if (scram_server_begin(&s, SCRAM_SHA256, data, first_len) == 0 && end != NULL) {
        scram_server_challenge(&s, &keys, random);
        assert(scram_server_finish(&s, end + 1, size - first_len - 1, &final) != 0);
    }
}

static int fold_again(void *data, const struct cluster_record *r)
{
    char key[CLUSTER_KEY_MAX];
    (void)snprintf(key, sizeof(key), "%.*s", (int)r->key.len, (const char *)r->key.data);
    assert(access_table_fold(data, key, r->value.data, r->value.len));
    return 0;
}

static void check_table(const struct access_table *t)
{
    struct access_table *copy = NULL;
    struct cluster_record record;
    cluster_record_init(&record);
    assert(access_table_each_record(t, &record, fold_again, (void *)&copy) == 0);
    assert((copy != NULL ? copy->n_rules : 0) == t->n_rules);
    assert((copy != NULL ? copy->groups.n : 0) == t->groups.n);
    for (uint32_t slot = 0; slot < t->groups.n_slots; slot++) {
        const char *name = t->groups.slots[slot].name;
        assert((access_groups_find(&t->groups, name) != NULL) == (name[0] != '\0'));
    }
    for (uint32_t i = 1; i < t->n_rules; i++) {
        assert(access_rule_compare(&t->rules[t->sorted[i - 1]], &t->rules[t->sorted[i]]) <= 0);
    }
    for (uint32_t slot = 0; slot < t->n_user_slots; slot++) {
        struct access_session s = {.kind = ACCESS_USER, .slot = slot, .hash = SCRAM_SHA256};
        memcpy(s.user, t->users[slot].name, sizeof(s.user));
        memcpy(s.stored_key, t->users[slot].keys[0].stored_key, sizeof(s.stored_key));
        assert(!access_session_allows(t, NAMES_OF_SITE, &s, ACCESS_READ, ACCESS_TOPIC, "private"));
        assert(!access_session_allows(t, NAMES_OF_SITE, &s, ACCESS_WRITE, ACCESS_TOPIC, "chat"));
    }
    cluster_record_close(&record);
    access_table_release(copy);
}

static void try_records(const uint8_t *data, size_t size)
{
    static const char *const keys[] = {"user/", "rule/", "decoy", "group/"};
    struct access_table *t = NULL;
    while (size >= RECORD_HEADER && size - RECORD_HEADER >= data[2]) {
        char key[CLUSTER_KEY_MAX];
        unsigned kind = data[0] % 4;
        int n = snprintf(key, sizeof(key), ACCESS_KEY_PREFIX "%s", keys[kind]);
        if (kind != 2) {
            (void)snprintf(key + n, sizeof(key) - (size_t)n, "%u", data[1]);
        }
        (void)access_table_fold(&t, key, data + RECORD_HEADER, data[2]);
        size -= RECORD_HEADER + data[2];
        data += RECORD_HEADER + data[2];
    }
    if (t != NULL) {
        check_table(t);
    }
    access_table_release(t);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    try_login(data, size);
    try_records(data, size);
    return 0;
}
