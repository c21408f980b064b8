/* Lists of users in requests. A list with bad rows is refused as a whole, with all of them in the
 * response field `rows`. */
#ifndef NODES_API_GROUPS_LIST_REQUEST_H
#define NODES_API_GROUPS_LIST_REQUEST_H

#include "nodes/api/groups/user_list.h"
#include "nodes/api/request.h"

#define USER_LIST_FILE SMALL_FILE("list", "text/*")

/* Results belong to the request. NULL: it was answered. The node has caught up with `accounts`. */
struct user_list *user_list_of_body(struct api_request *req, size_t users_max);
/* The field `guests`, in its order. Deleted users are left out. */
struct user_list *user_list_of_guests(struct api_request *req);

#endif
