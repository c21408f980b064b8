/* An EBML element is an id, a size and a body. The leading zeros of the first two give their
 * lengths (RFC 8794). The ids are those of RFC 9559. */
#include "media/input/file/matroska.h"

#include <sys/param.h>

enum {
    ID_SEGMENT = 0x18538067,
    ID_TRACKS = 0x1654AE6B,
    ID_TRACK_ENTRY = 0xAE,
    ID_TRACK_TYPE = 0x83,
    ID_FLAG_ENABLED = 0xB9,
    ID_CODEC = 0x86,
};
enum { TYPE_VIDEO = 1, TYPE_AUDIO = 2 };

/* Unread bytes of the file. */
struct span {
    const struct file_source *source;
    uint64_t at, end;
};

/* 0 at the end. */
static uint8_t take_byte(struct span *s)
{
    if (s->at >= s->end) {
        return 0;
    }
    const struct file_range piece = s->source->read(s->source->data, s->at);
    return piece.data[s->at++ - piece.offset];
}

/* With the bit that marks its length. 0: it is malformed. */
static uint64_t take_vint(struct span *s)
{
    const uint8_t first = take_byte(s);
    uint64_t value = first;
    for (unsigned marker = 0x80; first != 0 && (first & marker) == 0; marker >>= 1) {
        value = value << 8 | take_byte(s);
    }
    return value;
}

/* Returns its id; 0: none is left. An unknown size reaches to the parent's end. */
static uint64_t take_element(struct span *parent, struct span *ret_body)
{
    const uint64_t id = take_vint(parent);
    const uint64_t marked = take_vint(parent);
    if (id == 0 || marked == 0) {
        return 0;
    }
    const uint64_t unknown = UINT64_MAX >> (__builtin_clzll(marked) + 1);
    const uint64_t size = marked & unknown;
    *ret_body = *parent;
    ret_body->end = size == unknown ? parent->end : MIN(parent->at + size, parent->end);
    parent->at = ret_body->end;
    return id;
}

/* The body of the first such child; it is empty if there is none. */
static struct span find(struct span parent, uint64_t wanted)
{
    struct span body;
    for (uint64_t id; (id = take_element(&parent, &body)) != 0;) {
        if (id == wanted) {
            return body;
        }
    }
    return (struct span){.source = parent.source};
}

static uint64_t number_of(struct span body, uint64_t otherwise)
{
    uint64_t value = body.at < body.end ? 0 : otherwise;
    for (size_t i = 0; i < sizeof(value) && body.at < body.end; i++) {
        value = value << 8 | take_byte(&body);
    }
    return value;
}

/* FILE_TRACKS: libavformat makes neither a video nor an audio stream of it. */
static enum file_track kind_of(struct span entry)
{
    struct span codec = find(entry, ID_CODEC);
    const uint8_t prefix = take_byte(&codec);
    const uint64_t type = number_of(find(entry, ID_TRACK_TYPE), 0);
    if (type == TYPE_VIDEO && prefix == 'V') {
        return FILE_VIDEO;
    }
    return type == TYPE_AUDIO && prefix == 'A' ? FILE_AUDIO : FILE_TRACKS;
}

struct matroska_tracks matroska_read_tracks(const struct file_source *source)
{
    const struct span file = {.source = source, .end = source->length};
    struct span tracks = find(find(file, ID_SEGMENT), ID_TRACKS);
    struct matroska_tracks found = {0};
    unsigned n[FILE_TRACKS] = {0};
    struct span entry;
    for (uint64_t id; (id = take_element(&tracks, &entry)) != 0;) {
        enum file_track kind = id == ID_TRACK_ENTRY ? kind_of(entry) : FILE_TRACKS;
        if (kind != FILE_TRACKS && n[kind] < FILE_STREAMS_MAX) {
            found.is_disabled[kind][n[kind]++] = number_of(find(entry, ID_FLAG_ENABLED), 1) == 0;
        }
    }
    return found;
}
