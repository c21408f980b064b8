/* Reports to the staff, in the topic `private`: one record for each person and thing reported, so
 * that the same one counts once. Loop thread. */
#ifndef NODES_API_STAFF_REPORT_STORE_H
#define NODES_API_STAFF_REPORT_STORE_H

#include "nodes/api/request.h"
#include "views/accounts/private.h"
#include "views/chat/chat.h"

#define REPORT_ID_SIZE 17
#define REPORT_NONE    (-1) /* offset: not about a message */

struct report {
    char id[REPORT_ID_SIZE]; /* follows from what is reported */
    char channel[NAME_LEN_MAX + 1];
    char user[NAME_LEN_MAX + 1]; /* "": about the channel */
    int64_t offset;              /* of a chat message */
    uint64_t broadcast, clip;    /* 0: none */
    uint32_t speaker;            /* on the channel's stage; `text` is then the name. 0: none */
    char text[CHAT_TEXT_MAX + 1], reason[CHAT_REASON_MAX + 1];
    char by[NAME_LEN_MAX + 1]; /* "": a visitor, or the account was deleted */
    int64_t created_ms;
};
void report_id(const struct report *report, char ret_id[REPORT_ID_SIZE]);
/* False: the record was encrypted with another key. */
bool report_read(const struct api *api, const Weir__PrivateRecord *record,
                 struct report *ret_report);
bool report_put(struct api_request *req, const struct report *report);
/* The same without an account. Nothing tells who it was, so each one counts. */
bool report_put_anonymous(struct api_request *req, const struct report *report);
/* WEIR_EEXISTS: this person has reported it; WEIR_EBUSY: and too much in the last hour, which ends
 * after *ret_wait_ms. */
#define REPORTS_PER_HOUR 20
int report_allowed(struct api *api, const struct report *report, int64_t *ret_wait_ms);

/* Erases what everybody reported under the id req->id; 404 if that is nothing. */
bool reports_handled(struct api_request *req);
struct owned_list;
/* What req->user has reported, while it is open. */
int reports_export(struct owned_list *list);
/* At the end of the account req->user: erases its name in its own reports. Those about it stay
 * until the staff has handled them. */
bool reports_forget(struct api_request *req);

#endif
