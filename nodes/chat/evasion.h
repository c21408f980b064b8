/* Recognises new accounts of banned users, by name and by address.
 *
 * Addresses stay in the gateway's memory. When a user is banned, the gateway that saw the last message
 * stores a keyed hash of room and address in the topic `private`. It is erased after chat.address_s. */
#ifndef NODES_CHAT_EVASION_H
#define NODES_CHAT_EVASION_H

#include "nodes/chat/command.h"

/* 0 for this machine: it may be a proxy for everybody. */
uint64_t evasion_address(const struct conn *conn);
void evasion_on_ban(struct chat *chat, const char *room, const char *user);
/* "address" or "look_alike", and the other user; NULL: there is no suspicion. */
const char *evasion_suspect(struct conn *conn, const struct request_channel *channel,
                            char ret_other[NAME_LEN_MAX + 1]);
void evasion_sweep(struct chat *chat);

#endif
