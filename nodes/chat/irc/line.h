/* Lines of IRC with message tags (RFC 1459, IRCv3), and the ids in them. Pure. */
#ifndef NODES_CHAT_IRC_LINE_H
#define NODES_CHAT_IRC_LINE_H

#include "base/bytes.h"

#define IRC_SERVER     "tmi.twitch.tv" /* clients compare prefixes with this name */
#define IRC_PARAMS_MAX 4

/* What is absent is "". Tag values are still escaped. */
struct irc_line {
    char *reply_to, *client_nonce; /* tags */
    char *command;
    char *params[IRC_PARAMS_MAX];
};
/* Cuts `text` in place. */
void irc_parse(char *text, struct irc_line *ret_line);
/* Cuts the next word off *text, and skips the spaces behind it. */
char *irc_word(char **text);
/* A channel or user as people type it, without # or @ and in lower case. In place. */
char *irc_name(char *word);

/* Appends a tag; the first one of a line starts with @. */
void irc_put_tag(struct bytes *out, const char *name, const char *value);
void irc_put_number(struct bytes *out, const char *name, int64_t value);

/* The number that stands for a user or channel. */
int64_t irc_id(const char *name);
/* A message's id has the form of a UUID and ends with its offset. */
void irc_put_message_id(struct bytes *out, const char *name, const char *room, int64_t offset);
/* -1: it is no id of this room. */
int64_t irc_offset_of(const char *room, const char *id);

#endif
