#include "media/codec/h264.h"

#define PARAMETERS_MIN     4
#define PARAMETERS_MAX     65535
#define SEI_RECOVERY_POINT 6

enum nal_type {
    NAL_SLICE = 1,
    NAL_IDR = 5,
    NAL_SEI = 6,
    NAL_SPS = 7,
    NAL_PPS = 8,
    NAL_DELIMITER = 9,
    NAL_DEFINED_MAX = 23,
};

static bool is_start_code(const uint8_t *data, size_t len)
{
    return len >= 3 && data[0] == 0 && data[1] == 0 &&
           (data[2] == 1 || (len >= 4 && data[2] == 0 && data[3] == 1));
}

/* False: it is dropped. */
static bool see_nal(const uint8_t *nal, size_t len, struct h264_unit *u)
{
    uint8_t type = len > 0 ? nal[0] & 0x1f : 0;
    if (type == 0 || type > NAL_DEFINED_MAX || type == NAL_DELIMITER) {
        return false;
    }
    if (type == NAL_SPS && u->sps == NULL) {
        u->sps = nal;
        u->sps_len = len;
    } else if (type == NAL_PPS && u->pps == NULL) {
        u->pps = nal;
        u->pps_len = len;
    }
    u->picture = u->picture || (type >= NAL_SLICE && type <= NAL_IDR);
    u->idr = u->idr || type == NAL_IDR;
    u->recovery = u->recovery || (type == NAL_SEI && len > 1 && nal[1] == SEI_RECOVERY_POINT);
    return true;
}

static void put_nal(struct bytes *out, const uint8_t *nal, size_t len, struct h264_unit *u)
{
    if (see_nal(nal, len, u)) {
        bytes_put_be32(out, (uint32_t)len);
        bytes_put(out, nal, len);
    }
}

/* Position of the next start code, with the zeros before it; `len` when there is none. */
static size_t next_start_code(const uint8_t *data, size_t len, size_t at, size_t *ret_behind)
{
    for (; at + 3 <= len; at++) {
        if (data[at] == 0 && data[at + 1] == 0 && data[at + 2] == 1) {
            *ret_behind = at + 3;
            return at;
        }
    }
    *ret_behind = len;
    return len;
}

static void put_start_coded(struct bytes *out, const uint8_t *data, size_t len, struct h264_unit *u)
{
    size_t begin;
    (void)next_start_code(data, len, 0, &begin);
    while (begin < len) {
        size_t behind;
        size_t end = next_start_code(data, len, begin, &behind);
        while (end > begin && data[end - 1] == 0) {
            end--; /* trailing zeros, or the fourth byte of a start code */
        }
        put_nal(out, data + begin, end - begin, u);
        begin = behind;
    }
}

static uint32_t read_length(struct cursor *c, unsigned length_size)
{
    uint32_t n = 0;
    for (unsigned i = 0; i < length_size; i++) {
        n = n << 8 | cursor_u8(c);
    }
    return n;
}

/* True when the lengths lead exactly to the end, over units that are plausible. */
static bool has_lengths(const uint8_t *data, size_t len, unsigned length_size)
{
    struct cursor c;
    cursor_init(&c, data, len);
    while (cursor_ok(&c) && cursor_left(&c) > 0) {
        uint32_t n = read_length(&c, length_size);
        const uint8_t *nal = cursor_take(&c, n);
        if (n > 0 && nal != NULL && (nal[0] & 0x80) != 0) {
            return false;
        }
    }
    return cursor_ok(&c);
}

void h264_put_unit(struct bytes *out, const uint8_t *data, size_t len, unsigned length_size,
                   struct h264_unit *ret_unit)
{
    struct h264_unit u = {0};
    struct cursor c;
    if (is_start_code(data, len) && !has_lengths(data, len, length_size)) {
        put_start_coded(out, data, len, &u);
        *ret_unit = u;
        return;
    }
    cursor_init(&c, data, len);
    while (cursor_left(&c) > 0) {
        uint32_t n = read_length(&c, length_size);
        const uint8_t *nal = cursor_take(&c, n);
        if (!cursor_ok(&c) || (n > 0 && (nal[0] & 0x80) != 0)) {
            u.damaged = true;
            break;
        }
        if (is_start_code(nal, n)) {
            put_start_coded(out, nal, n, &u);
        } else {
            put_nal(out, nal, n, &u);
        }
    }
    *ret_unit = u;
}

bool h264_find_unit(const uint8_t *data, size_t len, size_t *ret_from, struct h264_unit *ret_unit)
{
    struct h264_unit u = {0};
    size_t from = 0;
    if (!has_lengths(data, len, 4)) {
        return false;
    }
    for (size_t at = 0; at < len;) {
        size_t n = load_be32(data + at);
        const uint8_t *nal = data + at + 4;
        bool is_first = at == from;
        at += 4 + n;
        if (see_nal(nal, n, &u)) {
            continue;
        }
        if (!is_first || is_start_code(nal, n)) {
            return false;
        }
        from = at;
    }
    *ret_from = from;
    *ret_unit = u;
    return true;
}

bool h264_put_config(struct bytes *out, const struct h264_unit *u)
{
    if (u->sps == NULL || u->pps == NULL || u->sps_len < PARAMETERS_MIN ||
        u->sps_len > PARAMETERS_MAX || u->pps_len > PARAMETERS_MAX) {
        return false;
    }
    bytes_put_u8(out, 1);          /* version */
    bytes_put(out, u->sps + 1, 3); /* profile, compatibility, level */
    bytes_put_u8(out, 0xff);       /* lengths of 4 bytes */
    bytes_put_u8(out, 0xe1);       /* one sequence parameter set */
    bytes_put_be16(out, (uint16_t)u->sps_len);
    bytes_put(out, u->sps, u->sps_len);
    bytes_put_u8(out, 1); /* one picture parameter set */
    bytes_put_be16(out, (uint16_t)u->pps_len);
    bytes_put(out, u->pps, u->pps_len);
    return true;
}
