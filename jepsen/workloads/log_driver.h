/* Between the operations of the workloads `log` and `log-kafka` (log.c) and a client library
 * (log_weir.c, log_kafka.c). Loop thread. */
#ifndef JEPSEN_WORKLOADS_LOG_DRIVER_H
#define JEPSEN_WORKLOADS_LOG_DRIVER_H

#include "jepsen/workloads/workload.h"

#define LOG_TOPIC      "jepsen"
#define LOG_GROUP      "g"
#define LOG_KEYS       6
#define LOG_SESSION_MS 6000
#define LOG_BUFFER_MAX 4096 /* records waiting to be polled; consumers pause long before */
#define LOG_CONFIG                                                                                 \
    WORKLOAD_SMALL_VIEWS "log.segment_mib = 4\nlog.free_mib_min = 32\n"                            \
                         "log.topic = " LOG_TOPIC " partitions=6\n"                                \
                         "log.topic = groups partitions=2\nlog.topic = meta partitions=1"

enum log_role { LOG_SENDER, LOG_READER, LOG_MEMBER };

struct log_record {
    uint32_t key;
    int64_t offset, value;
};

struct log_worker {
    struct log *log;
    struct process *p;
    enum log_role role;
    void *client; /* the driver's */
    /* Sender */
    int64_t value;
    uint32_t key;
    /* Reader, member */
    char committing[256];
    bool held[LOG_KEYS], rebalanced[LOG_KEYS], paused, polling, assigned, subscribed;
    int64_t next[LOG_KEYS]; /* next offset to poll, of assigned keys; -1: nothing */
    struct log_record buffer[LOG_BUFFER_MAX];
    unsigned first, n;
    struct env_timer timer;
};

struct log {
    struct run *run;
    const struct log_driver *driver;
    void *clients; /* the driver's */
    struct log_worker *workers;
    unsigned n;
    int64_t values[LOG_KEYS];
    int64_t given[LOG_KEYS]; /* next offset not yet received by a member of the group */
    int64_t ends[LOG_KEYS];  /* at the end */
    unsigned ends_missing;
    bool stopping;
    struct env_timer timer;
};

/* A function that has a result names the call below with which it reports it. */
struct log_driver {
    unsigned crashes; /* one in so many of a member's operations is a crash */
    /* A producer keeps the order of its sends also after one with an unknown outcome. */
    bool keeps_order;
    int (*open)(struct log *log, struct error *err);                /* run_started */
    void (*send)(struct log_worker *w, const char *text, size_t n); /* log_sent; to w->key */
    /* Reads these keys from the start, and no others. `mask`: a bit per key. */
    int (*assign)(struct log_worker *w, unsigned mask, struct error *err);
    int (*subscribe)(struct log_worker *w, struct error *err);
    void (*pause)(struct log_worker *w); /* w->paused has changed; may be NULL */
    /* A member has polled the key up to w->next; may be NULL. */
    void (*polled)(struct log_worker *w, uint32_t key);
    void (*commit)(struct log_worker *w); /* log_committed; w->next of the held keys */
    void (*drop)(struct log_worker *w);   /* log_dropped; ends a member without leaving */
    void (*read_ends)(struct log *log);   /* log_end_read, for each key */
    void (*close)(struct log *log);       /* log_closed */
};

void log_sent(struct log_worker *w, enum history_type type, int64_t offset, const char *error);
/* Takes a record. log_received follows the last one that has arrived. */
void log_take(struct log_worker *w, uint32_t key, int64_t offset, const void *value, size_t len);
void log_received(struct log_worker *w);
void log_key_assigned(struct log_worker *w, uint32_t key);
void log_key_revoked(struct log_worker *w, uint32_t key);
/* HISTORY_INFO drops the member. */
void log_committed(struct log_worker *w, enum history_type type, const char *error);
void log_dropped(struct log_worker *w);
/* A negative `end` is a failure. All ends are then read again, until the run's time limit. */
void log_end_read(struct log *log, uint32_t key, int64_t end);
void log_closed(struct log *log);

/* The functions of struct workload. */
int log_start(struct run *run, const struct log_driver *driver, void **ret_state,
              struct error *err);
void log_next(void *state, struct process *p);
void log_final(void *state);
void log_stop(void *state);

#endif
