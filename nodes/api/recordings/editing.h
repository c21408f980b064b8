/* Shared by the endpoints for cuts, exports, clips and limits. */
#ifndef NODES_API_RECORDINGS_EDITING_H
#define NODES_API_RECORDINGS_EDITING_H

#include "nodes/api/request.h"
#include "nodes/services/video/recording_json.h"

#define RANGE_FIELDS(...)                                                                          \
    OPTIONAL("broadcast", STRING), OPTIONAL("seconds", INTEGER, __VA_ARGS__),                      \
        OPTIONAL("from_ms", INTEGER, .max = INT64_MAX),                                            \
        OPTIONAL("to_ms", INTEGER, .min = 1, .max = INT64_MAX)

/* `broadcast`, and `seconds` or `from_ms` with `to_ms`, of a request. */
struct api_range {
    uint64_t broadcast;
    int64_t from_ms, to_ms;
    int64_t asked_ms; /* its length as requested */
    bool last;        /* the last seconds */
};
/* `seconds`: if the request names no range; 0: it must. False: it was answered. */
bool editing_range(struct api_request *req, uint32_t seconds, struct api_range *ret_range);

/* Submits a record of the channel req->name that needs rules level 7. */
bool editing_submit(struct api_request *req, const char *what, const ProtobufCMessage *message,
                    uint64_t accepted);

/* Sleeps for a moment. After some seconds of that, it responds with 503 and returns false. */
bool editing_poll(struct api_request *req, unsigned *n_polls, const char *obstacle);

/* A deletion with this field leaves the video in its reruns, as a storage limit does. */
#define KEEP_RERUNS_FIELD OPTIONAL("keep_reruns", FLAG)
#define IN_TRASH_MESSAGE  "the trash has hidden its reruns; restore it first to keep them"
/* Reads that field, and refuses it while a node of the cluster may still ignore it. */
bool editing_keeps_reruns(struct api_request *req);

/* The shape `TrashedBroadcast`. */
json_t *editing_trashed_json(struct views *views, const char *channel,
                             const struct lifecycle_broadcast *b);

#endif
