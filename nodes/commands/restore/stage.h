/* What a restore keeps of the changes to a speaker: those that take something away. They are rules
 * as in rules.h. */
#ifndef NODES_COMMANDS_RESTORE_STAGE_H
#define NODES_COMMANDS_RESTORE_STAGE_H

#include "nodes/commands/restore/rules.h"

int restore_speaker_set(const struct later_record *later);
int restore_speaker_broadcast(const struct later_record *later);

#endif
