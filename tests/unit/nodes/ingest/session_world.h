/* A session with simulated RTMP, feed and views. */
#ifndef TESTS_UNIT_NODES_INGEST_SESSION_WORLD_H
#define TESTS_UNIT_NODES_INGEST_SESSION_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "media/intake/still.h"
#include "media/rtmp/rtmp.h"
#include "nodes/ingest/feed.h"
#include "nodes/ingest/grace/presence.h"
#include "nodes/ingest/placeholder.h"
#include "nodes/ingest/progress/failover.h"
#include "nodes/ingest/rtmp_publisher.h"
#include "nodes/ingest/standby.h"
#include "nodes/runtime/disk_space.h"
#include "nodes/services/encoders/refusal.h"
#include "nodes/site/hold.h"
#include "nodes/site/stream_settings.h"
#include "proto/lifecycle.pb-c.h"
#include "views/accounts/accounts.h"
#include "virtual_env.h"

#define SECOND_US 1000000ull
#define EPOCH     40

extern struct world {
    struct virtual_env env;
    struct config config;
    struct node node;
    struct lifecycle_channel channel;
    struct rtmp_events rtmp;
    struct bytes output;
    struct virtual_stream *stream;
    struct session *session;
    struct view_submit *submit; /* the session's start, until it is folded */
    view_submit_cb submit_cb;
    uint64_t follows; /* as in the session's start */
    unsigned claims, ends;
    const char *owner; /* not NULL: any channel of a trusted input exists, with this owner */
    bool is_suspended, is_deleted;
    struct lifecycle_broadcast last; /* of the channel; id 0: none */
    struct hold hold;                /* broadcast 0: none */
    struct hold_watch holds;
    struct reach reach;
    enum failover_decision decision; /* of the next tick in a stall */
    bool passes_path_check, is_stalled, is_log_slow;
    unsigned reports; /* of the encoder's presence */
    uint32_t timestamp_ms;
    const char *key;
    int key_status; /* result of the lookup of the stream key */
    unsigned accepted, rejected, aborted, frames, closed, authenticated;
    uint64_t free_bytes;
    struct feed_options options;
    struct feed_events feed;
    unsigned finishes;
    enum rank waiting_rank;
    bool turn;         /* a waiting session may claim */
    bool is_taken;     /* another encoder sends */
    char text[256];    /* the reason sent to the encoder */
    char refusal[256]; /* the one stored for the owner */
} w;

int setup(void **state);
int teardown(void **state);
void complete_claim(enum verdict verdict);
void fold_claim(void);
void encoder_sends(const char *what);
void goes_live(void);
/* Replaces the encoder's session. */
void placeholder_waits(void);
void runs(unsigned seconds, bool parts);
void expect_close(void);
void broadcast_ends(const char *reason);

#endif
