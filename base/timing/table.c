/* docs/internals/timing.md repeats this table. tools/test/timing.test.mjs compares the two. */
#include "base/timing/timing.h"

#define ROW(name, kind, default_ms, min_ms, max_ms, reason)                                        \
    [TIMING_##name] = {#name, TIMING_##kind, default_ms, min_ms, max_ms, reason}

const struct timing_row timing_table[TIMINGS] = {
    /* Waiting for the log */
    ROW(API_BARRIER, DEADLINE, 850, 400, 1500,
        "Without a majority, a person gets a response within a second. With one, the read barrier "
        "of a request continues."),
    ROW(NO_MAJORITY, DEADLINE, 3000, 2000, 30000,
        "Then the node reports that no majority answers its pings, and requests stop waiting for "
        "one."),
    ROW(HANDSHAKE, FAILOVER, 5000, 5000, 15000,
        "A connection without a complete handshake of TLS, Raft or the log must not keep its "
        "place. A client of the log dials again after three fifths of this time."),
    ROW(VIDEO_AT_START, DEADLINE, 10000, 1000, 60000,
        "A request for video waits while a site's only node reads its log. Some players give up at "
        "their first 503."),

    /* The cluster's calls */
    ROW(CALL_SETTINGS, DEADLINE, 3000, 1500, 30000,
        "The comparison of options leaves out a node that has not replied."),
    ROW(CALL_NODE_STATE, DEADLINE, 1000, 500, 30000,
        "An operator waits for the list of nodes, also while one is frozen."),
    ROW(CALL_KEYS, DEADLINE, 3000, 1500, 30000,
        "A rotation of keys asks again until every node has replied."),
    ROW(CALL_QUIET, FAILOVER, 1500, 750, 30000,
        "A node with open calls that replies to none for so long gets a probe."),
    ROW(CALL_PROBE, FAILOVER, 2000, 1000, 30000,
        "If the probe fails, so do all calls to that node. This limits the wait for a frozen "
        "node."),

    /* The API's calls */
    ROW(CALL_API_STEP, DEADLINE, 4000, 2000, 30000,
        "A person waits for the step of a request, and the next home may run it instead. A read "
        "barrier gets three quarters of this time."),
    ROW(CALL_LOCAL_STEP, DEADLINE, 60000, 30000, 120000,
        "In a small cluster, one local step does the work of all channels."),
    ROW(CALL_VERDICT, FAILOVER, 2000, 1000, 2000,
        "Three homes must be tried before the submission of the record times out."),
    ROW(CALL_WATCH_RIGHT, DEADLINE, 2000, 1000, 30000,
        "The task of a reminder fails, and runs again later."),
    ROW(CALL_ENCODER_HEALTH, DEADLINE, 4000, 500, 30000,
        "No other node has the encoder's figures, so the call outlasts the probe of a slow node."),
    ROW(CALL_PULL_STATUS, DEADLINE, 1000, 500, 30000,
        "A streamer waits for the state of a camera, also while a home is frozen."),
    ROW(CALL_PLAYBACK, DEADLINE, 1000, 500, 30000,
        "The figures of players leave out a node that has not replied."),
    ROW(CALL_RECORDING_SIZES, DEADLINE, 60000, 30000, 120000,
        "The home reads all recordings of a partition."),
    ROW(CALL_ERASURE_PREVIEW, DEADLINE, 60000, 30000, 120000,
        "The node needs the recordings of all partitions."),
    ROW(CALL_STORAGE_USE, DEADLINE, 4000, 2000, 30000,
        "The home waits up to 1.5 s for a read barrier, and then adds up its channels."),
    ROW(CALL_DISK_ROOM, DEADLINE, 4000, 2000, 30000,
        "The node waits up to 1.5 s for read barriers, and then adds up its uploads."),

    /* The calls of lists, relays and chat */
    ROW(CALL_DIRECTORY, FAILOVER, 2000, 1000, 30000,
        "The lists lack a partition's changes until one of its homes replies."),
    ROW(CALL_LIVE_SET, FAILOVER, 2000, 1000, 30000,
        "The node's copy of the live channels ages until a home replies."),
    ROW(CALL_PURGES_COPIED, FAILOVER, 2000, 1000, 2000,
        "Without a reply, relays must purge everything. A longer wait would delay that."),
    ROW(CALL_RELAY_LINKS, FAILOVER, 2000, 1000, 2000,
        "The next question must follow before the last report expires, after 3 s."),
    ROW(CALL_RELAY_REPORT, FAILOVER, 700, 350, 30000,
        "Three homes can be tried before the node's last report expires, after 3 s."),
    ROW(CALL_VIEWERS, FAILOVER, 3000, 1500, 5000,
        "A poll must end before the next one, 5 s later."),
    ROW(CALL_VIEWER_REPORT, FAILOVER, 1500, 750, 5000,
        "Three homes can be tried before the next report, 5 s later."),
    ROW(CALL_CHAT_ROOM, DEADLINE, 2000, 1000, 30000,
        "A chatter waits for the command that concerns another room."),

    /* The room of a stage */
    ROW(CALL_STAGE_ROOM, FAILOVER, 500, 250, 5000,
        "A page that joins a stage waits for the replies of all homes, also while one is frozen."),
    ROW(STAGE_HELLO, DEADLINE, 5000, 500, 30000,
        "A stage's socket that has not said who it is must not keep its place."),
    ROW(STAGE_BEHIND, FAILOVER, 8000, 2000, 60000,
        "A room closes when its home has not caught up with the log for so long, because it could "
        "miss a removal. This outlasts an election."),

    /* The calls of encoders and media */
    ROW(CALL_CHANNEL_STATE, FAILOVER, 1000, 500, 1000,
        "A session needs a current copy of its channel, so it soon asks the next home."),
    ROW(CALL_STANDBY, FAILOVER, 1000, 500, 1000,
        "A backup encoder takes over when the node of the active one is silent."),
    ROW(CALL_ENCODER_PRESENT, DEADLINE, 1000, 500, 3000,
        "The next report replaces this one within 3 s."),
    ROW(CALL_ENCODER_DISCONNECT, DEADLINE, 1000, 500, 30000,
        "An operator waits for it while nodes are down. The response counts those."),
    ROW(CALL_PATH_CHECK, FAILOVER, 1000, 500, 1000,
        "Video stalls until the check has found a better node."),
    ROW(CALL_WHIP_OFFER, DEADLINE, 40000, 40000, 120000,
        "The node replies only when it has admitted or refused the encoder."),
    ROW(CALL_WHIP_SESSION, DEADLINE, 4000, 1000, 30000,
        "No other node has the session, so the call outlasts the probe of a slow node."),
    ROW(CALL_STAGE_PAIRS, FAILOVER, 1000, 750, 2000,
        "Speakers hear nothing until the room has given up a dead forwarder."),
    ROW(CALL_WORKER_LOAD, FAILOVER, 300, 150, 1000,
        "A stream has no worker until all candidates have replied or timed out."),
    ROW(CALL_WORKER_DEMAND, DEADLINE, 1000, 500, 4000,
        "Nobody waits for the reply, and the request is repeated within 4 s."),
    ROW(CALL_DIVIDE_BROADCAST, DEADLINE, 2000, 1000, 30000, "Nobody waits for the reply."),
    ROW(CALL_JOURNAL_NOTICE, DEADLINE, 1000, 500, 2000,
        "Nobody waits for the reply, and the notice is repeated."),
    ROW(CALL_JOURNAL_LENGTH, FAILOVER, 700, 350, 2000,
        "Playlists and cuts wait for it, and a silent worker must not prevent them."),
    ROW(CALL_JOURNAL_SETTLE, FAILOVER, 500, 250, 1000,
        "The end of a broadcast waits for it, and the next home can settle the journal too."),
    ROW(CALL_JOURNAL_SEAL, FAILOVER, 2000, 1000, 2000,
        "It must be repeated within the 3 s that a settlement waits for a member."),
    ROW(CALL_JOURNAL_STATUS, FAILOVER, 900, 450, 900,
        "It must end before the next sweep for journals without a writer, 1 s later."),
    ROW(CALL_SPEECH_QUEUE, FAILOVER, 1000, 500, 4000,
        "A recording's next piece waits for all replies. A silent node counts as idle."),

    /* Waiting for the next hop */
    ROW(RELAY_PROBE, FAILOVER, 500, 500, 12000,
        "A relay's requests leave a silent hop that does not answer a probe for so long. Video "
        "stalls until then."),
    ROW(RELAY_PROCESS, FAILOVER, 5000, 5000, 120000,
        "A relay's process without a sign of life is replaced. Its node has then closed its link "
        "too. It is counted in whole seconds."),
    ROW(CHAT_LINK, DEADLINE, 3000, 1500, 30000,
        "A chatter waits for a request while no node takes the command link. After so long, the "
        "next failed attempt ends all waiting requests."),

    /* Waiting for the speech server */
    ROW(SPEECH_LIVE_QUEUE, DEADLINE, 10000, 1000, 60000,
        "A live utterance that has waited so long is dropped, so that captions catch up."),
    ROW(SPEECH_LIVE_RESPONSE, DEADLINE, 15000, 1000, 40000,
        "A later live cue would not help viewers. It includes the wait for another node's "
        "request."),

    /* Periods */
    ROW(LOG_DECISION, PERIOD, 10000, 200, 10000,
        "A leader decides about retention and compaction at least so often. Each decision can add "
        "an entry to the log."),
    ROW(LOG_COMPARISON, PERIOD, 3600000, 200, 3600000,
        "The pause between two rounds in which a leader compares the replicas of its partitions."),
    ROW(FORMER_HOME, PERIOD, 10000, 1000, 20000,
        "A former home keeps folding for so long, so that its clients can move without a gap."),
    ROW(CAMERA_REST, PERIOD, 30000, 4000, 30000,
        "The longest pause between the tries of a failing camera. For such a pause, it gives up "
        "its place and its lease."),
    ROW(PLAYBACK_BATCH, PERIOD, 30000, 1000, 30000,
        "A node collects the reports of a channel's players for so long, and writes them as one "
        "record."),
    ROW(CERTIFICATE_CHECK, PERIOD, 5000, 200, 5000,
        "A node or relay looks for a renewed certificate on its disk."),
    ROW(STOPPED_CHILD, PERIOD, 4000, 1000, 4000,
        "A child process that a signal has stopped is killed after so long. It is counted in whole "
        "seconds."),
    ROW(LIVE_AUDIO, PERIOD, 120000, 1000, 120000,
        "After a broadcast's end, live players can still load the audio that its recording omits."),
};
