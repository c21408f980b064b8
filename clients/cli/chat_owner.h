/* `weir chat ROOM --ban USER`, `--unban USER`, `--bans` and `--set NAME=VALUE`: one request to the
 * gateway (docs/reference/chat.md), and its answer as text. */
#ifndef CLIENTS_CLI_CHAT_OWNER_H
#define CLIENTS_CLI_CHAT_OWNER_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct chat_owner {
    const char *type; /* "ban", "unban", "bans" or "set"; NULL: none */
    const char *user, *reason;
    uint32_t seconds;        /* 0: permanent */
    uint32_t setting, value; /* of "set": enum chat_setting */
    bool json;
    char after[64]; /* the next page of the list starts after this user */
    unsigned listed;
};

/* "90", "30s", "10m", "12h", "7d". False: malformed, or longer than the longest ban. */
bool chat_owner_parse_time(const char *text, uint32_t *ret_seconds);
/* "slow=10s", "subscribers-only=yes": a setting of the room. False: unknown or out of range; then
 * ret_why says what is possible. */
bool chat_owner_parse_setting(struct chat_owner *o, const char *text, char ret_why[128]);
/* NULL: a word is not UTF-8, or out of memory. */
json_t *chat_owner_request(const struct chat_owner *o, const char *room, const char *nonce);
/* Prints an `ack` or a page of the list. False: there is another page to request. */
bool chat_owner_answer(struct chat_owner *o, const char *room, const json_t *answer);

#endif
