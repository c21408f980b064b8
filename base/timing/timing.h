/* Timeouts and periods (docs/internals/timing.md). table.c declares each one with its default, its
 * range and its reason. Only tests and the simulator change them.
 *
 * Values are changed before other threads start. After that, any thread may read them. */
#ifndef BASE_TIMING_TIMING_H
#define BASE_TIMING_TIMING_H

#include <stdint.h>

#include "base/error.h"

#define TIMING_VARIABLE "WEIR_TEST_TIMING"

enum timing {
    /* Waiting for the log */
    TIMING_API_BARRIER,
    TIMING_NO_MAJORITY,
    TIMING_HANDSHAKE,
    TIMING_VIDEO_AT_START,

    /* The cluster's calls */
    TIMING_CALL_SETTINGS,
    TIMING_CALL_NODE_STATE,
    TIMING_CALL_KEYS,
    TIMING_CALL_QUIET,
    TIMING_CALL_PROBE,

    /* The API's calls */
    TIMING_CALL_API_STEP,
    TIMING_CALL_LOCAL_STEP,
    TIMING_CALL_VERDICT,
    TIMING_CALL_WATCH_RIGHT,
    TIMING_CALL_ENCODER_HEALTH,
    TIMING_CALL_PULL_STATUS,
    TIMING_CALL_PLAYBACK,
    TIMING_CALL_RECORDING_SIZES,
    TIMING_CALL_ERASURE_PREVIEW,
    TIMING_CALL_STORAGE_USE,
    TIMING_CALL_DISK_ROOM,

    /* The calls of lists, relays and chat */
    TIMING_CALL_DIRECTORY,
    TIMING_CALL_LIVE_SET,
    TIMING_CALL_PURGES_COPIED,
    TIMING_CALL_RELAY_LINKS,
    TIMING_CALL_RELAY_REPORT,
    TIMING_CALL_VIEWERS,
    TIMING_CALL_VIEWER_REPORT,
    TIMING_CALL_CHAT_ROOM,

    /* The room of a stage */
    TIMING_CALL_STAGE_ROOM,
    TIMING_STAGE_HELLO,
    TIMING_STAGE_BEHIND,

    /* The calls of encoders and media */
    TIMING_CALL_CHANNEL_STATE,
    TIMING_CALL_STANDBY,
    TIMING_CALL_ENCODER_PRESENT,
    TIMING_CALL_ENCODER_DISCONNECT,
    TIMING_CALL_PATH_CHECK,
    TIMING_CALL_WHIP_OFFER,
    TIMING_CALL_WHIP_SESSION,
    TIMING_CALL_STAGE_PAIRS,
    TIMING_CALL_WORKER_LOAD,
    TIMING_CALL_WORKER_DEMAND,
    TIMING_CALL_DIVIDE_BROADCAST,
    TIMING_CALL_JOURNAL_NOTICE,
    TIMING_CALL_JOURNAL_LENGTH,
    TIMING_CALL_JOURNAL_SETTLE,
    TIMING_CALL_JOURNAL_SEAL,
    TIMING_CALL_JOURNAL_STATUS,
    TIMING_CALL_SPEECH_QUEUE,

    /* Waiting for the next hop */
    TIMING_RELAY_PROBE,
    TIMING_RELAY_PROCESS,
    TIMING_CHAT_LINK,

    /* Waiting for the speech server */
    TIMING_SPEECH_LIVE_QUEUE,
    TIMING_SPEECH_LIVE_RESPONSE,

    /* Periods */
    TIMING_LOG_DECISION,
    TIMING_LOG_COMPARISON,
    TIMING_FORMER_HOME,
    TIMING_CAMERA_REST,
    TIMING_PLAYBACK_BATCH,
    TIMING_CERTIFICATE_CHECK,
    TIMING_STOPPED_CHILD,
    TIMING_LIVE_AUDIO,

    TIMINGS
};

enum timing_kind {
    TIMING_DEADLINE, /* ends a wait with a failure; a longer one only delays that */
    TIMING_FAILOVER, /* ends the wait for one node; a longer one delays the recovery from a fault */
    TIMING_PERIOD,   /* the time before work begins or repeats; a shorter one only costs work */
};

struct timing_row {
    const char *name; /* without TIMING_ */
    enum timing_kind kind;
    uint32_t default_ms;
    uint32_t min_ms, max_ms; /* the program is correct with any values in these ranges */
    const char *reason;
};
extern const struct timing_row timing_table[TIMINGS];

uint32_t timing_ms(enum timing which);
uint64_t timing_us(enum timing which);
uint64_t timing_ns(enum timing which);

/* `ms` must be in the row's range. */
void timing_set(enum timing which, uint32_t ms);
/* Sets the values of a list such as "CALL_KEYS=9000,CALL_PROBE=4000", and all others to their
 * defaults. WEIR_EINVAL: nothing has changed. */
int timing_parse(const char *list, struct error *err);
/* timing_parse of the environment's TIMING_VARIABLE, if it is set. */
int timing_read_environment(struct error *err);
/* Logs a warning for each value that differs from its default. */
void timing_log_changes(void);

#endif
