/* Stores what a converter reports beside the frames: tags, audio tracks, chapters, subtitles and
 * losses. Below UPLOAD_CONTENTS_RULES, it only notes the kinds of losses. Loop thread. */
#ifndef NODES_MAINTENANCE_UPLOADS_CONTENTS_H
#define NODES_MAINTENANCE_UPLOADS_CONTENTS_H

#include "media/input/file/wire.h"
#include "nodes/runtime/task_queue.h"
#include "views/upload/upload.h"

struct contents {
    const struct upload *upload;
    task_step_cb stored;
    struct file_losses losses; /* as the converter has reported them */
    bool has_unstored_losses, has_audio;
    uint32_t noted_losses;
    unsigned n_records, n_dropped_subtitles;
    Weir__UploadLoss loss_messages[UPLOAD_LOSS_KINDS], *loss_list[UPLOAD_LOSS_KINDS];
    /* The subtitles that are being stored. */
    char language[CUE_LANGUAGE_MAX + 1];
    struct bytes cues;
    Weir__CaptionTrack piece;
};

/* Borrows the upload, and continues with the losses of its earlier runs. */
void contents_init(struct contents *c, const struct upload *upload, task_step_cb stored);
void contents_close(struct contents *c);

/* Takes a frame from TAGS to LOSSES. `room_bytes` is what the storage limits leave.
 * 1: `stored` follows, with the task's write_verdict. 0: it is done. Else an error. */
int contents_take(struct task *t, const struct wire_frame *f, int64_t room_bytes);
/* For a disabled track. Results as above. */
int contents_note_loss(struct task *t, enum upload_loss_kind kind);
/* These add the losses to a record, which borrows them. */
void contents_complete_part(struct task *t, Weir__UploadMedia *m);
void contents_complete_end(struct task *t, Weir__UploadEnd *m);

#endif
