/* Shared by the endpoints for captions. */
#ifndef NODES_API_CAPTIONS_CAPTIONS_H
#define NODES_API_CAPTIONS_CAPTIONS_H

#include "nodes/api/request.h"
#include "views/captions/captions.h"

/* False: the request was answered. */
bool captions_read_language(struct api_request *req, const char *given,
                            char ret_tag[CUE_LANGUAGE_MAX + 1]);
/* The same for LANGUAGE of the path. False also if the client has gone. */
bool captions_language_of_path(struct api_request *req, char ret_tag[CUE_LANGUAGE_MAX + 1]);
/* The broadcast ID must have ended, and the log must have this level of rules. False: as above. */
bool captions_require_ended(struct api_request *req, uint32_t rules);
/* The tracks of a recording of the channel req->name. 0, or an error of the views. */
int captions_list(const struct api_request *req, uint64_t broadcast, json_t **ret_list);
/* The same for an open one, which may be in the trash. */
int captions_list_of(struct recording *r, json_t **ret_list);
/* Answers with a track as a WebVTT file. */
void captions_download(struct api_request *req, const char *language);

#endif
