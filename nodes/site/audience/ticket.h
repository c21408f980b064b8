/* A ticket shows why its bearer may watch one channel. It is signed with cluster.secret, and fits
 * into an address. It grants nothing by itself: right.h compares it with the present state.
 * Any thread.
 *
 * Its text is base64url of these bytes; numbers are big-endian:
 *
 *   u8 version (1), u8 kind, u8 tier, u64 expires ms, u64 paid until ms or log-in or signing,
 *   u64 proof, u64 extra, user,
 *   16 bytes of keyed BLAKE2b over the channel, a NUL and all bytes before */
#ifndef NODES_SITE_AUDIENCE_TICKET_H
#define NODES_SITE_AUDIENCE_TICKET_H

#include "config/config.h"
#include "nodes/runtime/url_parts.h"
#include "views/name.h"

#define WATCH_TICKET_SIZE 112 /* more than the longest text with its NUL */

/* The numbers are in tickets. */
enum watch_ticket_kind {
    WATCH_TICKET_LOGIN = 1, /* proof: the first bytes of the log-in's hash */
    WATCH_TICKET_PASSWORD,  /* proof: the epoch of the password */
    WATCH_TICKET_ADDRESS,   /* proof: the epoch of signed addresses */
};

/* The `tier` of an address that was not signed for the team. Its signing can't tell that before
 * the finalization, or after its guests were deleted. */
#define WATCH_ADDRESS_NOT_FOR_TEAM 1

struct watch_ticket {
    enum watch_ticket_kind kind;
    int64_t expires_ms;
    uint64_t proof;
    /* Of an address: the broadcast to which it admits; 0: the live audience. Of the other kinds:
     * the epoch of one more password; 0: none. A channel and its broadcast may need two rights. */
    uint64_t extra;
    char user[NAME_LEN_MAX + 1]; /* empty: the ticket depends on no log-in */
    uint8_t tier;
    union {
        /* Of a log-in: with `tier`, the user's subscription as a home saw it, for nodes without
         * the channel's ledger. */
        int64_t paid_until_ms;
        uint64_t login;   /* of a password with a user: the first bytes of the log-in's hash */
        uint64_t signing; /* of an address: views/accounts/signings.h */
    };
};

void watch_ticket_write(const struct config *config, const char *channel,
                        const struct watch_ticket *ticket, char ret_text[WATCH_TICKET_SIZE]);
/* False: the text is no ticket of this cluster for this channel, or it has expired. */
bool watch_ticket_read(const struct config *config, const char *channel, const char *text,
                       int64_t now_ms, struct watch_ticket *ret_ticket);
/* The first bytes of the hash of the log-in, for a ticket that has a user. */
uint64_t watch_ticket_login(const struct watch_ticket *ticket);

#endif
