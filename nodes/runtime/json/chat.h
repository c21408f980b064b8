/* What the gateway's chat events and those of the topic `weir.chat` have in common. Loop thread. */
#ifndef NODES_RUNTIME_JSON_CHAT_H
#define NODES_RUNTIME_JSON_CHAT_H

#include "base/bytes.h"
#include "proto/chat.pb-c.h"
#include "views/chat/chat.h"

/* Appends a message's fields `badges`, `color`, `style` and `first`. `role` may be "". */
void chat_json_put_appearance(struct bytes *out, const Weir__ChatMessage *m, const char *role,
                              const struct chat_badge *sub, unsigned flags);
/* Appends what the text of a notice says, as fields. Call it only where that text is shown. Other
 * records, and notices from before VIEW_RULES_16, have none. */
void chat_json_put_details(struct bytes *out, const Weir__ChatRecord *r);
/* The notice of an anonymous tip names the channel. Only the ledger knows who wrote it. */
bool chat_json_hides_payer(struct views *views, const Weir__ChatNotice *n, int64_t ms);

#endif
