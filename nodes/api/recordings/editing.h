/* Shared by the endpoints for cuts, exports, clips and limits. */
#ifndef NODES_API_RECORDINGS_EDITING_H
#define NODES_API_RECORDINGS_EDITING_H

#include "nodes/api/endpoint.h"
#include "nodes/api/record.h"
#include "nodes/common/recording_json.h"

/* `broadcast`, and `seconds` or `from_ms` with `to_ms`, of a request. */
struct api_range {
    uint64_t broadcast;
    int64_t from_ms, to_ms;
    int64_t asked_ms; /* its length as requested */
    bool last;        /* the last seconds */
};
/* `seconds`: if the request names no range; 0: it must. False: it was answered. */
bool editing_range(const struct api_call *call, json_t *body, uint32_t seconds,
                   struct api_range *ret_range);
/* Sets the record's channel, and submits it with `id` and the channel in the request. */
void editing_submit(const struct api_call *call, Weir__LifecycleRecord *record, uint64_t id,
                    void (*done)(struct api_request *req, enum verdict verdict));
/* Deletes one of the channel's clips. 1: it has none, and cb does not run. Errors of api_record. */
int clips_erase_one(struct api *api, const char *channel, api_record_cb cb, void *data);

#endif
