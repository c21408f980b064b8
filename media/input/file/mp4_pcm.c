#include "media/input/file/mp4_pcm.h"

#include <libavutil/intreadwrite.h>
#include <string.h>
#include <sys/param.h>

#define TYPE_SIZE         4
#define HEADER_SIZE       8U
#define LARGE_HEADER_SIZE 16U
/* The fields before a box's children. */
#define STSD_FIELDS_SIZE  8
#define ENTRY_FIELDS_SIZE 28

struct box {
    const struct file_source *source;
    uint64_t type_at; /* 0: it is missing */
    uint64_t at, end; /* the unread part of its body */
};

static struct box take_child(struct box *parent, const char *type)
{
    while (parent->at + HEADER_SIZE <= parent->end) {
        uint8_t header[LARGE_HEADER_SIZE];
        const uint64_t at = parent->at;
        (void)file_source_copy(parent->source, at, header, sizeof(header));
        const bool is_large = AV_RB32(header) == 1;
        const uint64_t size = is_large ? AV_RB64(header + HEADER_SIZE) : AV_RB32(header);
        parent->at = size < HEADER_SIZE ? parent->end : at + MIN(size, parent->end - at);
        if (memcmp(header + TYPE_SIZE, type, TYPE_SIZE) == 0) {
            return (struct box){parent->source, at + TYPE_SIZE,
                                at + (is_large ? LARGE_HEADER_SIZE : HEADER_SIZE), parent->at};
        }
    }
    return (struct box){.source = parent->source};
}

static struct box find(struct box parent, unsigned fields_size, const char *type)
{
    parent.at += fields_size;
    return take_child(&parent, type);
}

static void patch_track(struct box track, struct mp4_patches *p)
{
    static const struct {
        const char *type;
        uint8_t bits;
        const char *big, *little;
    } kinds[] = {{"ipcm", 16, "twos", "sowt"},
                 {"ipcm", 24, "in24", "in24"},
                 {"ipcm", 32, "in32", "in32"},
                 {"fpcm", 32, "fl32", "fl32"},
                 {"fpcm", 64, "fl64", "fl64"}};
    const struct box tables = find(find(find(track, 0, "mdia"), 0, "minf"), 0, "stbl");
    const struct box descriptions = find(tables, 0, "stsd");
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        const struct box entry = find(descriptions, STSD_FIELDS_SIZE, kinds[i].type);
        const struct box config = find(entry, ENTRY_FIELDS_SIZE, "pcmC");
        uint8_t fields[6]; /* 4 version and flags, 1 little endian, 1 bits */
        if (config.at + sizeof(fields) > config.end) {
            continue;
        }
        (void)file_source_copy(track.source, config.at, fields, sizeof(fields));
        if (fields[5] == kinds[i].bits) {
            const bool is_little = (fields[4] & 1) != 0;
            const char *type = is_little ? kinds[i].little : kinds[i].big;
            const char *order = is_little ? "enda\0\1" : "enda\0\0";
            p->all[p->n++] = (struct mp4_patch){entry.type_at, type, TYPE_SIZE};
            p->all[p->n++] = (struct mp4_patch){config.type_at, order, TYPE_SIZE + 2};
            return;
        }
    }
}

void mp4_pcm_find(const struct file_source *source, struct mp4_patches *ret_patches)
{
    struct box movie = find((struct box){.source = source, .end = source->length}, 0, "moov");
    ret_patches->n = 0;
    while (ret_patches->n < 2 * FILE_AUDIO_TRACKS_MAX) {
        const struct box track = take_child(&movie, "trak");
        if (track.type_at == 0) {
            return;
        }
        patch_track(track, ret_patches);
    }
}

void mp4_pcm_apply(const struct mp4_patches *patches, uint64_t offset, uint8_t *data, size_t len)
{
    for (const struct mp4_patch *p = patches->all; p < patches->all + patches->n; p++) {
        uint64_t from = MAX(offset, p->offset), to = MIN(offset + len, p->offset + p->len);
        if (from < to) {
            memcpy(data + (from - offset), p->bytes + (from - p->offset), to - from);
        }
    }
}
