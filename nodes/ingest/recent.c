#include "nodes/ingest/recent.h"

#include "media/rtmp/flv.h"

#define CONFIG_MAX (64u << 10)

void recent_init(struct recent *r)
{
    *r = (struct recent){0};
    for (unsigned i = 0; i < RECENT_CONFIGS; i++) {
        bytes_init(&r->configs[i], CONFIG_MAX);
    }
    bytes_init(&r->packets, RECENT_BYTES_MAX);
}

void recent_close(struct recent *r)
{
    for (unsigned i = 0; i < RECENT_CONFIGS; i++) {
        bytes_close(&r->configs[i]);
    }
    bytes_close(&r->packets);
}

enum packet_kind recent_kind(const struct recent *r, const struct rtmp_message *m)
{
    struct flv_packet p;
    bool video = m->type == RTMP_VIDEO;
    int rc = video ? flv_parse_video(m->body, m->len, &p, NULL)
                   : flv_parse_audio(m->body, m->len, &p, NULL);
    if (rc < 0 || p.kind == FLV_IGNORED) {
        return PACKET_OTHER;
    }
    if (p.kind == FLV_CONFIG) {
        return PACKET_CONFIG;
    }
    return (video ? p.key : !r->has_video) ? PACKET_START : PACKET_FRAME;
}

/* The place of a configuration; RECENT_CONFIGS or more: none. A multitrack message of Enhanced RTMP
 * has its packet type in byte 1, and its first track in byte 6. */
static unsigned config_slot(const struct rtmp_message *m, enum packet_kind kind)
{
    unsigned video = m->type == RTMP_VIDEO;
    bool multitrack = m->len > 6 && (video ? (m->body[0] & 0x8f) == 0x86 : m->body[0] == 0x95);
    if (multitrack && (m->body[1] & 0x0f) == 0) {
        return 2 * (m->body[6] + 1u) + video;
    }
    return kind == PACKET_CONFIG ? video : RECENT_CONFIGS;
}

enum packet_kind recent_put(struct recent *r, const struct rtmp_message *m, bool keep)
{
    enum packet_kind kind = recent_kind(r, m);
    unsigned slot = config_slot(m, kind);
    r->has_video = r->has_video || m->type == RTMP_VIDEO;
    r->usable = r->usable || kind == PACKET_START;
    if (slot < RECENT_CONFIGS) {
        bytes_reset(&r->configs[slot]);
        bytes_put(&r->configs[slot], m->body, m->len);
    }
    if (!keep || kind == PACKET_START || (kind == PACKET_CONFIG && m->type == RTMP_VIDEO)) {
        bytes_reset(&r->packets);
        r->first_ms = m->timestamp_ms;
    }
    if (keep && (kind == PACKET_START || r->packets.len > 0)) {
        bytes_put_u8(&r->packets, m->type);
        bytes_put_le32(&r->packets, m->timestamp_ms);
        bytes_put_le32(&r->packets, (uint32_t)m->len);
        bytes_put(&r->packets, m->body, m->len);
        r->last_ms = m->timestamp_ms;
    }
    if (bytes_error(&r->packets) != 0 || recent_span_ms(r) > RECENT_MS_MAX) {
        bytes_reset(&r->packets);
    }
    return kind;
}

int32_t recent_span_ms(const struct recent *r)
{
    int32_t span_ms = (int32_t)(r->last_ms - r->first_ms);
    return r->packets.len == 0 ? -1 : span_ms > 0 ? span_ms : 0;
}

void recent_configs(const struct recent *r, uint32_t timestamp_ms, recent_cb cb, void *data)
{
    for (unsigned i = 0; i < RECENT_CONFIGS; i++) {
        const struct rtmp_message m = {.type = i % 2 ? RTMP_VIDEO : RTMP_AUDIO,
                                       .timestamp_ms = timestamp_ms,
                                       .body = r->configs[i].data,
                                       .len = r->configs[i].len};
        if (m.len > 0) {
            cb(data, &m);
        }
    }
}

void recent_replay(struct recent *r, recent_cb cb, void *data)
{
    struct cursor c;
    recent_configs(r, r->first_ms, cb, data);
    cursor_init(&c, r->packets.data, r->packets.len);
    while (cursor_left(&c) > 0) {
        struct rtmp_message m = {.type = cursor_u8(&c)};
        m.timestamp_ms = cursor_le32(&c);
        m.len = cursor_le32(&c);
        m.body = cursor_take(&c, m.len);
        cb(data, &m);
    }
    bytes_close(&r->packets);
    bytes_init(&r->packets, RECENT_BYTES_MAX);
}
