/* The speakers whom a broadcast shows. Its viewers may know their names, and report them. */
#ifndef NODES_API_STAGE_SHOWN_H
#define NODES_API_STAGE_SHOWN_H

#include "nodes/api/request.h"
#include "views/stage/appearances.h"

/* At a home of req->name. `broadcast` may be 0 for a moderator, who can name anybody who is on the
 * stage or was on air. Sets the name and the user. False: the request is answered. */
bool stage_find_reported(struct api_request *req, uint64_t broadcast, uint32_t speaker,
                         const char *ticket, struct appearance *ret_appearance);

#endif
