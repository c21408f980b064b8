/* The tables of the chat view. A room has the name of its channel. Only for views/. */
#ifndef VIEWS_CHAT_TABLES_H
#define VIEWS_CHAT_TABLES_H

#include "views/schema/table.h"

extern const struct view_table chat_rooms, chat_extras, chat_policies, chat_members, chat_contests,
    chat_points;
extern const struct view_table chat_items, chat_old_items, chat_items_by_user, chat_nonces,
    chat_tag_pages, chat_digests, chat_replay_times, chat_replay_steps;
extern const struct view_table chat_bans, chat_look_alikes, chat_held, chat_actions,
    chat_actions_by_user, chat_rejections, chat_expiries, chat_expiry_starts;
extern const struct view_table chat_notices, chat_notice_floors, chat_copies;

extern const struct view_table *const chat_tables[];

#endif
