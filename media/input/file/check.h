/* Decodes video that is copied, only to report its damaged frames. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_CHECK_H
#define MEDIA_INPUT_FILE_CHECK_H

#include "media/input/file/decoder.h"

struct file_check {
    struct file_demux demux;
    struct file_decoder *decoder;
    AVFrame *frame;
    int64_t checked_pts;
};

/* It begins where this run does. Close it, also after an error. FILE_REFUSED, WEIR_ENOMEM. */
int file_check_open(struct file_check *c, const struct file_source *source,
                    struct file_loss_report *losses, struct error *err);
void file_check_close(struct file_check *c);
/* `pts` is a time of the file. WEIR_ENOMEM. */
int file_check_until(struct file_check *c, int64_t pts);

#endif
