/* The declaration of a record type: one row in its view's list. A record without a row, or of a
 * later level, is malformed. tests/golden/views/records.txt has a sample of each type.
 *
 *     #define RECORD_BODY(name) WEIR__CHAT_RECORD__BODY_##name
 *     #define RECORDS(X) X(BAN, 1, chat_fold_ban, RESTORE_KEEP, EVENT_SHOWN) ...
 *     RECORDS(RECORD_FOLD)
 *     static const struct record_type types[] = {RECORDS(RECORD_TYPE)};
 *
 * The columns are the members of struct record_type. A row that omits one does not compile. */
#ifndef VIEWS_SCHEMA_RECORD_TYPE_H
#define VIEWS_SCHEMA_RECORD_TYPE_H

#include "views/views.h"

/* What a restore to an earlier time does with a later record (nodes/commands/restore/rules.h). */
enum restore_action {
    RESTORE_UNDO,
    RESTORE_KEEP,      /* at its offset */
    RESTORE_KEEP_LAST, /* behind the gap, when all broadcasts have ended */
    RESTORE_SPECIAL,   /* a function of the restore chooses one of the others */
};

/* Whether an accepted record causes an event (nodes/maintenance/events/json.h). */
enum record_event {
    EVENT_NONE,
    EVENT_OWN,
    EVENT_SHOWN,    /* that of the record which the fold shows to the room, if any */
    EVENT_INDIRECT, /* the same, but the shown record always has another type */
};

/* Which video a record of `lifecycle` can change. */
enum video_change {
    VIDEO_NONE,
    VIDEO_LIVE, /* it is about the running broadcast, or begins one */
    VIDEO_ANY,
};

struct record_type {
    uint32_t body;  /* body_case of the record's message */
    uint32_t level; /* first level of fold rules that accepts it (views/rules.h) */
    /* `fold` is the view's own context of the record; `body` the decoded message of this case. */
    int (*fold)(void *fold, const void *body);
    enum restore_action restore;
    enum record_event event;
    enum video_change changes_video;
};

/* NULL: the topic has no such type. */
const struct record_type *record_type_of(enum view_topic topic, uint32_t body);

/* Fold functions have typed arguments, so a call through a cast pointer would be undefined. */
#define RECORD_FOLD(name, level, function, ...)                                                    \
    static int fold_##name(void *fold, const void *body)                                           \
    {                                                                                              \
        return function(fold, body);                                                               \
    }
#define RECORD_TYPE_WITH_VIDEO(name, level, function, restore, event, changes_video)               \
    {RECORD_BODY(name), VIEW_RULES_##level, fold_##name, restore, event, changes_video},
#define RECORD_TYPE(name, level, function, restore, event)                                         \
    RECORD_TYPE_WITH_VIDEO(name, level, function, restore, event, VIDEO_NONE)

#endif
