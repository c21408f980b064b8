/* A user's name colour, muted users and role. */
#ifndef NODES_CHAT_PERSON_H
#define NODES_CHAT_PERSON_H

#include "nodes/chat/command.h"

#define PERSON_COLOR_SIZE 8

/* "": none, or an error. */
int person_color(struct views *views, const struct account_user *user,
                 char ret_color[PERSON_COLOR_SIZE]);
const char *person_badge(enum account_role role);
/* The members user, display_name, role, tier, months, color and muted. */
void person_put(struct bytes *out, struct conn *conn, const char *room);

#endif
