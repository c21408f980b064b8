/* The gateway's part in letting a repeated request act once. The fold decides
 * (views/receipts/receipts.h). Messages, votes and watch time have their own rules there. */
#ifndef NODES_CHAT_ADMISSION_REPEAT_H
#define NODES_CHAT_ADMISSION_REPEAT_H

#include "nodes/chat/command.h"

/* Fills and returns the mark for the request's record. NULL: the record gets none. */
Weir__RequestMark *repeat_mark(struct conn *c, const struct request *r,
                               Weir__RequestMark *ret_mark);
/* True: the request has acted before. It is answered, or will run again. Call it before the
 * checks that the first attempt would have made fail, such as that a message is still deleted. */
bool repeat_is_answered(struct conn *c, const struct request *r);

#endif
