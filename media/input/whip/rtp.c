#include "media/input/whip/rtp.h"

#define VERSION       2
#define HAS_PADDING   0x20
#define HAS_EXTENSION 0x10
#define SHORT_FORM    0xbede
#define LONG_FORM     0x1000
#define SENDER_REPORT 200
#define OWN_SOURCE    0x57656972U

bool rtp_is_rtcp(const uint8_t *data, size_t len)
{
    return len >= 2 && data[1] >= 192 && data[1] <= 223;
}

/* Words of 4 bytes behind their number, as a cursor of their own. */
static struct cursor take_words(struct cursor *c)
{
    struct cursor words;
    size_t len = 4 * (size_t)cursor_be16(c);
    const uint8_t *data = cursor_take(c, len);
    cursor_init(&words, data, data != NULL ? len : 0);
    return words;
}

static int32_t take_counter(struct cursor *header, uint8_t wanted)
{
    uint16_t form = cursor_be16(header);
    struct cursor c = take_words(header);
    bool is_short = form == SHORT_FORM;
    while ((is_short || (form & 0xfff0) == LONG_FORM) && cursor_ok(&c) && cursor_left(&c) > 0) {
        uint8_t first = cursor_u8(&c);
        int id = is_short ? first >> 4 : first;
        if (id == 0) {
            continue; /* padding */
        }
        size_t len = is_short ? (first & 15U) + 1 : cursor_u8(&c);
        const uint8_t *value = cursor_take(&c, len);
        if (id == wanted && len >= 2 && value != NULL) {
            return load_be16(value);
        }
    }
    return -1;
}

bool rtp_parse(const uint8_t *data, size_t len, uint8_t counter_id, struct rtp_packet *ret_packet)
{
    struct cursor c;
    cursor_init(&c, data, len);
    uint8_t flags = cursor_u8(&c);
    uint8_t type = cursor_u8(&c);
    struct rtp_packet p = {.type = type & 127, .marker = type > 127};
    p.sequence = cursor_be16(&c);
    p.timestamp = cursor_be32(&c);
    p.source = cursor_be32(&c);
    (void)cursor_take(&c, 4 * (size_t)(flags & 15));
    p.counter = (flags & HAS_EXTENSION) != 0 ? take_counter(&c, counter_id) : -1;
    size_t padding = (flags & HAS_PADDING) != 0 ? data[len - 1] : 0;
    if (!cursor_ok(&c) || flags >> 6 != VERSION) {
        return false;
    }
    if (padding > cursor_left(&c)) {
        padding = 0; /* the flag is wrong */
    }
    p.payload = data + c.pos;
    p.len = cursor_left(&c) - padding;
    *ret_packet = p;
    return true;
}

bool rtcp_next_report(struct cursor *c, struct rtcp_sender_report *ret_report)
{
    while (cursor_u8(c) >> 6 == VERSION) {
        uint8_t type = cursor_u8(c);
        struct cursor body = take_words(c);
        struct rtcp_sender_report report = {.source = cursor_be32(&body)};
        report.ntp = cursor_be64(&body);
        report.timestamp = cursor_be32(&body);
        if (type == SENDER_REPORT && cursor_ok(&body)) {
            *ret_report = report;
            return true;
        }
    }
    return false;
}

void rtcp_begin(struct bytes *out, enum rtcp_kind kind, uint32_t source)
{
    bytes_reset(out);
    bytes_put_be16(out, (uint16_t)(VERSION << 14 | kind));
    bytes_put_be16(out, 0);
    bytes_put_be32(out, OWN_SOURCE);
    bytes_put_be32(out, source);
}

void rtcp_end(struct bytes *out)
{
    bytes_put(out, "\0\0\0", (4 - out->len % 4) % 4);
    if (bytes_error(out) == 0) {
        store_be16(out->data + 2, (uint16_t)(out->len / 4 - 1));
    }
}
