/* The requests that the port serves. ApiVersions lists them. */
#include <string.h>

#include "nodes/broker/kafka/aliases.h"
#include "nodes/broker/kafka/catch_up.h"
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/priv.h"
#include "nodes/broker/kafka/slices.h"
#include "nodes/broker/transactions/transactions.h"

#define TRANSACTION_FEATURE "transaction.version"
#define TRANSACTION_VERSION 2 /* KIP-890 */
#define FEATURES_EPOCH      1 /* clients keep the features with the highest one */

/* What a handler gets by default. It may walk that much in one piece. */
static const struct kafka_limits short_limits = {.entries = 2048, .text_bytes = 512u << 10};
/* Enough to name every topic and partition that a cluster can have. */
static const struct kafka_limits long_limits = {.entries = 65536, .text_bytes = 8u << 20};
/* For partitions of many groups, or settings of many topics. The arena limits them as well. */
static const struct kafka_limits nested_limits = {
    .entries = 2u << 20, .text_bytes = KAFKA_FRAME_MAX, .list_entries = 65536};

struct row {
    kafka_handler handle; /* NULL: not served */
    bool before_login;
    bool catches_up; /* it runs after kafka_catch_up */
    bool is_sliced;  /* it follows slices.h, and gets the long limits */
    bool is_nested;  /* it gets the nested limits instead: no step walks more than one list */
};

static void handle_api_versions(struct kafka_request *r);

static const struct row rows[KAFKA_API_KEY_MAX + 1] = {
    [KAFKA_API_API_VERSIONS] = {handle_api_versions, .before_login = true},
    [KAFKA_API_METADATA] = {kafka_handle_metadata, .is_sliced = true},
    [KAFKA_API_DESCRIBE_CLUSTER] = {kafka_handle_describe_cluster},

    /* records/ */
    [KAFKA_API_PRODUCE] = {kafka_handle_produce, .is_sliced = true},
    [KAFKA_API_FETCH] = {kafka_handle_fetch, .is_sliced = true},
    [KAFKA_API_LIST_OFFSETS] = {kafka_handle_list_offsets, .is_sliced = true},
    [KAFKA_API_OFFSET_FOR_LEADER_EPOCH] = {kafka_handle_offset_for_leader_epoch, .is_sliced = true},

    /* groups/ */
    [KAFKA_API_FIND_COORDINATOR] = {kafka_handle_find_coordinator, .is_sliced = true},
    [KAFKA_API_JOIN_GROUP] = {kafka_handle_join_group},
    [KAFKA_API_SYNC_GROUP] = {kafka_handle_sync_group},
    [KAFKA_API_HEARTBEAT] = {kafka_handle_heartbeat},
    [KAFKA_API_LEAVE_GROUP] = {kafka_handle_leave_group, .is_sliced = true},
    [KAFKA_API_OFFSET_COMMIT] = {kafka_handle_offset_commit, .is_sliced = true},
    [KAFKA_API_TXN_OFFSET_COMMIT] = {kafka_handle_txn_offset_commit, .is_sliced = true},
    [KAFKA_API_OFFSET_FETCH] = {kafka_handle_offset_fetch, .is_sliced = true, .is_nested = true},
    [KAFKA_API_OFFSET_DELETE] = {kafka_handle_offset_delete, .is_sliced = true},
    [KAFKA_API_DESCRIBE_GROUPS] = {kafka_handle_describe_groups, .is_sliced = true},
    [KAFKA_API_LIST_GROUPS] = {kafka_handle_list_groups, .is_sliced = true},
    [KAFKA_API_DELETE_GROUPS] = {kafka_handle_delete_groups, .is_sliced = true},
    [KAFKA_API_CONSUMER_GROUP_DESCRIBE] = {kafka_handle_consumer_group_describe, .is_sliced = true},
    [KAFKA_API_CONSUMER_GROUP_HEARTBEAT] = {kafka_handle_consumer_group_heartbeat,
                                            .is_sliced = true},

    /* transactions/ */
    [KAFKA_API_INIT_PRODUCER_ID] = {kafka_handle_init_producer_id},
    [KAFKA_API_ADD_PARTITIONS_TO_TXN] = {kafka_handle_add_partitions_to_txn, .is_sliced = true},
    [KAFKA_API_ADD_OFFSETS_TO_TXN] = {kafka_handle_add_offsets_to_txn},
    [KAFKA_API_END_TXN] = {kafka_handle_end_txn},
    [KAFKA_API_DESCRIBE_PRODUCERS] = {kafka_handle_describe_producers, .is_sliced = true},
    [KAFKA_API_DESCRIBE_TRANSACTIONS] = {kafka_handle_describe_transactions, .is_sliced = true},
    [KAFKA_API_LIST_TRANSACTIONS] = {kafka_handle_list_transactions, .is_sliced = true},

    /* admin/ */
    [KAFKA_API_CREATE_TOPICS] = {kafka_handle_create_topics, .is_sliced = true},
    /* The right for an id depends on its topic's name, which this broker must know. */
    [KAFKA_API_DELETE_TOPICS] = {kafka_handle_delete_topics, .is_sliced = true, .catches_up = true},
    [KAFKA_API_CREATE_PARTITIONS] = {kafka_handle_create_partitions, .is_sliced = true},
    [KAFKA_API_DESCRIBE_CONFIGS] = {kafka_handle_describe_configs, .is_sliced = true,
                                    .is_nested = true, .catches_up = true},
    [KAFKA_API_ALTER_CONFIGS] = {kafka_handle_alter_configs, .is_sliced = true},
    [KAFKA_API_INCREMENTAL_ALTER_CONFIGS] = {kafka_handle_incremental_alter_configs,
                                             .is_sliced = true},
    [KAFKA_API_DELETE_RECORDS] = {kafka_handle_delete_records, .is_sliced = true},
    [KAFKA_API_DESCRIBE_LOG_DIRS] = {kafka_handle_describe_log_dirs, .is_sliced = true},
    [KAFKA_API_LIST_CONFIG_RESOURCES] = {kafka_handle_list_config_resources, .is_sliced = true,
                                         .catches_up = true},
    [KAFKA_API_ALTER_PARTITION_REASSIGNMENTS] = {kafka_handle_alter_reassignments,
                                                 .is_sliced = true, .catches_up = true},
    [KAFKA_API_LIST_PARTITION_REASSIGNMENTS] = {kafka_handle_list_reassignments, .is_sliced = true},

    /* access/ */
    [KAFKA_API_SASL_HANDSHAKE] = {kafka_handle_sasl_handshake, .before_login = true},
    [KAFKA_API_SASL_AUTHENTICATE] = {kafka_handle_sasl_authenticate, .before_login = true},
    [KAFKA_API_DESCRIBE_ACLS] = {kafka_handle_describe_acls, .is_sliced = true, .catches_up = true},
    [KAFKA_API_CREATE_ACLS] = {kafka_handle_create_acls, .is_sliced = true},
    [KAFKA_API_DELETE_ACLS] = {kafka_handle_delete_acls, .is_sliced = true},
    [KAFKA_API_DESCRIBE_CLIENT_QUOTAS] = {kafka_handle_describe_client_quotas, .catches_up = true},
    [KAFKA_API_ALTER_CLIENT_QUOTAS] = {kafka_handle_alter_client_quotas, .is_sliced = true},
    [KAFKA_API_DESCRIBE_USER_SCRAM_CREDENTIALS] = {kafka_handle_describe_user_scram_credentials,
                                                   .catches_up = true},
    [KAFKA_API_ALTER_USER_SCRAM_CREDENTIALS] = {kafka_handle_alter_user_scram_credentials,
                                                .is_sliced = true, .catches_up = true},
};

static void list_features(struct kafka_request *r)
{
    struct kafka_api_versions_response *out = r->response;
    if (KAFKA_ALLOC(&r->arena, out, supported_features, 1)) {
        /* Clients that send a version below 4 fail at a minimum of 0. */
        *out->supported_features = (struct kafka_api_versions_response_supported_feature){
            TRANSACTION_FEATURE, r->header.api_version < 4 ? 1 : 0, TRANSACTION_VERSION};
    }
    if (txn_is_supported(r->broker) && KAFKA_ALLOC(&r->arena, out, finalized_features, 1)) {
        out->finalized_features_epoch = FEATURES_EPOCH;
        *out->finalized_features = (struct kafka_api_versions_response_finalized_feature){
            TRANSACTION_FEATURE, TRANSACTION_VERSION, TRANSACTION_VERSION};
    }
}

static void handle_api_versions(struct kafka_request *r)
{
    struct kafka_api_versions_response *response = r->response;
    size_t n = 0;
    if (KAFKA_ALLOC(&r->arena, response, api_keys, KAFKA_API_KEY_MAX + 1)) {
        for (int key = 0; key <= KAFKA_API_KEY_MAX; key++) {
            if (rows[key].handle != NULL) {
                const struct kafka_api *api = kafka_api(key);
                response->api_keys[n].api_key = api->key;
                response->api_keys[n].min_version = api->min_version;
                response->api_keys[n].max_version = api->max_version;
                n++;
            }
        }
        response->n_api_keys = n;
    }
    list_features(r);
    kafka_reply(r);
}

/* A newer client learns the versions from an error in version 0, and asks again. */
static void refuse_newer_api_versions(struct kafka_request *r)
{
    struct kafka_api_versions_response response;
    kafka_init(KAFKA_TYPE(api_versions_response), &response);
    response.error_code = KAFKA_UNSUPPORTED_VERSION;
    r->header.api_version = 0;
    r->response = &response;
    handle_api_versions(r);
}

static bool has_key(const struct kafka_request *r, int key)
{
    return !r->session->expects_token && r->frame.len >= sizeof(int16_t) &&
           load_be16(r->frame.data) == key;
}

bool kafka_is_pipelined(const struct kafka_request *r)
{
    return has_key(r, KAFKA_API_PRODUCE);
}

bool kafka_outlives_client(const struct kafka_request *r)
{
    return kafka_is_pipelined(r) || has_key(r, KAFKA_API_OFFSET_COMMIT) ||
           has_key(r, KAFKA_API_LEAVE_GROUP);
}

bool kafka_quota_of(const struct kafka_request *r, enum access_quota *ret_quota)
{
    if (has_key(r, KAFKA_API_PRODUCE)) {
        *ret_quota = ACCESS_PRODUCED;
        return true;
    }
    if (has_key(r, KAFKA_API_FETCH)) {
        *ret_quota = ACCESS_FETCHED;
        return true;
    }
    return false;
}

static int check_allowed(const struct kafka_request *r, const struct kafka_api *api,
                         struct error *err)
{
    const struct access_session *access = &r->session->access;
    if (rows[api->key].handle == NULL) {
        return error_set(err, WEIR_EVERSION, "%s is not supported", api->name);
    }
    if (access->kind == ACCESS_NOBODY && !rows[api->key].before_login) {
        return error_set(err, WEIR_EAUTH, "%s before a log-in: the client needs SASL", api->name);
    }
    if (!access_is_current(r->broker, access)) {
        return error_set(err, WEIR_EAUTH, ACCESS_ENDED);
    }
    return 0;
}

/* --- Decoding --- */

static int decode_header(struct kafka_request *r)
{
    struct cursor in;
    cursor_init(&in, r->frame.data, r->frame.len);
    int rv = kafka_decode_header(&in, &r->arena, &r->header, &r->error);
    if (rv != 0) {
        return rv;
    }
    if (r->header.client_id == NULL) {
        r->header.client_id = "";
    }
    const struct kafka_api *api = kafka_api(r->header.api_key);
    r->body_at = in.pos;
    r->is_sliced = rows[api->key].is_sliced;
    r->response = kafka_new(&r->arena, api->response, 1);
    if (r->response == NULL) {
        return error_set(&r->error, WEIR_ENOMEM, "out of memory");
    }
    return check_allowed(r, api, &r->error);
}

static struct kafka_limits limits_of(const struct kafka_request *r)
{
    if (!r->slices.is_long) {
        return short_limits;
    }
    return rows[r->header.api_key].is_nested ? nested_limits : long_limits;
}

static void decode_body(struct kafka_request *r)
{
    struct cursor in;
    void *body = NULL;
    cursor_init(&in, r->frame.data + r->body_at, r->frame.len - r->body_at);
    r->error.code =
        kafka_decode_request(&r->header, &in, limits_of(r), &r->arena, &body, &r->error);
    if (r->error.code == 0 && r->broker->topics.names == NAMES_OF_RECORDS) {
        kafka_aliases_apply(kafka_api(r->header.api_key)->request, body);
    }
    r->body = body;
}

/* Most responses have errors only for their entries. Kafka, too, closes the connection then. */
static void refuse_as_too_long(struct kafka_request *r)
{
    const struct kafka_type *type = kafka_api(r->header.api_key)->response;
    const int16_t code = KAFKA_INVALID_REQUEST;
    for (size_t i = 0; i < type->n_fields; i++) {
        const struct kafka_field *field = &type->fields[i];
        if (strcmp(field->name, "error_code") == 0 &&
            kafka_field_in(field, r->header.api_version)) {
            memcpy((char *)r->response + field->offset, &code, sizeof(code));
            kafka_reply(r);
            return;
        }
    }
    kafka_fail(r, r->error.text);
}

static void handle(struct kafka_request *r)
{
    if (r->arena.failed) {
        kafka_reply(r);
    } else if (r->error.code == WEIR_ERANGE) {
        refuse_as_too_long(r);
    } else if (r->error.code != 0) {
        kafka_fail(r, r->error.text);
    } else if (rows[r->header.api_key].catches_up) {
        kafka_catch_up(r, rows[r->header.api_key].handle);
    } else {
        rows[r->header.api_key].handle(r);
    }
}

void kafka_dispatch(struct kafka_request *r)
{
    if (r->session->expects_token) {
        kafka_handle_sasl_token(r);
        return;
    }
    int rv = decode_header(r);
    if (rv == WEIR_EVERSION && r->header.api_key == KAFKA_API_API_VERSIONS) {
        refuse_newer_api_versions(r);
        return;
    }
    if (rv != 0) {
        kafka_fail(r, r->error.text);
        return;
    }
    decode_body(r);
    if (r->error.code == WEIR_ERANGE && r->is_sliced) {
        r->slices.is_long = true;
        kafka_offload(r, decode_body, handle);
        return;
    }
    handle(r);
}
