/* The unit costs from which a plan is calculated. Costs in "us" and "us/s" are CPU time. */
#ifndef CLIENTS_CLI_PLAN_COSTS_H
#define CLIENTS_CLI_PLAN_COSTS_H

#include <stdbool.h>

#include "base/error.h"

/* Of a file of costs. It changes when a cost keeps its name and unit, but means something else. */
#define PLAN_COSTS_VERSION 1

enum plan_cost {
    COST_FRONT_IDLE,
    COST_HOME_PARTITION,
    COST_LOG_IDLE,
    COST_LOG_REPLICA,
    COST_LOG_LINK,
    COST_LOG_RECORD,
    COST_LOG_RECORD_BUSY,
    COST_LOG_RECORD_FURTHER,
    COST_LOG_IO_SHARE,
    COST_LOG_SYNCS,
    COST_LOG_SYNCS_BUSY,
    COST_MESSAGE,
    COST_MESSAGE_BUSY,
    COST_CLAIM_BUSY,
    COST_COMMAND,
    COST_COMMAND_LINK,
    COST_DELIVERY,
    COST_FEED_OPEN,
    COST_FEED_SEND,
    COST_FEED_RECEIVE,
    COST_ACCOUNT_FOLD,
    COST_ACCOUNT_SEND,
    COST_RENDITION_RECORDS,
    COST_STREAM,
    COST_STREAM_MBIT,
    COST_STREAM_IO_SHARE,
    COST_STREAM_FORWARDED,
    COST_LOWER_QUALITY,
    COST_WORKER,
    COST_WORKER_MBIT,
    COST_WATCHED,
    COST_FETCH_SEND,
    COST_FETCH_RECEIVE,
    COST_VIEWER,
    COST_VIEWER_MBIT,
    COST_HTTPS_MBIT,
    COST_LADDER_CORES,
    COST_LADDER_DECODING,
    COST_LADDER_SHARED,
    COST_LADDER_MEMORY,
    COST_WORKER_MEMORY,
    COST_PROCESS_MEMORY,
    COST_FRONT_CACHES,
    COST_RELAY_CACHE,
    COST_LOG_BUFFERS,
    COST_VIEWER_MEMORY,
    COST_RECORD_BYTES,
    COST_MESSAGE_BYTES,
    COST_USER_BYTES,
    COST_FOLLOW_BYTES,
    COST_USER_FOLLOWS,
    COST_DIRECTORY_ENTRY,
    COST_DIRECTORY_PARTITION,
    COST_CONTROLLER_FRONT,
    COST_SEGMENT_RECORDS,
    COST_LADDER_QUALITIES,
    COST_LADDER_BYTES,
    COST_ACCOUNT_CHANGES,
    COST_FOLLOW_CHANGES,
    COST_PAGE_REQUEST,
    COST_PAGE_FORWARDED,
    COST_PAGE_CACHED,
    COST_PAGE_REQUESTS,
    COST_PAGE_OWN_REQUESTS,
    COST_STATE_FETCHES,
    COST_SEARCH,
    COST_SEARCHES,
    COST_DIRECTORY_FRONT,
    COST_BACKUP_FILES,
    COST_RELAY_IDLE,
    COST_RELAY_LINK,
    COST_USER_PICTURES,
    COST_PICTURE_BYTES,
    COST_USER_CHANNELS,
    COST_CHANNEL_PICTURES,
    COST_ARTWORK_BYTES,
    COST_REFERENCE_BYTES,
    COST_PICTURE_UPLOADS,
    COST_PICTURE_FETCHES,
    COST_PROBE,
    COST_ENCODING_PROBE,
    COST_COUNT,
};

struct plan_cost_row {
    const char *name;
    double value;
    const char *unit;
    const char *benchmark; /* that measures it; NULL: it is derived or assumed */
    const char *meaning;
};
extern const struct plan_cost_row plan_cost_table[COST_COUNT];

/* Of a machine, relative to that of the built-in costs. */
struct plan_speed {
    double nodes, encoding;
};

struct plan_costs {
    double of[COST_COUNT];
    bool is_from_file[COST_COUNT];
    struct plan_speed speed;
};

void plan_costs_init(struct plan_costs *ret_costs);
/* Takes the lines "costs.NAME VALUE UNIT" of `text`, which is cut. Other costs keep their values.
 * Without the line "costs.version N", the version is 1. `file` names the text in errors. */
int plan_costs_parse(struct plan_costs *costs, const char *file, char *text, struct error *err);
int plan_costs_read(struct plan_costs *costs, const char *path, struct error *err);

/* Whether plan_costs_scale() has changed that cost. It never changes one from a file. */
bool plan_costs_is_scaled(const struct plan_costs *costs, enum plan_cost cost);
/* Makes them those of a machine with that speed. */
void plan_costs_scale(struct plan_costs *costs, struct plan_speed speed);

#endif
