/* Encoders that use SRT. The node binds the UDP port, and a sandboxed process (media/input/srt/receiver.h) reads
 * it. The process is not trusted, and is started again when it ends. Loop thread. */
#ifndef NODES_INGEST_SRT_PUBLISHER_H
#define NODES_INGEST_SRT_PUBLISHER_H

#include "nodes/ingest/publisher.h"

struct srt_input;

int srt_input_new(struct node *node, publisher_seat_cb cb, void *data, struct srt_input **ret_input,
                  struct error *err);
/* After its sessions. May be NULL. */
void srt_input_free(struct srt_input *in);

#endif
