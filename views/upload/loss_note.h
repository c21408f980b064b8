/* Which kinds of losses a conversion has had before an upgrade was finalized, or for lack of
 * allowance.
 *
 * An upload's state has no place for these, so a note is a reservation of its channel
 * (views/limits/reservations.h). 0.4 folds it, never reads it, and lets it expire.
 *
 *   kind   "losses_" and the upload's id, in 16 hexadecimal digits
 *   item   a decimal number with a bit for each upload_loss_kind and LOSS_NOTE_ kind; all items
 *          count. The bits that 0.5 does not know follow as a second number, after "_". */
#ifndef VIEWS_UPLOAD_LOSS_NOTE_H
#define VIEWS_UPLOAD_LOSS_NOTE_H

#include "views/limits/reservations.h"
#include "views/upload/upload.h"

/* Only notes have these kinds. */
enum {
    LOSS_NOTE_TITLE = UPLOAD_LOSS_KINDS,
    LOSS_NOTE_DATE,
    LOSS_NOTE_DESCRIPTION,
    LOSS_NOTE_COVER,
    LOSS_NOTE_KINDS,
};
#define LOSS_NOTE_DETAILS (1U << LOSS_NOTE_DESCRIPTION | 1U << LOSS_NOTE_COVER)
#define LOSS_NOTE_TAGS    (1U << LOSS_NOTE_TITLE | 1U << LOSS_NOTE_DATE | LOSS_NOTE_DETAILS)

struct loss_note {
    Weir__Reservation record; /* borrows the channel, and the texts below */
    char kind[RESERVATION_WORD_MAX + 1], item[RESERVATION_WORD_MAX + 1];
};
void loss_note_init(struct loss_note *note, const char *channel, uint64_t id, uint32_t kinds);
int loss_notes_read(struct fold_txn *txn, const char *channel, uint64_t id, uint32_t *ret_kinds);

#endif
