/* The requests that the port serves. ApiVersions lists them. */
#include "nodes/broker/kafka/handlers.h"
#include "nodes/broker/kafka/priv.h"

struct row {
    kafka_handler handle; /* NULL: not served */
    bool before_login;
};

static void handle_api_versions(struct kafka_request *r);

static const struct row rows[KAFKA_API_KEY_MAX + 1] = {
    [KAFKA_API_API_VERSIONS] = {handle_api_versions, .before_login = true},
    [KAFKA_API_METADATA] = {kafka_handle_metadata},
    [KAFKA_API_DESCRIBE_CLUSTER] = {kafka_handle_describe_cluster},

    /* records/ */
    [KAFKA_API_PRODUCE] = {kafka_handle_produce},
    [KAFKA_API_FETCH] = {kafka_handle_fetch},
    [KAFKA_API_LIST_OFFSETS] = {kafka_handle_list_offsets},
    [KAFKA_API_INIT_PRODUCER_ID] = {kafka_handle_init_producer_id},
    [KAFKA_API_OFFSET_FOR_LEADER_EPOCH] = {kafka_handle_offset_for_leader_epoch},

    /* groups/ */
    [KAFKA_API_FIND_COORDINATOR] = {kafka_handle_find_coordinator},
    [KAFKA_API_JOIN_GROUP] = {kafka_handle_join_group},
    [KAFKA_API_SYNC_GROUP] = {kafka_handle_sync_group},
    [KAFKA_API_HEARTBEAT] = {kafka_handle_heartbeat},
    [KAFKA_API_LEAVE_GROUP] = {kafka_handle_leave_group},
    [KAFKA_API_OFFSET_COMMIT] = {kafka_handle_offset_commit},
    [KAFKA_API_OFFSET_FETCH] = {kafka_handle_offset_fetch},
    [KAFKA_API_OFFSET_DELETE] = {kafka_handle_offset_delete},
    [KAFKA_API_DESCRIBE_GROUPS] = {kafka_handle_describe_groups},
    [KAFKA_API_LIST_GROUPS] = {kafka_handle_list_groups},
    [KAFKA_API_DELETE_GROUPS] = {kafka_handle_delete_groups},
    [KAFKA_API_CONSUMER_GROUP_HEARTBEAT] = {kafka_handle_consumer_group_heartbeat},

    /* admin/ */
    [KAFKA_API_CREATE_TOPICS] = {.handle = kafka_handle_create_topics},
    [KAFKA_API_DELETE_TOPICS] = {.handle = kafka_handle_delete_topics},
    [KAFKA_API_CREATE_PARTITIONS] = {.handle = kafka_handle_create_partitions},
    [KAFKA_API_DESCRIBE_CONFIGS] = {.handle = kafka_handle_describe_configs},
    [KAFKA_API_ALTER_CONFIGS] = {.handle = kafka_handle_alter_configs},
    [KAFKA_API_INCREMENTAL_ALTER_CONFIGS] = {.handle = kafka_handle_incremental_alter_configs},
    [KAFKA_API_DELETE_RECORDS] = {.handle = kafka_handle_delete_records},
    [KAFKA_API_DESCRIBE_LOG_DIRS] = {.handle = kafka_handle_describe_log_dirs},
    [KAFKA_API_LIST_PARTITION_REASSIGNMENTS] = {.handle = kafka_handle_list_reassignments},

    /* access/ */
    [KAFKA_API_SASL_HANDSHAKE] = {kafka_handle_sasl_handshake, .before_login = true},
    [KAFKA_API_SASL_AUTHENTICATE] = {kafka_handle_sasl_authenticate, .before_login = true},
    [KAFKA_API_DESCRIBE_ACLS] = {kafka_handle_describe_acls},
    [KAFKA_API_CREATE_ACLS] = {kafka_handle_create_acls},
    [KAFKA_API_DELETE_ACLS] = {kafka_handle_delete_acls},
    [KAFKA_API_DESCRIBE_CLIENT_QUOTAS] = {kafka_handle_describe_client_quotas},
    [KAFKA_API_ALTER_CLIENT_QUOTAS] = {kafka_handle_alter_client_quotas},
    [KAFKA_API_DESCRIBE_USER_SCRAM_CREDENTIALS] = {kafka_handle_describe_user_scram_credentials},
    [KAFKA_API_ALTER_USER_SCRAM_CREDENTIALS] = {kafka_handle_alter_user_scram_credentials},
};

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

static int decode(struct kafka_request *r, struct error *err)
{
    struct cursor in;
    void *body = NULL;
    cursor_init(&in, r->frame.data, r->frame.len);
    int rv = kafka_decode_header(&in, &r->arena, &r->header, err);
    if (rv != 0) {
        return rv;
    }
    const struct kafka_api *api = kafka_api(r->header.api_key);
    rv = check_allowed(r, api, err);
    if (rv == 0) {
        rv = kafka_decode_request(&r->header, &in, &r->arena, &body, err);
    }
    if (rv != 0) {
        return rv;
    }
    if (r->header.client_id == NULL) {
        r->header.client_id = "";
    }
    r->body = body;
    r->response = kafka_new(&r->arena, api->response, 1);
    return r->response != NULL ? 0 : error_set(err, WEIR_ENOMEM, "out of memory");
}

void kafka_dispatch(struct kafka_request *r)
{
    struct error err = {0};
    if (r->session->expects_token) {
        kafka_handle_sasl_token(r);
        return;
    }
    int rv = decode(r, &err);
    if (rv == 0) {
        rows[r->header.api_key].handle(r);
    } else if (rv == WEIR_EVERSION && r->header.api_key == KAFKA_API_API_VERSIONS) {
        refuse_newer_api_versions(r);
    } else {
        kafka_fail(r, err.text);
    }
}
