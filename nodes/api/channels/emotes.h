/* Emotes of channels. The room lists them; their pictures are in the topic `private`, so that they can be erased.
 * An emote is listed before its picture is stored, and until it is erased: no failure leaves a picture that nobody can find. */
#ifndef NODES_API_CHANNELS_EMOTES_H
#define NODES_API_CHANNELS_EMOTES_H

#include "nodes/api/record.h"

/* Writes one of the records that remove a channel's emotes; 1: none is left. */
int emotes_erase_one(struct api *api, const char *channel, api_record_cb cb, void *data);

#endif
