/* Watches the program tables of MPEG-TS (ISO/IEC 13818-1, 2.4.4) for the changes that libavformat
 * ignores: another first program, or another codec on a known PID. Reads sections that fit one
 * packet. Pure. */
#ifndef MEDIA_INPUT_SRT_TABLES_H
#define MEDIA_INPUT_SRT_TABLES_H

#include <stdbool.h>
#include <stdint.h>

#define TS_PACKET_BYTES 188
#define TS_SYNC         0x47
#define TS_PIDS         8192

/* Starts zeroed. */
struct tables {
    uint8_t association[TS_PACKET_BYTES]; /* the newest packet of that table */
    uint16_t program, map_pid;            /* program 0: unknown */
    uint8_t types[TS_PIDS];               /* 0: unknown */
};

/* True: from this packet on, the stream needs a new demuxer. That must read `association` first. */
bool tables_changed(struct tables *t, const uint8_t packet[TS_PACKET_BYTES]);

#endif
