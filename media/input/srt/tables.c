#include "media/input/srt/tables.h"

#include <libavutil/crc.h>
#include <string.h>

#include "base/bytes.h"

#define PID_MASK     0x1fffu
#define LENGTH_MASK  0x0fffu
#define UNIT_START   0x40u
#define ADAPTATION   0x20u
#define SECTION_HEAD 8
#define CRC_BYTES    4

enum { TABLE_ASSOCIATION = 0, TABLE_MAP = 2 };

struct section {
    uint16_t id; /* of a map: its program */
    struct cursor rows;
};

/* False: the packet does not begin with the intact and current first section of that table. */
static bool read_section(const uint8_t *packet, uint8_t table, struct section *ret_section)
{
    struct cursor c;
    cursor_init(&c, packet + 4, TS_PACKET_BYTES - 4);
    if ((packet[3] & ADAPTATION) != 0) {
        (void)cursor_take(&c, cursor_u8(&c));
    }
    (void)cursor_take(&c, cursor_u8(&c)); /* the end of the last section */
    const uint8_t *head = cursor_take(&c, SECTION_HEAD);
    if (!cursor_ok(&c) || head[0] != table || (head[5] & 1) == 0 || head[6] != 0) {
        return false;
    }
    size_t len = 3 + (load_be16(head + 1) & LENGTH_MASK);
    if (len < SECTION_HEAD + CRC_BYTES || len - SECTION_HEAD > cursor_left(&c) ||
        av_crc(av_crc_get_table(AV_CRC_32_IEEE), UINT32_MAX, head, len) != 0) {
        return false;
    }
    ret_section->id = load_be16(head + 3);
    cursor_init(&ret_section->rows, head + SECTION_HEAD, len - SECTION_HEAD - CRC_BYTES);
    return true;
}

static bool program_changed(struct tables *t, const uint8_t *packet, struct cursor *rows)
{
    uint16_t program = 0, map_pid = 0;
    while (program == 0 && cursor_ok(rows)) { /* 0 is the network's table */
        program = cursor_be16(rows);
        map_pid = cursor_be16(rows) & PID_MASK;
    }
    if (!cursor_ok(rows)) {
        return false;
    }
    bool changed = t->program != 0 && (program != t->program || map_pid != t->map_pid);
    memcpy(t->association, packet, TS_PACKET_BYTES);
    t->program = program;
    t->map_pid = map_pid;
    if (changed) {
        memset(t->types, 0, sizeof(t->types));
    }
    return changed;
}

static bool codec_changed(struct tables *t, struct cursor *rows)
{
    bool changed = false;
    (void)cursor_be16(rows);                                  /* the clock's PID */
    (void)cursor_take(rows, cursor_be16(rows) & LENGTH_MASK); /* descriptors */
    for (;;) {
        uint8_t type = cursor_u8(rows);
        unsigned pid = cursor_be16(rows) & PID_MASK;
        (void)cursor_take(rows, cursor_be16(rows) & LENGTH_MASK);
        if (!cursor_ok(rows)) {
            return changed;
        }
        changed = changed || (t->types[pid] != 0 && t->types[pid] != type);
        t->types[pid] = type;
    }
}

bool tables_changed(struct tables *t, const uint8_t packet[TS_PACKET_BYTES])
{
    struct section section;
    unsigned pid = load_be16(packet + 1) & PID_MASK;
    if (packet[0] != TS_SYNC || (packet[1] & UNIT_START) == 0) {
        return false;
    }
    if (pid == 0) {
        return read_section(packet, TABLE_ASSOCIATION, &section) &&
               program_changed(t, packet, &section.rows);
    }
    return pid == t->map_pid && read_section(packet, TABLE_MAP, &section) &&
           section.id == t->program && codec_changed(t, &section.rows);
}
