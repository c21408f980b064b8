/* What `weir restore --time T` does with a record after T that the original has accepted.
 *
 * A record that removes data or rights is kept. One that lifts such a removal is kept only if that
 * gives no more than there was at T. All others are undone. The ledger has no rows, because it is
 * restored to its end. */
#ifndef NODES_COMMANDS_RESTORE_RULES_H
#define NODES_COMMANDS_RESTORE_RULES_H

#include "base/bytes.h"
#include "nodes/commands/restore/names.h"
#include "views/views.h"

/* Of a recording: only a clip comes back, so the recording itself may stay in the trash. */
enum undeleted { UNDELETED_CLIP, UNDELETED_WHOLE };

enum restore_action {
    RESTORE_UNDO,
    RESTORE_KEEP,      /* at its offset */
    RESTORE_KEEP_LAST, /* behind the gap, when all broadcasts have ended */
};

/* What the records after T have shown so far. Accounts come before the other topics. */
struct restore_facts {
    int64_t time_ms;
    struct names later_users, later_channels; /* created after T */
    /* Of --exempt, in lower case. The number is 1 once a deletion was found. */
    struct names exempt;
    struct names undeleted_users;
    struct names deleters;             /* "USER BY" of these deletions */
    struct names closed_channels;      /* after T; the number: offset of the key that locked it */
    struct names undeleted_channels;   /* those of them that are exempt */
    struct names undeleted_recordings; /* each with an enum undeleted */
};
void restore_facts_close(struct restore_facts *facts);

struct later_record {
    struct restore_facts *facts;
    struct views *then; /* has the record's partition as it was at T */
    const struct view_event *event;
    const void *body;        /* the message in the record's oneof; restore_judge sets it */
    struct bytes *rewritten; /* empty; a rule may pack a value that replaces the kept record's */
};

/* Returns an action, or an error. */
typedef int (*restore_rule)(const struct later_record *later);
/* For a field of the record's oneof. NULL: the type has no row. */
restore_rule restore_rule_of(enum view_topic topic, const char *type);
/* Applies the record's rule. */
int restore_judge(struct later_record *later);

#endif
