#include "media/input/file/losses.h"

#include <string.h>
#include <sys/param.h>

/* A file that was cut without encoding begins and ends with frames that no player shows. A capture
 * of a broadcast even begins anywhere in a GOP. */
#define EDGE_TICKS         (FILE_HZ * 3 / 10)
#define CAPTURE_LEAD_TICKS (2 * FILE_HZ)
#define AUDIO_MS_MIN       100 /* a tag between joined MP3 files looks like a damaged frame */
#define OUTPUT_SLACK       FILE_HZ

static uint32_t to_ms(int64_t ticks)
{
    return (uint32_t)(av_clip64(ticks, 0, FILE_TICKS_MAX) * 1000 / FILE_HZ);
}

static struct file_loss *loss_of(struct file_loss_report *r, enum file_track track)
{
    return &r->found.of[track == FILE_VIDEO ? FILE_LOSS_VIDEO : FILE_LOSS_AUDIO];
}

static void add(struct file_loss *loss, struct file_loss more)
{
    if (loss->amount == 0) {
        loss->start_ms = more.start_ms;
    }
    loss->amount += MIN(more.amount, UINT32_MAX - loss->amount);
    loss->end_ms = MAX(loss->end_ms, more.end_ms);
}

void file_losses_init(struct file_loss_report *r, const struct file_survey *survey,
                      const struct file_losses *earlier, int64_t from_ticks)
{
    *r = (struct file_loss_report){survey, *earlier, *earlier, survey->origin + from_ticks};
    r->found.of[FILE_LOSS_VIDEO_TRACKS].amount = survey->selection.n_left_out[FILE_VIDEO];
    r->found.of[FILE_LOSS_AUDIO_TRACKS].amount = survey->selection.n_left_out[FILE_AUDIO];
}

void file_losses_add_gap(struct file_loss_report *r, enum file_track track, int64_t start,
                         int64_t end)
{
    if (r == NULL) {
        return;
    }
    const struct file_survey *s = r->survey;
    const struct file_extent *all = &s->tracks[track];
    const bool leads_capture =
        s->is_stream && track == FILE_VIDEO && start <= all->first + EDGE_TICKS;
    if (end <= all->first + (leads_capture ? CAPTURE_LEAD_TICKS : EDGE_TICKS) ||
        start >= all->end - EDGE_TICKS) {
        return;
    }
    struct file_loss *loss = loss_of(r, track);
    uint32_t start_ms = MAX(to_ms(MAX(start, r->from) - s->origin), loss->end_ms);
    uint32_t end_ms = to_ms(end - s->origin);
    if (start_ms < end_ms) {
        add(loss, (struct file_loss){end_ms - start_ms, start_ms, end_ms});
    }
}

void file_losses_add_overlap(struct file_loss_report *r, enum file_track track, int64_t at,
                             int64_t duration)
{
    if (r == NULL || at < r->from) {
        return;
    }
    uint32_t ms = to_ms(at - r->survey->origin);
    add(loss_of(r, track), (struct file_loss){MAX(to_ms(duration), 1), ms, ms});
}

void file_losses_check_end(struct file_loss_report *r, int64_t output_end)
{
    const struct file_survey *s = r->survey;
    uint32_t start_ms = to_ms(output_end < s->duration - OUTPUT_SLACK ? output_end : s->duration);
    uint32_t end_ms = to_ms(s->duration + s->shortfall);
    if (start_ms < end_ms) {
        r->found.of[FILE_LOSS_END] = (struct file_loss){end_ms - start_ms, start_ms, end_ms};
    }
}

void file_losses_put(struct file_loss_report *r, struct bytes *out)
{
    struct file_losses now = r->found;
    if (now.of[FILE_LOSS_AUDIO].amount < AUDIO_MS_MIN) {
        now.of[FILE_LOSS_AUDIO] = (struct file_loss){0};
    }
    if (memcmp(&now, &r->sent, sizeof(now)) != 0) {
        r->sent = now;
        file_put_losses(out, &now);
    }
}
