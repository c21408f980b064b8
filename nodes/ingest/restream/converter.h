/* Has `weir sound` convert a session's Opus to AAC, once for all restream targets. The process
 * starts with the first frame. While it is replaced, audio is lost. Loop thread. */
#ifndef NODES_INGEST_RESTREAM_CONVERTER_H
#define NODES_INGEST_RESTREAM_CONVERTER_H

#include "nodes/ingest/recent.h"
#include "nodes/runtime/children/child.h"

/* The caller sets the first five members, which are borrowed, and zeroes the rest. */
struct converter {
    struct env *env;
    const char *channel;
    const struct recent *recent;
    recent_cb cb; /* gets frames of AAC; it must not stop the converter */
    void *data;
    struct child child;
    uint64_t next_start_ns;
};

/* Makes a packet what targets get at once: a configuration of Opus becomes that of the AAC. False
 * for a frame of Opus, whose sound comes later. */
bool converter_replace(struct rtmp_message *m);
/* Takes any packet. Sound of another codec stops the process. */
void converter_put(struct converter *c, const struct rtmp_message *m);
/* Releases everything, until the next converter_put. */
void converter_stop(struct converter *c);

#endif
