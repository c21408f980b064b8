/* Builds and reads records of the topic `chat`. Pure. */
#ifndef VIEWS_CHAT_RECORD_H
#define VIEWS_CHAT_RECORD_H

#include "proto/chat.pb-c.h"
#include "views/chat/chat.h"

#define CHAT_BODY(name) WEIR__CHAT_RECORD__BODY_##name

/* A record with the memory of its body. It can't be copied. */
struct chat_draft {
    Weir__ChatRecord record;
    union {
        ProtobufCMessage body;
        Weir__ChatMessage message;
        Weir__ChatBan ban;
        Weir__ChatUnban unban;
        Weir__ChatDelete delete_;
        Weir__ChatSlow slow;
        Weir__ChatRestore restore;
        Weir__ChatSet set;
        Weir__ChatPin pin;
        Weir__ChatPurge purge;
        Weir__ChatReview review;
        Weir__ChatFilter filter;
        Weir__ChatBanList ban_list;
        Weir__ChatEmote emote;
        Weir__ChatUndo undo;
        Weir__ChatContest contest;
        Weir__ChatVote vote;
        Weir__ChatDecide decide;
        Weir__ChatTally tally;
        Weir__ChatWatch watch;
        Weir__ChatRaid raid;
        Weir__ChatCopy copy;
        Weir__ChatCombined combined;
    };
};
/* The body gets default values. Texts are borrowed. */
void chat_draft(struct chat_draft *d, const char *room, Weir__ChatRecord__BodyCase body);
const ProtobufCMessage *chat_body(const Weir__ChatRecord *r);
/* True for a message that its author has deleted. Nobody else can restore or read it. */
bool chat_withdrawn(const struct chat_item *item);
/* A text field of the body; "": it has none of this name. */
const char *chat_field(const Weir__ChatRecord *r, const char *name);

#endif
