#include "nodes/runtime/calls/table.h"

#include <assert.h>
#include <string.h>

#include "nodes/runtime/calls/calls.h"
#include "proto/calls/api.pb-c.h"
#include "proto/calls/captions.pb-c.h"
#include "proto/calls/chat.pb-c.h"
#include "proto/calls/journal.pb-c.h"
#include "proto/calls/lists.pb-c.h"
#include "proto/calls/live_set.pb-c.h"
#include "proto/calls/media.pb-c.h"
#include "proto/calls/settings.pb-c.h"
#include "proto/calls/speech.pb-c.h"
#include "proto/calls/stage.pb-c.h"
#include "proto/calls/stage_room.pb-c.h"
#include "proto/calls/tasks.pb-c.h"
#include "proto/calls/verdict.pb-c.h"
#include "proto/calls/whip.pb-c.h"

/* The call `some_name` has the messages SomeNameRequest and SomeNameReply. */
#define CALL(name) #name, &weir__##name##_request__descriptor, &weir__##name##_reply__descriptor

const struct call_type call_types[] = {
    /* The cluster */
    {CALL(settings), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_SETTINGS},
    {CALL(task_list), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_NODE_STATE, .reply_mib = 4},

    /* Lists and chat */
    {CALL(directory), CALL_HOME, CALL_READ, .key = "partition", .timeout = TIMING_CALL_DIRECTORY,
     .reply_mib = 4},
    {CALL(live_set), CALL_HOME, CALL_READ, .timeout = TIMING_CALL_LIVE_SET},
    {CALL(purges_copied), CALL_HOME, CALL_READ, .key = "partition",
     .timeout = TIMING_CALL_PURGES_COPIED},
    {CALL(relay_links), CALL_NODE, CALL_READ, .timeout = TIMING_CALL_RELAY_LINKS, .reply_mib = 2},
    {CALL(relay_report), CALL_HOME, CALL_IDEMPOTENT, .timeout = TIMING_CALL_RELAY_REPORT,
     .reply_mib = 2},
    {CALL(viewers), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_VIEWERS, .reply_mib = 32},
    {CALL(viewer_report), CALL_HOME, CALL_IDEMPOTENT, .key = "partition",
     .timeout = TIMING_CALL_VIEWER_REPORT, .reply_mib = 32},
    {CALL(chat_room), CALL_HOME, CALL_READ, .key = "room", .timeout = TIMING_CALL_CHAT_ROOM},
    {CALL(chat_send), CALL_HOME, CALL_IDEMPOTENT, .key = "room", .timeout = TIMING_CALL_API_STEP},
    {CALL(chat_chatters), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_NODE_STATE},
    {CALL(stage_room), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_STAGE_ROOM},

    /* Encoders and media */
    {CALL(channel_state), CALL_HOME, CALL_READ, .key = "name",
     .timeout = TIMING_CALL_CHANNEL_STATE},
    {CALL(standby), CALL_NODE, CALL_READ, .timeout = TIMING_CALL_STANDBY},
    {CALL(encoder_present), CALL_NODE, CALL_IDEMPOTENT, .timeout = TIMING_CALL_ENCODER_PRESENT},
    {CALL(encoder_disconnect), CALL_ALL_NODES, CALL_IDEMPOTENT,
     .timeout = TIMING_CALL_ENCODER_DISCONNECT},
    {CALL(path_check), CALL_NODE, CALL_READ, .timeout = TIMING_CALL_PATH_CHECK},
    {CALL(whip_offer), CALL_NODE, CALL_ONCE, .timeout = TIMING_CALL_WHIP_OFFER},
    {CALL(whip_session), CALL_NODE, CALL_IDEMPOTENT, .timeout = TIMING_CALL_WHIP_SESSION},
    {CALL(stage_pairs), CALL_NODE, CALL_IDEMPOTENT, .timeout = TIMING_CALL_STAGE_PAIRS},
    {CALL(journal_notice), CALL_NODE, CALL_IDEMPOTENT, .timeout = TIMING_CALL_JOURNAL_NOTICE},
    {CALL(worker_load), CALL_NODE, CALL_READ, .timeout = TIMING_CALL_WORKER_LOAD},
    {CALL(divide_broadcast), CALL_NODE, CALL_IDEMPOTENT, .timeout = TIMING_CALL_DIVIDE_BROADCAST},
    {CALL(worker_demand), CALL_NODE, CALL_IDEMPOTENT, .timeout = TIMING_CALL_WORKER_DEMAND},
    {CALL(journal_length), CALL_NODE, CALL_READ, .timeout = TIMING_CALL_JOURNAL_LENGTH},
    {CALL(journal_settle), CALL_HOME, CALL_IDEMPOTENT, .key = "channel",
     .timeout = TIMING_CALL_JOURNAL_SETTLE},
    {CALL(journal_seal), CALL_NODE, CALL_IDEMPOTENT, .timeout = TIMING_CALL_JOURNAL_SEAL,
     .reply_mib = 64},
    {CALL(journal_status), CALL_NODE, CALL_READ, .timeout = TIMING_CALL_JOURNAL_STATUS},
    {CALL(recording_sizes), CALL_EACH_PARTITION, CALL_READ, .key = "partition",
     .timeout = TIMING_CALL_RECORDING_SIZES, .reply_mib = 64},
    {CALL(erasure_preview), CALL_NODE, CALL_READ, .timeout = TIMING_CALL_ERASURE_PREVIEW},
    {CALL(storage_use), CALL_EACH_PARTITION, CALL_READ, .key = "partition",
     .timeout = TIMING_CALL_STORAGE_USE},
    {CALL(disk_room), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_DISK_ROOM},
    {CALL(speech_queue), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_SPEECH_QUEUE},

    /* Records and the API */
    {CALL(api_step), CALL_EACH_PARTITION, CALL_IDEMPOTENT, .key = "partition",
     .timeout = TIMING_CALL_API_STEP, .is_long_locally = true, .reply_mib = 256},
    {CALL(watch_right), CALL_HOME, CALL_READ, .key = "channel", .timeout = TIMING_CALL_WATCH_RIGHT},
    {CALL(node_state), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_NODE_STATE},
    {CALL(encoder_health), CALL_NODE, CALL_READ, .timeout = TIMING_CALL_ENCODER_HEALTH},
    {CALL(pull_status), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_PULL_STATUS},
    {CALL(live_captions), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_NODE_STATE},
    {CALL(playback), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_PLAYBACK},
    {CALL(keys), CALL_ALL_NODES, CALL_READ, .timeout = TIMING_CALL_KEYS},
    {CALL(verdict), CALL_HOME, CALL_READ, .key = "partition", .timeout = TIMING_CALL_VERDICT,
     .total_ms = VIEWS_SUBMIT_FOLD_MS - 2000},
};
const unsigned n_call_types = sizeof(call_types) / sizeof(call_types[0]);

const struct call_type *call_type_of(const ProtobufCMessageDescriptor *request)
{
    unsigned i = 0;
    while (call_types[i].request != request) {
        i++;
        assert(i < n_call_types);
    }
    return &call_types[i];
}

const struct call_type *call_type_named(const char *name)
{
    for (unsigned i = 0; i < n_call_types; i++) {
        if (strcmp(call_types[i].name, name) == 0) {
            return &call_types[i];
        }
    }
    return NULL;
}

int call_status_of(int rc)
{
    if (rc == CALL_NOT_SERVED) {
        return 421;
    }
    return rc == WEIR_EINVAL ? 400 : 503;
}

int call_error_of(int status)
{
    switch (status) {
    case 200:
    case 204:
        return 0;
    case 400:
        return WEIR_EINVAL;
    case 401:
        return WEIR_EAUTH;
    case 404:
    case 405:
    case 421:
        return CALL_NOT_SERVED;
    default:
        return WEIR_EUNAVAILABLE;
    }
}
