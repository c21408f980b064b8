/* Stores what a converter reports beside the frames: tags, a description, a cover, audio tracks,
 * chapters, subtitles and losses. What the fold rules can't store yet is noted as a loss.
 * Loop thread. */
#ifndef NODES_MAINTENANCE_UPLOADS_CONTENTS_H
#define NODES_MAINTENANCE_UPLOADS_CONTENTS_H

#include "media/input/file/wire.h"
#include "nodes/runtime/task_queue.h"
#include "views/upload/upload.h"

struct contents {
    struct task *task;
    const struct upload *upload;
    struct file_losses losses; /* as the converter has reported them */
    bool has_unstored_losses, has_audio;
    uint32_t noted_losses;
    unsigned n_records, n_dropped_subtitles;
    Weir__UploadLoss loss_messages[UPLOAD_LOSS_KINDS], *loss_list[UPLOAD_LOSS_KINDS];
};

/* Borrows the upload, and continues with the losses of its earlier runs. */
void contents_init(struct contents *c, struct task *t, const struct upload *upload);

#define CONTENTS_WRITTEN 1 /* the task's write_verdict is new */

/* Takes a frame from TAGS to COVER, and waits for its records. `room_bytes` is what the storage
 * limits leave. Returns CONTENTS_WRITTEN, 0 if it needs no record, or an error. */
int contents_take(struct contents *c, const struct wire_frame *f, int64_t room_bytes);
/* For a disabled track. Results as above. */
int contents_note_loss(struct contents *c, enum upload_loss_kind kind);
/* These add the losses to a record, which borrows them. */
void contents_complete_part(struct contents *c, Weir__UploadMedia *m);
void contents_complete_end(struct contents *c, Weir__UploadEnd *m);

#endif
