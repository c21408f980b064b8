#include "nodes/broker/kafka/transactions/errors.h"

#include "base/logging.h"
#include "nodes/broker/kafka/groups/lookup.h"
#include "nodes/broker/kafka/priv.h"
#include "nodes/broker/transactions/moves.h"

#define COMPLAIN_NS 10000000000u

static bool is_at_least(const struct kafka_header *h, enum kafka_api_key key, int version)
{
    return h->api_key == (int16_t)key && h->api_version >= version;
}

/* KIP-588 */
static bool knows_fenced(const struct kafka_header *h)
{
    return is_at_least(h, KAFKA_API_INIT_PRODUCER_ID, 4) ||
           is_at_least(h, KAFKA_API_ADD_PARTITIONS_TO_TXN, 2) ||
           is_at_least(h, KAFKA_API_ADD_OFFSETS_TO_TXN, 2) || is_at_least(h, KAFKA_API_END_TXN, 2);
}

/* KIP-890 */
static bool knows_abortable(const struct kafka_header *h)
{
    return is_at_least(h, KAFKA_API_PRODUCE, 11) || is_at_least(h, KAFKA_API_TXN_OFFSET_COMMIT, 4);
}

static int16_t retried_error(const struct kafka_header *h, int status)
{
    if (h->api_key == KAFKA_API_PRODUCE) {
        return KAFKA_NOT_ENOUGH_REPLICAS;
    }
    if (status == TXN_CONCURRENT && h->api_key != KAFKA_API_TXN_OFFSET_COMMIT) {
        return KAFKA_CONCURRENT_TRANSACTIONS;
    }
    return kafka_group_error(status);
}

int16_t kafka_txn_error(const struct kafka_header *header, int status)
{
    switch (status) {
    case 0:
        return KAFKA_NONE;
    case TXN_FENCED:
    case TXN_TIMED_OUT:
        return knows_fenced(header) ? KAFKA_PRODUCER_FENCED : KAFKA_INVALID_PRODUCER_EPOCH;
    case TXN_UNKNOWN_PRODUCER:
        return KAFKA_INVALID_PRODUCER_ID_MAPPING;
    case TXN_WRONG_PHASE:
        return knows_abortable(header) ? KAFKA_TRANSACTION_ABORTABLE : KAFKA_INVALID_TXN_STATE;
    case TXN_BAD_TIMEOUT:
    case TXN_NOT_FINALIZED:
        return KAFKA_INVALID_TRANSACTION_TIMEOUT;
    case TXN_TOO_LARGE:
        return KAFKA_POLICY_VIOLATION;
    case TXN_NO_ROOM:
        if (knows_abortable(header)) {
            return KAFKA_TRANSACTION_ABORTABLE; /* the abort frees memory */
        }
        return retried_error(header, status);
    case WEIR_EINVAL:
        return KAFKA_INVALID_REQUEST;
    default:
        return retried_error(header, status);
    }
}

void kafka_txn_complain(const struct kafka_request *r, const char *id, const char *reason)
{
    if (log_throttle_pass(&r->conn->server->transaction_complaints, env_now_ns(r->broker->env),
                          COMPLAIN_NS)) {
        log_warn("kafka_transaction_refused", "peer=%s id=" LOG_Q " reason=" LOG_Q,
                 r->session->peer, id, reason);
    }
}

int16_t kafka_txn_check(const struct kafka_request *r, const char *id,
                        enum access_operation operation)
{
    if (!kafka_allows(r, operation, ACCESS_PRODUCER, id)) {
        return KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    }
    if (!group_name_valid(id)) {
        return KAFKA_INVALID_REQUEST;
    }
    if (!cluster_has_level(&r->broker->cluster_view.cluster, 2)) {
        /* A node that has just started may not know better. That must not end a producer. */
        kafka_txn_complain(r, id, KAFKA_TXN_NOT_UPGRADED);
        return retried_error(&r->header, WEIR_EVERSION);
    }
    txn_note_request(r->broker);
    return KAFKA_NONE;
}
