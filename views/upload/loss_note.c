#include "views/upload/loss_note.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/messages.h"
#include "views/limits/tables.h"
#include "views/schema/entry.h"

#define KEEP_S (60 * 86400) /* longer than any upload.keep_ms */

static_assert(LOSS_NOTE_TITLE == 7, "stored notes have this bit");

void loss_note_init(struct loss_note *note, const char *channel, uint64_t id, uint32_t kinds)
{
    (void)snprintf(note->kind, sizeof(note->kind), "losses_%016" PRIx64, id);
    (void)snprintf(note->item, sizeof(note->item), "%" PRIu32 "_%" PRIu32,
                   kinds & ~LOSS_NOTE_DETAILS, kinds & LOSS_NOTE_DETAILS);
    weir__reservation__init(&note->record);
    note->record.subject = message_text(channel);
    note->record.kind = note->kind;
    note->record.item = note->item;
    note->record.max = RESERVATIONS_MAX;
    note->record.seconds = KEEP_S;
}

int loss_notes_read(struct fold_txn *txn, const char *channel, uint64_t id, uint32_t *ret_kinds)
{
    struct loss_note note;
    Weir__Reservations *notes = NULL;
    loss_note_init(&note, channel, id, 0);
    int rc = view_get(txn, KEY(lifecycle_reservations, channel, note.kind), &notes);
    if (rc != 0) {
        return rc;
    }
    *ret_kinds = 0;
    for (size_t i = 0; i < notes->n_items; i++) {
        char *rest = NULL;
        *ret_kinds |= (uint32_t)strtoul(notes->items[i], &rest, 10);
        if (*rest == '_') {
            *ret_kinds |= (uint32_t)strtoul(rest + 1, NULL, 10);
        }
    }
    return 0;
}
