/* Faults that a node names for the operator. While it has any, it reports them to every broker, so
 * a reader needs neither that node nor a controller.
 *
 *   nodes/services/health/condition.h         collects them
 *   nodes/program/problem_reports.h  sends them
 *   nodes/broker/cluster/problems.h  keeps them for a few seconds
 *   nodes/runtime/json/problems.h    reads them, for the status, the doctor and the admin screen */
#ifndef NODES_HOMES_PROBLEMS_H
#define NODES_HOMES_PROBLEMS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

#define PROBLEMS_OF_KIND_MAX 8 /* further ones are dropped */
#define PROBLEM_TEXT_SIZE    768
#define PROBLEMS_REPEAT_NS   UINT64_C(3000000000)
#define PROBLEMS_VALID_NS    UINT64_C(10000000000)

/* PROBLEM_RECOVERY is no fault. It explains why a node that works leads nothing. Nor is
 * PROBLEM_COPIES, PROBLEM_PROXY or PROBLEM_SPEECH a fault of the node that reports it. */
enum problem_kind {
    PROBLEM_COPIES,
    PROBLEM_DAMAGE,
    PROBLEM_DISK,
    PROBLEM_FOLD,
    PROBLEM_LINK,
    PROBLEM_PROCESS,
    PROBLEM_PROXY,
    PROBLEM_RECOVERY,
    PROBLEM_SPEECH,
    PROBLEM_KINDS
};
#define PROBLEMS_MAX (PROBLEM_KINDS * PROBLEMS_OF_KIND_MAX)

struct problem {
    enum problem_kind kind;
    bool is_failure;              /* else the node still does all its work */
    char subject[80];             /* "media", "chat-3", "n2:7001" */
    char text[PROBLEM_TEXT_SIZE]; /* "what is wrong; the remedy" */
};

/* Starts zeroed. */
struct problems {
    struct problem at[PROBLEMS_MAX];
    unsigned n;
};

const char *problem_kind_name(enum problem_kind kind);
/* `disk` is "data" or "media". */
void problems_add_disk(struct problems *list, const char *disk, int64_t delay_ms, bool is_frozen);
void problems_add_recovery(struct problems *list, const char *disk);
void problems_add_copies(struct problems *list, int64_t n_files);
/* `files` is a damaged_files_name. */
void problems_add_damage(struct problems *list, const char *files, int64_t n_found);
/* `text` is of base/system/lost_records.h. */
void problems_add_lost_records(struct problems *list, const char *text);
void problems_add_bucket_damage(struct problems *list, int64_t n_found, int64_t n_lost);
void problems_add_disputed_replicas(struct problems *list, int64_t n_partitions);
void problems_add_disputed_views(struct problems *list, int64_t n_partitions);
void problems_add_hasher(struct problems *list);
void problems_add_fold(struct problems *list, const char *topic, uint32_t partition,
                       int64_t offset);
/* `state` is like "detoured via n3" or "loses packets". */
void problems_add_link(struct problems *list, const char *peer, uint16_t port, const char *state);
/* The last three are of net/proxy/faults.h. */
void problems_add_proxy(struct problems *list, const char *address, const char *id,
                        const char *text, const char *advice);
/* `what` and `remedy` are of a `struct speech_fault`. */
void problems_add_speech(struct problems *list, const char *host, const char *what,
                         const char *remedy);

/* Both append the attachment of a ClusterDescribe. An empty list withdraws the last report. */
void problems_put_report(const struct problems *list, const char *node, struct bytes *out);
void problems_put_question(struct bytes *out);

#endif
