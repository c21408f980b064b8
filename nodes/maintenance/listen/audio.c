#include "nodes/maintenance/listen/audio.h"

#include <sys/param.h>

#include "media/package/cmaf.h"
#include "views/captions/speech.h"

#define CHUNK_BYTES_MAX ((size_t)4 << 20)
#define CHUNK_MS_MAX    500 /* a chunk has about 100 ms of audio */
#define LOST_MS         5000
#define STALL_MS        1500 /* without chunks, an utterance ends after this time */

static int64_t ms_since(const struct live_audio *a, uint64_t then_ns)
{
    return (int64_t)((env_now_ns(a->link.options.node->env) - then_ns) / 1000000);
}

int64_t live_audio_age_ms(const struct live_audio *a, int64_t ms)
{
    return MAX(a->chunk_ms + ms_since(a, a->chunk_ns) - ms, 0);
}

bool live_audio_is_splitting(const struct live_audio *a)
{
    return a->is_splitting && a->utterances.done_ms > a->allowed_from_ms;
}

bool live_audio_is_lost(const struct live_audio *a)
{
    return a->end_ms > MAX(a->chunk_ms, a->first_end_ms) + LOST_MS;
}

bool live_audio_has_captions(const struct live_audio *a)
{
    return a->caption_ns != 0 && ms_since(a, a->caption_ns) < CAPTION_AUTHOR_IDLE_MS;
}

/* --- Chunks --- */

static void end_piece(struct live_audio *a)
{
    if (a->has_open_piece) {
        utterances_put_break(&a->utterances);
    }
    a->has_open_piece = false;
}

static void note_time(struct live_audio *a, const struct wire_chunk *chunk)
{
    const int64_t ms = MIN(chunk->dts / (CMAF_VIDEO_HZ / 1000), CUE_START_MS_MAX);
    const bool is_new_worker = a->chunk_epoch != a->link.epoch;
    if (is_new_worker) {
        end_piece(a);
    }
    if (is_new_worker || ms - a->chunk_ms > CHUNK_MS_MAX) {
        a->silent_from_ms = MAX(a->silent_from_ms, ms);
    }
    a->chunk_ms = MAX(ms, 0);
    a->chunk_epoch = a->link.epoch;
    a->chunk_ns = env_now_ns(a->link.options.node->env);
    if (chunk->caption.len > 0) {
        a->caption_ns = a->chunk_ns;
    }
}

static int on_frame(void *data, const struct wire_frame *frame, uint8_t *bytes)
{
    struct live_audio *a = data;
    struct wire_chunk chunk;
    (void)bytes;
    if (frame->type != WIRE_CHUNK || wire_get_chunk(frame, &chunk) < 0) {
        return WEIR_EPROTO;
    }
    note_time(a, &chunk);
    if (chunk.init.len > 0) {
        bytes_reset(&a->init);
        bytes_put(&a->init, chunk.init.data, chunk.init.len);
    }
    if (a->is_held) {
        a->allowed_from_ms = MAX(a->allowed_from_ms, a->chunk_ms + CHUNK_MS_MAX);
    } else if (a->is_splitting) {
        if (chunk.init.len > 0) {
            utterances_put_init(&a->utterances, chunk.init.data, chunk.init.len);
        }
        utterances_put_media(&a->utterances, chunk.fragment.data, chunk.fragment.len, 0);
        a->has_open_piece = true;
    }
    return 0;
}

void live_audio_init(struct live_audio *a, const struct node *node, struct fiber_signal *has_news)
{
    *a = (struct live_audio){
        .has_news = has_news, .chunk_ms = -1, .chunk_epoch = LIFECYCLE_NO_EPOCH};
    bytes_init(&a->init, UINT16_MAX);
    chunk_link_init(&a->link, &(struct chunk_link_options){node, WIRE_SOUND_CHUNKS, CHUNK_BYTES_MAX,
                                                           .frame = on_frame, .data = a});
}

void live_audio_close(struct live_audio *a)
{
    chunk_link_close(&a->link);
    utterances_close(&a->utterances);
    bytes_close(&a->init);
}

void live_audio_poll(struct live_audio *a, const struct lifecycle_channel *channel, bool is_paused)
{
    /* The end of a cut that is ahead of the log is not known yet. */
    a->is_held = is_paused || channel->has_cuts_ahead;
    if (a->is_held) {
        a->allowed_from_ms = MAX(a->allowed_from_ms, a->chunk_ms + CHUNK_MS_MAX);
    }
    a->allowed_from_ms = MAX(a->allowed_from_ms, (channel->cut_us + 999) / 1000);
    a->end_ms = channel->end_us / 1000;
    a->first_end_ms = a->first_end_ms != 0 ? a->first_end_ms : a->end_ms;
    (void)chunk_link_poll(&a->link, channel);
    if (ms_since(a, a->chunk_ns) > STALL_MS) {
        end_piece(a);
    }
}

bool live_audio_allows(const struct live_audio *a, const struct utterance *utterance)
{
    return !a->is_held && utterance->start_ms >= a->allowed_from_ms;
}

/* --- Utterances --- */

static void on_utterances(void *data)
{
    struct live_audio *a = data;
    fiber_signal_raise(a->has_news);
}

static void stop_splitting(struct live_audio *a)
{
    utterances_close(&a->utterances);
    a->is_splitting = a->has_open_piece = false;
}

static int start_splitting(struct live_audio *a)
{
    struct utterances *u = &a->utterances;
    const int rc = utterances_start(u, a->link.options.node->env, SPLIT_LIVE, a->allowed_from_ms);
    if (rc != 0) {
        return rc;
    }
    u->changed = on_utterances;
    u->data = a;
    utterances_put_init(u, a->init.data, a->init.len);
    a->is_splitting = true;
    a->silent_from_ms = MAX(a->allowed_from_ms, a->chunk_ms + CHUNK_MS_MAX);
    return 0;
}

int live_audio_take(struct live_audio *a, struct live_utterance *ret_utterance)
{
    /* The process may have audio that must not be sent. Only this call may free a piece. */
    if (a->is_splitting && (a->is_held || a->utterances.done_ms < a->allowed_from_ms)) {
        stop_splitting(a);
    }
    if (!a->is_splitting) {
        return a->is_held ? 0 : start_splitting(a);
    }
    struct utterance speech;
    const int rc = utterances_take(&a->utterances, &speech);
    if (rc < 0) {
        stop_splitting(a);
    } else if (rc == 1) {
        *ret_utterance = (struct live_utterance){speech, MIN(a->silent_from_ms, speech.start_ms)};
        a->silent_from_ms = MAX(a->silent_from_ms, speech.end_ms);
    }
    return rc;
}
