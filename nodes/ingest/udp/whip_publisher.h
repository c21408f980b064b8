/* Encoders that use WHIP, through media/input/whip/receiver.h. Their HTTP requests arrive as the
 * calls `whip_offer` and `whip_session`. Loop thread. */
#ifndef NODES_INGEST_UDP_WHIP_PUBLISHER_H
#define NODES_INGEST_UDP_WHIP_PUBLISHER_H

#include "nodes/ingest/udp/input.h"

int whip_input_new(struct node *node, publisher_seat_cb cb, void *data,
                   struct udp_input **ret_input, struct error *err);

#endif
