/* Collects what a conversion loses, across its runs. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_LOSSES_H
#define MEDIA_INPUT_FILE_LOSSES_H

#include "media/input/file/survey.h"

struct file_loss_report {
    const struct file_survey *survey;
    struct file_losses found, sent;
    int64_t from; /* earlier runs have checked the frames before this time of the file */
};

/* This run starts at `from_ticks` of the recording. */
void file_losses_init(struct file_loss_report *r, const struct file_survey *survey,
                      const struct file_losses *earlier, int64_t from_ticks);
/* The track's frames between these times of the file are missing. `r` may be NULL. */
void file_losses_add_gap(struct file_loss_report *r, enum file_track track, int64_t start,
                         int64_t end);
/* At `at`, frames of this duration are dropped because they repeat earlier timestamps. */
void file_losses_add_overlap(struct file_loss_report *r, enum file_track track, int64_t at,
                             int64_t duration);
/* Compares the end of the output, in ticks of the recording, with that of the input. */
void file_losses_check_end(struct file_loss_report *r, int64_t output_end);
/* Appends LOSSES if they have changed. */
void file_losses_put(struct file_loss_report *r, struct bytes *out);

#endif
