/* Shared by the endpoints for stream settings and restream targets. */
#ifndef NODES_API_CHANNELS_SETTINGS_H
#define NODES_API_CHANNELS_SETTINGS_H

#include "nodes/api/endpoint.h"
#include "nodes/api/record.h"
#include "nodes/common/stream_settings.h"

/* False: there is no such channel, and it was answered. */
bool settings_channel_exists(const struct api_call *call);
/* Writes the record, then answers with `answer`, which it owns. */
void settings_submit(const struct api_call *call, const Weir__PrivateRecord *record,
                     json_t *answer);
/* Erases one of the channel's targets. 1: it has none, and cb does not run. Errors of api_record. */
int restream_erase_one(struct api *api, const char *channel, api_record_cb cb, void *data);

#endif
