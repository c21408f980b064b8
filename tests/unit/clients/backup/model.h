/* For tests of backups: a model of a cluster with a clock, and a writer that copies it to a disk in
 * memory. Its offsets, times and bytes follow from the calls alone. */
#ifndef TESTS_UNIT_CLIENTS_BACKUP_MODEL_H
#define TESTS_UNIT_CLIENTS_BACKUP_MODEL_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "clients/backup/reader.h"
#include "clients/backup/writer.h"
#include "fault_env.h"

#define MODEL_CONFIG   "tests/golden/backup/node.conf"
#define MODEL_RECORDS  8192 /* of a topic */
#define MODEL_FILES    64   /* of a recording */
#define MODEL_START_MS 1700000000000ll
#define HOUR_MS        3600000ll
#define DAY_MS         (24 * HOUR_MS)

/* Each has one partition. `private` is compacted. */
enum model_topic { CHAT, LEDGER, PRIVATE, LIFECYCLE, MODEL_TOPICS };
extern const char *const model_topics[MODEL_TOPICS];

struct model_log {
    int64_t start, end;
    int64_t lost_start, lost_end;     /* these offsets are damaged in every replica */
    int64_t packed_start, packed_end; /* these offsets are one batch without records */
    struct model_record {
        int64_t ms;
        char key[16];
        uint32_t size; /* of the value */
    } records[MODEL_RECORDS];
};

/* Of the channel "mara". */
struct model_recording {
    int64_t stamp;              /* 0: live */
    uint64_t files, unreadable; /* a bit for each */
};

struct model {
    struct source source;
    struct env *env;
    const char *location;
    int64_t now_ms;
    int64_t ahead_ms;  /* of the cluster's clock */
    int64_t travel_ms; /* of a request for its description, and again of the answer */
    bool is_cut_off;   /* that request fails */
    uint64_t cluster_id;
    struct model_log logs[MODEL_TOPICS];
    struct model_recording recordings[2]; /* their ids are 1 and 2 */
    int64_t read_ms;                      /* the time that a read of records takes */
    int64_t fetch_ms;                     /* the time that a media file takes */
    unsigned fetches;
    const char *hidden_topic;
    const char *leaderless_topic;   /* its partition 0 */
    struct source_topic created[2]; /* each partition has the records of `chat` */
    size_t n_created;
    uint32_t last_number;
    bool trims; /* `chat`, after each request for bounds, unless the report has a new start */
    /* Created topics have their own start. It moves at each of the next `expiries` reads of one. */
    int64_t created_start;
    unsigned expiries;
    unsigned reads_to_deletion; /* not 0: that read of a created topic deletes them all */
    bool created_are_deleted;   /* but they are still listed */
    bool media, repair;
    /* `lifecycle` then has a second partition, with the channel "teo" and recording 2. */
    bool divides;
    struct model_log second_lifecycle;
    int ranks[2][2]; /* of the nodes 1 and 2, for each partition; -1: it is no home */
    uint32_t interval_ms;
    int64_t client_ms; /* not 0: batches are compressed, and all records have this timestamp */
    struct backup_key key;
    struct target *target;
    struct writer *writer;
    char report[1024], warning[1024]; /* the last ones */
    struct error err;
};
extern struct model model;

/* cmocka's setup and teardown. */
int model_setup(void **state);
int model_teardown(void **state);

void model_append(enum model_topic topic, const char *key, uint32_t size);
/* Changes a recording, and writes a record about it. */
void model_record(unsigned id, uint64_t files, int64_t stamp);
struct writer_options model_options(struct target *target);
/* Starts a writer if none runs. A pass, with all media. */
int model_try_pass(void);
/* The same after that time. It must succeed. */
void model_pass(int64_t after_ms);
/* Ends the writer. */
void model_stop(void);

int model_try_open(struct backup **ret_backup);
struct backup *model_open(void);
/* Checks every record that the backup gives against the model. Returns their number. */
int64_t model_check(struct backup *b, enum model_topic topic);
/* Checks all files, and that the backup has all records of all logs. */
void model_check_all(void);
/* The files that a recording has in the backup, checked: a bit for each. */
uint64_t model_media(unsigned id);

/* Paths of the files below a folder of the target. */
struct model_files {
    char paths[256][128];
    unsigned n;
    size_t bytes;
};
const struct model_files *model_files(const char *folder);

#endif
