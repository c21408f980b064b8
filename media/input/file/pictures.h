/* Encodes a file's pictures, or its cover: upright, progressive, at a constant rate, and with
 * their captions. Each segment has one keyframe. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_PICTURES_H
#define MEDIA_INPUT_FILE_PICTURES_H

#include "media/input/file/losses.h"
#include "media/worker/encoder.h"

/* `from` is the end of the stored segments, in ticks. `demux` has just been opened. */
int file_pictures_encode(struct file_demux *demux, const struct file_survey *survey, int64_t from,
                         struct file_loss_report *losses, const struct encoder_events *events,
                         struct error *err);

#endif
