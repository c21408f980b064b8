#include "nodes/runtime/calls/table.h"

#include <assert.h>
#include <string.h>

#include "nodes/runtime/calls/calls.h"
#include "proto/calls/api.pb-c.h"
#include "proto/calls/chat.pb-c.h"
#include "proto/calls/journal.pb-c.h"
#include "proto/calls/lists.pb-c.h"
#include "proto/calls/live_set.pb-c.h"
#include "proto/calls/media.pb-c.h"
#include "proto/calls/settings.pb-c.h"
#include "proto/calls/verdict.pb-c.h"
#include "proto/calls/whip.pb-c.h"

/* The call `some_name` has the messages SomeNameRequest and SomeNameReply. */
#define CALL(name) #name, &weir__##name##_request__descriptor, &weir__##name##_reply__descriptor

const struct call_type call_types[] = {
    /* The cluster */
    {CALL(settings), CALL_ALL_NODES, CALL_READ, .try_ms = 3000},

    /* Lists and chat */
    {CALL(directory), CALL_HOME, CALL_READ, .key = "partition", .try_ms = 2000, .reply_mib = 4},
    {CALL(live_set), CALL_HOME, CALL_READ, .try_ms = 2000},
    {CALL(purges_copied), CALL_HOME, CALL_READ, .key = "partition", .try_ms = 2000},
    {CALL(relay_links), CALL_NODE, CALL_READ, .try_ms = 2000, .reply_mib = 2},
    {CALL(relay_report), CALL_HOME, CALL_IDEMPOTENT, .try_ms = 700, .reply_mib = 2},
    {CALL(viewers), CALL_ALL_NODES, CALL_READ, .try_ms = 3000, .reply_mib = 32},
    {CALL(viewer_report), CALL_HOME, CALL_IDEMPOTENT, .key = "partition", .try_ms = 1500,
     .reply_mib = 32},
    {CALL(chat_room), CALL_HOME, CALL_READ, .key = "room", .try_ms = 2000},

    /* Encoders and media */
    {CALL(channel_state), CALL_HOME, CALL_READ, .key = "name", .try_ms = 1000},
    {CALL(standby), CALL_NODE, CALL_READ, .try_ms = 1000},
    {CALL(encoder_present), CALL_NODE, CALL_IDEMPOTENT, .try_ms = 1000},
    {CALL(encoder_disconnect), CALL_ALL_NODES, CALL_IDEMPOTENT, .try_ms = 1000},
    {CALL(path_check), CALL_NODE, CALL_READ, .try_ms = 1000},
    {CALL(whip_offer), CALL_NODE, CALL_ONCE, .try_ms = 40000},
    {CALL(whip_session), CALL_NODE, CALL_IDEMPOTENT, .try_ms = 2000},
    {CALL(journal_notice), CALL_NODE, CALL_IDEMPOTENT, .try_ms = 1000},
    {CALL(worker_load), CALL_NODE, CALL_READ, .try_ms = 300},
    {CALL(divide_broadcast), CALL_NODE, CALL_IDEMPOTENT, .try_ms = 2000},
    {CALL(worker_demand), CALL_NODE, CALL_IDEMPOTENT, .try_ms = 1000},
    {CALL(journal_length), CALL_NODE, CALL_READ, .try_ms = 700},
    {CALL(journal_settle), CALL_HOME, CALL_IDEMPOTENT, .key = "channel", .try_ms = 500},
    {CALL(journal_seal), CALL_NODE, CALL_IDEMPOTENT, .try_ms = 2000, .reply_mib = 64},
    {CALL(journal_status), CALL_NODE, CALL_READ, .try_ms = 900},
    {CALL(recording_sizes), CALL_EACH_PARTITION, CALL_READ, .key = "partition", .try_ms = 60000,
     .reply_mib = 64},
    {CALL(erasure_preview), CALL_NODE, CALL_READ, .try_ms = 60000},
    {CALL(storage_use), CALL_EACH_PARTITION, CALL_READ, .key = "partition", .try_ms = 4000},
    {CALL(disk_room), CALL_ALL_NODES, CALL_READ, .try_ms = 4000},

    /* Records and the API */
    /* In a small cluster, one local step does the work of all channels. */
    {CALL(api_step), CALL_EACH_PARTITION, CALL_IDEMPOTENT, .key = "partition", .try_ms = 4000,
     .local_ms = 60000, .reply_mib = 256},
    {CALL(watch_right), CALL_HOME, CALL_READ, .key = "channel", .try_ms = 2000},
    {CALL(node_state), CALL_ALL_NODES, CALL_READ, .try_ms = 1000},
    {CALL(encoder_health), CALL_NODE, CALL_READ, .try_ms = 1000},
    {CALL(pull_status), CALL_ALL_NODES, CALL_READ, .try_ms = 1000},
    {CALL(playback), CALL_ALL_NODES, CALL_READ, .try_ms = 1000},
    {CALL(keys), CALL_ALL_NODES, CALL_READ, .try_ms = 3000},
    {CALL(verdict), CALL_HOME, CALL_READ, .key = "partition", .try_ms = 2000,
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
