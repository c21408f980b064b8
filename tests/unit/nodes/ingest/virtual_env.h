/* An env with timers and streams only, whose clock the test steps. The test is the far end of every
 * stream: it passes in received bytes, and inspects sent ones. */
#ifndef TESTS_UNIT_NODES_INGEST_VIRTUAL_ENV_H
#define TESTS_UNIT_NODES_INGEST_VIRTUAL_ENV_H

#include "base/bytes.h"
#include "base/env_ops.h"

struct virtual_env {
    struct env base;
    uint64_t now_us;
    struct list timers, streams, deferred;
};

struct virtual_stream {
    struct env_stream base;
    env_read_cb read; /* NULL: not reading */
    bool closed;
    size_t queued; /* not yet read by the far end; set by the test */
    struct bytes sent;
    struct list sends, link;
    env_close_cb close_cb;
    void *close_data;
};

void virtual_env_init(struct virtual_env *e);
/* Completes open operations and releases the streams. */
void virtual_env_close(struct virtual_env *e);
/* Advances the clock and runs every timer when it is due. */
void virtual_env_run(struct virtual_env *e, uint64_t us);
/* Advances the clock as if the loop was blocked; then runs each timer that is due once. */
void virtual_env_stall(struct virtual_env *e, uint64_t us);
struct virtual_stream *virtual_stream_new(struct virtual_env *e);
void virtual_stream_read(struct virtual_stream *s, const void *data, size_t n, int status);

#endif
