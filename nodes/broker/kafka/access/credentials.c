/* DescribeUserScramCredentials and AlterUserScramCredentials: the passwords of users. */
#include <string.h>

#include "nodes/broker/broker_priv.h"
#include "nodes/broker/kafka/access/submit.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/slices.h"

#define NO_CREDENTIAL "the user has no such credential"

/* --- DescribeUserScramCredentials --- */

/* `user` NULL: there is none of that name. */
static void put_user(struct kafka_request *r, const char *name, const struct access_user *user)
{
    struct kafka_describe_user_scram_credentials_response *response = r->response;
    struct kafka_describe_user_scram_credentials_response_result *result =
        &response->results[response->n_results++];
    result->user = name;
    if (user == NULL || !access_user_has_keys(user)) {
        result->error_code = KAFKA_RESOURCE_NOT_FOUND;
        result->error_message = NO_CREDENTIAL;
        return;
    }
    if (!KAFKA_ALLOC(&r->arena, result, credential_infos, SCRAM_HASHES)) {
        return;
    }
    result->n_credential_infos = 0;
    for (enum scram_hash hash = SCRAM_SHA256; hash <= SCRAM_SHA512; hash++) {
        uint32_t iterations = user->keys[hash - 1].iterations;
        if (iterations != 0) {
            result->credential_infos[result->n_credential_infos].mechanism = (int8_t)hash;
            result->credential_infos[result->n_credential_infos++].iterations = (int32_t)iterations;
        }
    }
}

void kafka_handle_describe_user_scram_credentials(struct kafka_request *r)
{
    const struct kafka_describe_user_scram_credentials_request *body = r->body;
    struct kafka_describe_user_scram_credentials_response *response = r->response;
    const struct access_table *t = access_table_of(r->broker);
    struct kafka_access_outcome outcome =
        kafka_access_admit(r, ACCESS_DESCRIBE, body->n_users, ACCESS_USERS_MAX);
    response->error_code = outcome.code;
    response->error_message = outcome.text;
    if (outcome.code != KAFKA_NONE ||
        !KAFKA_ALLOC(&r->arena, response, results, ACCESS_USERS_MAX)) {
        kafka_reply(r);
        return;
    }
    response->n_results = 0;
    for (size_t i = 0; i < body->n_users; i++) {
        put_user(r, body->users[i].name, access_table_user(t, body->users[i].name));
    }
    for (uint32_t slot = 0; body->n_users == 0 && t != NULL && slot < t->n_user_slots; slot++) {
        if (access_user_has_keys(&t->users[slot])) {
            put_user(r, t->users[slot].name, &t->users[slot]);
        }
    }
    kafka_reply(r);
}

/* --- AlterUserScramCredentials --- */

/* All that a request says about one user. It is stored completely or not at all. */
struct edit {
    Weir__AccessUserChange change;
    struct kafka_alter_user_scram_credentials_response_result *result;
    bool is_named[SCRAM_HASHES];
    uint32_t dropped[SCRAM_HASHES];
    struct scram_keys keys[SCRAM_HASHES];
    Weir__AccessKeys messages[SCRAM_HASHES], *list[SCRAM_HASHES];
};

static void refuse(struct kafka_request *r, struct edit *e, enum kafka_error code, const char *text)
{
    e->result->error_code = (int16_t)code;
    e->result->error_message = kafka_arena_strdup(&r->arena, text);
}

/* Each edit has the result at its own index. */
static struct edit *edit_of(struct kafka_request *r, struct edit *edits, const char *name)
{
    struct kafka_alter_user_scram_credentials_response *response = r->response;
    for (size_t i = 0; i < response->n_results; i++) {
        if (strcmp(response->results[i].user, name) == 0) {
            return &edits[i];
        }
    }
    struct edit *e = &edits[response->n_results];
    e->result = &response->results[response->n_results++];
    e->result->user = name;
    weir__access_user_change__init(&e->change);
    e->change.name = message_text(name);
    e->change.keys = e->list;
    e->change.dropped_hashes = e->dropped;
    return e;
}

/* False: the user's edit is refused. */
static bool take_mechanism(struct kafka_request *r, struct edit *e, int8_t mechanism)
{
    struct error err = {0};
    if (access_user_name_check(e->change.name, &err) != 0) {
        refuse(r, e, KAFKA_UNACCEPTABLE_CREDENTIAL, err.text);
    } else if (strcmp(e->change.name, ACCESS_EVERY) == 0) {
        refuse(r, e, KAFKA_UNACCEPTABLE_CREDENTIAL, ACCESS_EVERY " means all users");
    } else if (mechanism != SCRAM_SHA256 && mechanism != SCRAM_SHA512) {
        refuse(r, e, KAFKA_UNSUPPORTED_SASL_MECHANISM, "the mechanism is unknown");
    } else if (e->is_named[mechanism - 1]) {
        refuse(r, e, KAFKA_DUPLICATE_RESOURCE, "the request changes a credential twice");
    } else {
        e->is_named[mechanism - 1] = true;
    }
    return e->result->error_code == KAFKA_NONE;
}

static void take_deletion(struct kafka_request *r, struct edit *e, int8_t mechanism)
{
    if (!take_mechanism(r, e, mechanism)) {
        return;
    }
    const struct access_user *user = access_table_user(access_table_of(r->broker), e->change.name);
    if (user == NULL || user->keys[mechanism - 1].iterations == 0) {
        refuse(r, e, KAFKA_RESOURCE_NOT_FOUND, NO_CREDENTIAL);
    } else {
        e->dropped[e->change.n_dropped_hashes++] = (uint8_t)mechanism;
    }
}

static void take_upsertion(struct kafka_request *r, struct edit *e,
                           const struct kafka_alter_user_scram_credentials_request_upsertion *from)
{
    struct scram_keys checked[SCRAM_HASHES];
    struct error err = {0};
    if (!take_mechanism(r, e, from->mechanism)) {
        return;
    }
    enum scram_hash hash = from->mechanism == SCRAM_SHA256 ? SCRAM_SHA256 : SCRAM_SHA512;
    struct scram_keys *keys = &e->keys[hash - 1];
    Weir__AccessKeys *message = &e->messages[hash - 1];
    if (from->salt.len > SCRAM_SALT_MAX || from->salted_password.len != scram_key_size(hash)) {
        refuse(r, e, KAFKA_UNACCEPTABLE_CREDENTIAL,
               "the salt or the salted password has a wrong size");
        return;
    }
    keys->iterations = (uint32_t)from->iterations;
    keys->salt_len = (uint32_t)from->salt.len;
    memcpy(keys->salt, from->salt.data, from->salt.len);
    scram_keys_from_salted(hash, from->salted_password.data, keys);
    access_keys_to_message(hash, keys, message);
    if (access_keys_from_message(message, checked, &err) != 0) {
        refuse(r, e, KAFKA_UNACCEPTABLE_CREDENTIAL, err.text);
    } else {
        e->list[e->change.n_keys++] = message;
    }
}

static void finish_edits(struct kafka_request *r, struct kafka_access_part *part)
{
    struct kafka_alter_user_scram_credentials_response *response = r->response;
    for (size_t i = part->from; i < part->to; i++) {
        if (response->results[i].error_code == KAFKA_NONE) {
            response->results[i].error_code = part->outcome.code;
            response->results[i].error_message = part->outcome.text;
        }
    }
}

/* The response has no error of its own, so each item gets it. */
static void refuse_all(struct kafka_request *r, struct kafka_access_outcome outcome)
{
    const struct kafka_alter_user_scram_credentials_request *body = r->body;
    struct kafka_alter_user_scram_credentials_response *response = r->response;
    for (size_t i = 0; i < response->n_results; i++) {
        response->results[i].user = i < body->n_deletions
                                        ? body->deletions[i].name
                                        : body->upsertions[i - body->n_deletions].name;
        response->results[i].error_code = outcome.code;
        response->results[i].error_message = outcome.text;
    }
    kafka_reply(r);
}

static void take_item(struct kafka_request *r, size_t i)
{
    const struct kafka_alter_user_scram_credentials_request *body = r->body;
    if (i < body->n_deletions) {
        take_deletion(r, edit_of(r, r->data, body->deletions[i].name),
                      body->deletions[i].mechanism);
    } else {
        size_t k = i - body->n_deletions;
        take_upsertion(r, edit_of(r, r->data, body->upsertions[k].name), &body->upsertions[k]);
    }
}

static void build_edits(struct kafka_request *r, struct kafka_access_part *part)
{
    struct edit *edits = part->data;
    Weir__AccessChange *m = &part->change;
    m->users = (Weir__AccessUserChange **)kafka_arena_alloc(&r->arena, part->to - part->from,
                                                            sizeof(void *));
    for (size_t i = part->from; i < part->to && m->users != NULL; i++) {
        if (edits[i].result->error_code == KAFKA_NONE) {
            m->users[m->n_users++] = &edits[i].change;
        }
    }
}

static void submit_edits(struct kafka_request *r)
{
    const struct kafka_alter_user_scram_credentials_response *response = r->response;
    const struct kafka_access_plan plan = {
        .n_items = response->n_results,
        .part_size = KAFKA_ACCESS_PART_SIZE,
        .build = build_edits,
        .finish = finish_edits,
        .data = r->data,
    };
    kafka_access_submit(r, plan);
}

void kafka_handle_alter_user_scram_credentials(struct kafka_request *r)
{
    const struct kafka_alter_user_scram_credentials_request *body = r->body;
    struct kafka_alter_user_scram_credentials_response *response = r->response;
    size_t n = body->n_deletions + body->n_upsertions;
    struct kafka_access_outcome outcome = kafka_access_admit(r, ACCESS_ALTER, n, ACCESS_USERS_MAX);
    if (!KAFKA_ALLOC(&r->arena, response, results, n) || outcome.code != KAFKA_NONE) {
        refuse_all(r, outcome);
        return;
    }
    response->n_results = 0;
    r->data = kafka_arena_alloc(&r->arena, n, sizeof(struct edit));
    kafka_each(r, n, take_item, submit_edits);
}
