/* Divides the packets of a message among track 0 and the further tracks. */
#include "media/intake/intake_priv.h"

void intake_choose_audio(struct intake *in, uint8_t track)
{
    in->chosen_audio = track;
}

bool intake_lacks_chosen_audio(const struct intake *in)
{
    return in->main_audio != in->chosen_audio;
}

static int on_chosen_audio(struct intake *in, uint32_t timestamp_ms, const struct flv_packet *p,
                           struct error *err)
{
    if (in->main_audio == 0 && p->kind == FLV_CONFIG) {
        const struct flv_packet first = {
            .kind = FLV_CONFIG, .data = in->audio.codec.config, .len = in->audio.codec.config_len};
        if (in->audio.announced) {
            (void)tracks_packet(in->tracks, WIRE_LIVE_TRACK, false, timestamp_ms, &first);
        }
        in->main_audio = in->chosen_audio;
    }
    return in->main_audio != 0 ? intake_first_track(in, false, timestamp_ms, p, err) : 0;
}

int intake_media(struct intake *in, enum rtmp_media type, uint32_t timestamp_ms,
                 const uint8_t *body, size_t len, struct error *err)
{
    struct flv_packet p;
    bool video = type == RTMP_VIDEO;
    bool started = video ? in->video.source == SOURCE_CAMERA : in->audio.first_ms != NONE;
    int rc = video ? flv_parse_video(body, len, &p, err) : flv_parse_audio(body, len, &p, err);
    if (rc < 0 && started) {
        intake_skip(in, video ? "video packet of another codec" : "audio packet of another codec");
        return 0;
    }
    if (rc < 0) {
        return rc;
    }
    unsigned further = p.tracks & ~1u;
    if (p.skipped != NULL && further == 0) {
        intake_skip(in, p.skipped);
    }
    if (further != 0 && in->tracks == NULL &&
        tracks_new(&in->timeline, &in->events, &in->budget, &in->tracks) < 0) {
        return error_set(err, WEIR_ENOMEM, "further tracks: out of memory");
    }
    if (video || in->main_audio == 0) {
        rc = intake_first_track(in, video, timestamp_ms, &p, err);
    } else {
        (void)tracks_packet(in->tracks, WIRE_LIVE_TRACK, false, timestamp_ms, &p);
    }
    for (uint8_t i = 1; rc == 0 && further >> i != 0; i++) {
        if ((further >> i & 1) == 0) {
            continue;
        }
        if (flv_parse_track(body, len, video, i, &p, NULL) < 0 ||
            !tracks_packet(in->tracks, i, video, timestamp_ms, &p)) {
            intake_skip(in, "further track that can't be played");
        } else if (!video && i == in->chosen_audio) {
            rc = on_chosen_audio(in, timestamp_ms, &p, err);
        }
    }
    return rc;
}
