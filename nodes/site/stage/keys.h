/* The keys of a stage: of its links, its speakers and its sources. Each is a ticket for a subject
 * of its own, so none works in place of another, or for video, the chat or an overlay. All of them
 * end when the channel gets another owner. Loop thread.
 *
 * A check fails with WEIR_EAUTH if the key is wrong or has expired, and with WEIR_EUNAVAILABLE if
 * this node can't tell yet. It does not check the holder's right (right.h). */
#ifndef NODES_SITE_STAGE_KEYS_H
#define NODES_SITE_STAGE_KEYS_H

#include "nodes/runtime/role.h"
#include "nodes/site/audience/ticket.h"
#include "views/stage/stage.h"

#define STAGE_KEY_SIZE WATCH_TICKET_SIZE

/* The writers fail if they can't read the channel. */
int stage_link_key_write(const struct node *node, const char *channel, uint64_t link,
                         int64_t expires_ms, char ret_key[STAGE_KEY_SIZE]);
/* Only the view knows whether that link is revoked. */
int stage_link_key_read(const struct node *node, const char *channel, const char *key,
                        uint64_t *ret_link);

int stage_speaker_key_write(const struct node *node, const char *channel, uint32_t id,
                            uint64_t nonce, char ret_key[STAGE_KEY_SIZE]);
/* The speaker belongs to the stage. WEIR_ENOTFOUND: the key is authentic, but its speaker has gone,
 * or this node has not folded the join yet. */
int stage_speaker_key_check(const struct node *node, const struct stage *stage, const char *key,
                            const struct speaker **ret_speaker);

/* A source's key belongs to a seat, and is also valid while the stage is closed. */
int stage_source_key_write(const struct node *node, const struct stage *stage, uint32_t seat,
                           char ret_key[STAGE_KEY_SIZE]);
int stage_source_key_check(const struct node *node, const struct stage *stage, uint32_t seat,
                           const char *key);

#endif
