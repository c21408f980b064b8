#include "nodes/ingest/restream/audio_choice.h"

#include "media/rtmp/flv.h"

#define HEAD_MAX  5
#define AAC_HEAD  0xaf
#define OPUS_HEAD 0x90 /* Enhanced RTMP; the packet type is added */

void audio_choice_init(struct audio_choice *c, uint8_t track)
{
    *c = (struct audio_choice){.chosen = track};
    bytes_init(&c->body, RTMP_MESSAGE_MAX + HEAD_MAX);
}

void audio_choice_close(struct audio_choice *c)
{
    bytes_close(&c->body);
}

static bool find_packet(const struct rtmp_message *m, uint8_t track, struct flv_packet *ret_packet)
{
    if (flv_parse_track(m->body, m->len, false, track, ret_packet, NULL) < 0) {
        return false;
    }
    return ret_packet->kind != FLV_IGNORED &&
           (track == 0 || (ret_packet->tracks >> track & 1) != 0);
}

static void put_single_track(struct bytes *out, const struct flv_packet *p)
{
    const uint8_t type = p->kind == FLV_FRAME;
    if (p->codec == CODEC_OPUS) {
        bytes_put_u8(out, OPUS_HEAD | type);
        bytes_put(out, codec_audio_tags[CODEC_OPUS], CODEC_TAG_SIZE);
    } else {
        bytes_put_u8(out, AAC_HEAD);
        bytes_put_u8(out, type);
    }
    bytes_put(out, p->data, p->len);
}

bool audio_choice_apply(struct audio_choice *c, struct rtmp_message *m)
{
    struct flv_packet p;
    if (c->chosen == 0 || m->type != RTMP_AUDIO) {
        return true;
    }
    if (c->current != c->chosen && find_packet(m, c->chosen, &p) && p.kind == FLV_CONFIG) {
        c->current = c->chosen;
    }
    if (!find_packet(m, c->current, &p)) {
        return false;
    }
    if (p.tracks == 0) {
        return true;
    }
    bytes_reset(&c->body);
    put_single_track(&c->body, &p);
    m->body = c->body.data;
    m->len = c->body.len;
    return bytes_error(&c->body) == 0;
}
