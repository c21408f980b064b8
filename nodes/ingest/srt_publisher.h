/* Encoders that use SRT, through media/input/srt/receiver.h. Loop thread. */
#ifndef NODES_INGEST_SRT_PUBLISHER_H
#define NODES_INGEST_SRT_PUBLISHER_H

#include "nodes/ingest/udp/input.h"

int srt_input_new(struct node *node, publisher_seat_cb cb, void *data, struct udp_input **ret_input,
                  struct error *err);

#endif
