#include "media/input/file/check.h"

int file_check_open(struct file_check *c, const struct file_source *source,
                    struct file_loss_report *losses, struct error *err)
{
    const struct file_decoder_options options = {.demux = &c->demux,
                                                 .track = FILE_VIDEO,
                                                 .from = losses->from,
                                                 .losses = losses,
                                                 .only_checks = true};
    *c = (struct file_check){.frame = av_frame_alloc(), .checked_pts = INT64_MIN};
    if (c->frame == NULL) {
        return WEIR_ENOMEM;
    }
    int rc = file_demux_open(&c->demux, source, &losses->survey->selection, err);
    return rc == 0 ? file_decoder_new(&options, &c->decoder) : rc;
}

void file_check_close(struct file_check *c)
{
    av_frame_free(&c->frame);
    file_decoder_free(c->decoder);
    file_demux_close(&c->demux);
}

int file_check_until(struct file_check *c, int64_t pts)
{
    while (c->checked_pts < pts) {
        int rc = file_decoder_next(c->decoder, c->frame);
        if (rc < 0) {
            return rc;
        }
        c->checked_pts = rc == 1 ? c->frame->pts : INT64_MAX;
    }
    return 0;
}
