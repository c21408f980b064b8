/* Private to the client: the transaction of a named producer.
 *
 *   NONE -> BEGINNING -> OPEN -> FLUSHING -> COMMITTING -> NONE
 *                          `--------`------> ABORTING ---> NONE
 *
 * Each transaction has its own epoch, so no late request can reach the next one. */
#ifndef CLIENTS_LOG_TRANSACTION_H
#define CLIENTS_LOG_TRANSACTION_H

#include "clients/log/link.h"
#include "clients/log/weir_log.h"

enum transaction_state {
    TRANSACTION_NONE,
    TRANSACTION_BEGINNING,
    TRANSACTION_OPEN,
    TRANSACTION_FLUSHING, /* the commit waits for the records and offsets */
    TRANSACTION_COMMITTING,
    TRANSACTION_ABORTING,
};

/* Begins zeroed. */
struct transaction {
    enum transaction_state state;
    bool is_required;        /* one has begun: all further records need one */
    uint32_t timeout_ms;     /* 0: the name is taken without transactions */
    uint32_t granted_ms;     /* the timeout of the name's epoch; 0: a new epoch is needed */
    bool has_writes;         /* the cluster may know of it */
    bool wants_commit;       /* the caller's request */
    bool may_be_committed;   /* an attempt had an unknown outcome */
    bool has_fenced_records; /* by another client, or by the timeout */
    struct error failure;    /* the first one */
    uint64_t deadline_ns, retry_at_ns;
    weir_transaction_cb cb;
    void *data;
    struct broker_request end;
    struct env_defer step;
};

/* transaction.c */
void transaction_kick(struct weir_client *c);
void transaction_close(struct weir_client *c);
/* It can't be committed anymore. No effect once the decision is on its way. */
void transaction_fail(struct weir_client *c, int status, const char *text);
/* 0, or the status for a record that is produced now. A refusal fails a waiting commit. */
int transaction_check_record(struct weir_client *c);
/* After records were completed or refused. */
void transaction_note_result(struct weir_client *c, const char *topic, int status);
/* After the reply to a BrokerInitProducer with transaction_ms. */
void transaction_note_epoch(struct weir_client *c, int status, const ProtobufCMessage *head);
Weir__BrokerTransactionId transaction_id(const struct weir_client *c);

/* group_transaction.c: for the client's transactional members. */
/* Pauses or resumes them, after a change of the state. */
void groups_follow_transaction(struct weir_client *c);
/* True: the transaction has all their offsets. */
bool groups_flush_offsets(struct weir_client *c);
/* May run callbacks of the members. */
void groups_end_transaction(struct weir_client *c, bool is_committed);

#endif
