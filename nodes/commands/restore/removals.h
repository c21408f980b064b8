/* Rules for records after T that delete a collection or an upload, or that edit a text or an image
 * to nothing. Such a removal stays, unless the operator exempts it. The rest of an edit is undone.
 * Each function is a restore_rule. */
#ifndef NODES_COMMANDS_RESTORE_REMOVALS_H
#define NODES_COMMANDS_RESTORE_REMOVALS_H

#include "nodes/commands/restore/rules.h"

int restore_channel_update(const struct later_record *later);
int restore_broadcast_info(const struct later_record *later);
int restore_recording_edit(const struct later_record *later);
int restore_collection_edit(const struct later_record *later);
int restore_collection_delete(const struct later_record *later);
int restore_caption_track(const struct later_record *later);
int restore_caption_edit(const struct later_record *later);
int restore_upload_end(const struct later_record *later);
/* For an event that is not deleted. A narrower `visibility` stays too. */
int restore_event_edit(const struct later_record *later);

#endif
