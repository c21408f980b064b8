#include "media/codec/aac.h"

#include <string.h>

#include "media/codec/bits.h"

#define TYPE_SBR         5
#define TYPE_PS          29
#define RATE_WRITTEN_OUT 15
#define ELEMENTS_MAX     48
#define SILENT_MAX       8 /* elements of a silent frame: AAC_SILENCE_MAX fits these */

/* Syntactic elements of a frame, table 4.85. */
enum element { SCE = 0, CPE = 1, LFE = 3, END = 7 };

/* The elements of each numbered layout, in their order (table 1.19). */
static const char *const layouts[] = {NULL, "s", "c", "sc", "scs", "scc", "sccl", "scccl"};
#define N_LAYOUTS (sizeof(layouts) / sizeof(layouts[0]))

/* --- ADTS --- */

int aac_next_adts(struct cursor *in, struct aac_frame *ret_frame)
{
    const size_t left = cursor_left(in);
    const uint8_t *p = in->data + in->pos;
    if (left < 7 || p[0] != 0xff || (p[1] & 0xf6) != 0xf0) {
        return 0;
    }
    size_t head = (p[1] & 1) != 0 ? 7 : 9; /* without and with a checksum */
    size_t size = (size_t)(p[3] & 3) << 11 | (size_t)p[4] << 3 | p[5] >> 5;
    if (size <= head || size > left) {
        return 0;
    }
    uint8_t type = (uint8_t)((p[2] >> 6) + 1), rate = p[2] >> 2 & 15;
    uint8_t channels = (uint8_t)((p[2] & 1) << 2 | p[3] >> 6);
    *ret_frame = (struct aac_frame){
        .data = p + head,
        .len = size - head,
        .config = {(uint8_t)(type << 3 | rate >> 1), (uint8_t)((rate & 1) << 7 | channels << 3)}};
    (void)cursor_take(in, size);
    return 1;
}

/* --- Configuration --- */

struct config_head {
    size_t channels_at; /* position of the channel configuration, bits */
    uint32_t channels;
};

static void skip_rate(struct bits *b)
{
    if (bits_read(b, 4) == RATE_WRITTEN_OUT) {
        (void)bits_read(b, 24);
    }
}

static uint32_t read_type(struct bits *b)
{
    uint32_t type = bits_read(b, 5);
    return type == 31 ? 32 + bits_read(b, 6) : type;
}

/* Up to the GASpecificConfig. */
static struct config_head read_head(struct bits *b)
{
    struct config_head h;
    uint32_t type = read_type(b);
    skip_rate(b);
    h.channels_at = b->pos;
    h.channels = bits_read(b, 4);
    if (type == TYPE_SBR || type == TYPE_PS) {
        skip_rate(b);
        (void)read_type(b);
    }
    return h;
}

uint32_t aac_channel_config(const uint8_t *config, size_t len)
{
    struct bits b = {.data = config, .n_bits = len * 8};
    return read_head(&b).channels;
}

struct program {
    char elements[ELEMENTS_MAX + 1]; /* letters as in `layouts` */
    uint8_t tags[ELEMENTS_MAX];
    size_t end; /* of the configuration up to the program config element, bits */
};

static void read_elements(struct bits *b, uint32_t n, char id, struct program *p)
{
    size_t at = strlen(p->elements);
    for (uint32_t i = 0; i < n; i++, at++) {
        p->elements[at] = id != 0 ? id : bits_read(b, 1) != 0 ? 'c' : 's';
        p->tags[at] = (uint8_t)bits_read(b, 4);
    }
}

/* Reads the program config element (table 4.2) behind a channel configuration of 0. */
static bool read_program(struct bits *b, struct program *ret_program)
{
    struct program p = {0};
    (void)bits_read(b, 1); /* frames of 960 samples */
    if (bits_read(b, 1) != 0) {
        (void)bits_read(b, 14); /* delay of the core */
    }
    (void)bits_read(b, 1);
    p.end = b->pos;
    (void)bits_read(b, 10); /* tag, profile, rate */
    uint32_t n = bits_read(b, 4);
    n += bits_read(b, 4);
    n += bits_read(b, 4); /* front, side, back */
    uint32_t n_low = bits_read(b, 2);
    (void)bits_read(b, 7); /* counts of elements without sound */
    for (unsigned i = 0; i < 3; i++) {
        if (bits_read(b, 1) != 0) { /* mono, stereo and matrix mixdown */
            (void)bits_read(b, i < 2 ? 4 : 3);
        }
    }
    read_elements(b, n, 0, &p);
    read_elements(b, n_low, 'l', &p);
    *ret_program = p;
    return !b->failed && n + n_low > 0;
}

/* The number of the layout with these elements; 0: there is none. */
static uint32_t find_layout(const char *elements)
{
    for (uint32_t i = 1; i < N_LAYOUTS; i++) {
        if (strcmp(elements, layouts[i]) == 0) {
            return i;
        }
    }
    return 0;
}

/* Copies the configuration up to the program config element, with the layout's number. */
static void put_numbered(struct bytes *out, const uint8_t *config, size_t channels_at, size_t end,
                         uint32_t layout)
{
    size_t at = out->len, n = (end + 7) / 8;
    bytes_put(out, config, n);
    if (bytes_error(out) != 0) {
        return;
    }
    for (size_t i = 0; i < 4; i++) {
        size_t bit = channels_at + i;
        out->data[at + bit / 8] |= (uint8_t)((layout >> (3 - i) & 1) << (7 - bit % 8));
    }
    if (end % 8 != 0) {
        out->data[at + n - 1] &= (uint8_t)(0xff00u >> end % 8);
    }
}

int aac_put_config(struct bytes *out, const uint8_t *config, size_t len, struct error *err)
{
    struct bits b = {.data = config, .n_bits = len * 8};
    struct config_head h = read_head(&b);
    struct program p = {0};
    uint32_t layout = 0;
    if (!b.failed && h.channels == 0) {
        if (!read_program(&b, &p)) {
            return error_set(err, WEIR_EVERSION,
                             "The audio's channel layout cannot be read. Set the encoder to stereo "
                             "(ffmpeg: -ac 2).");
        }
        layout = find_layout(p.elements);
    }
    if (layout != 0) {
        put_numbered(out, config, h.channels_at, p.end, layout);
    } else {
        bytes_put(out, config, len); /* codec.h validates it */
    }
    return bytes_error(out) == 0
               ? 0
               : error_set(err, bytes_error(out), "AAC configuration of %zu bytes", len);
}

/* --- Silence --- */

struct writer {
    uint8_t *data;
    size_t pos;
};

static void put_bits(struct writer *w, uint32_t value, unsigned n)
{
    while (n-- > 0) {
        w->data[w->pos / 8] |= (uint8_t)((value >> n & 1) << (7 - w->pos % 8));
        w->pos++;
    }
}

/* individual_channel_stream (table 4.50) without a coded band: one long window, no tools. */
static void put_channel(struct writer *w, bool with_info)
{
    put_bits(w, 0, 8); /* gain */
    if (with_info) {
        put_bits(w, 0, 11);
    }
    put_bits(w, 0, 3); /* pulses, noise shaping, gain control */
}

static size_t put_silence(const char *elements, const uint8_t *tags,
                          uint8_t ret_frame[AAC_SILENCE_MAX])
{
    struct writer w = {.data = ret_frame};
    if (strlen(elements) > SILENT_MAX) {
        return 0;
    }
    memset(ret_frame, 0, AAC_SILENCE_MAX);
    for (size_t i = 0; elements[i] != 0; i++) {
        enum element id = elements[i] == 's' ? SCE : elements[i] == 'c' ? CPE : LFE;
        put_bits(&w, id, 3);
        put_bits(&w, tags[i], 4);
        if (id == CPE) {
            put_bits(&w, 1, 1); /* one window for both */
            put_bits(&w, 0, 11);
            put_bits(&w, 0, 2); /* no mid and side */
            put_channel(&w, false);
        }
        put_channel(&w, id != CPE);
    }
    put_bits(&w, END, 3);
    return (w.pos + 7) / 8;
}

size_t aac_silence(uint32_t channel_config, uint8_t ret_frame[AAC_SILENCE_MAX])
{
    uint8_t tags[SILENT_MAX] = {0};
    if (channel_config == 0 || channel_config >= N_LAYOUTS) {
        return 0;
    }
    const char *elements = layouts[channel_config];
    /* Elements of a kind are numbered. They are adjacent, except for a second single one. */
    for (size_t i = 1; elements[i] != 0; i++) {
        tags[i] = elements[i] == elements[i - 1] ? (uint8_t)(tags[i - 1] + 1) : elements[i] == 's';
    }
    return put_silence(elements, tags, ret_frame);
}

size_t aac_silence_for(const uint8_t *config, size_t len, uint8_t ret_frame[AAC_SILENCE_MAX])
{
    struct bits b = {.data = config, .n_bits = len * 8};
    struct config_head h = read_head(&b);
    struct program p;
    if (b.failed || h.channels != 0) {
        return aac_silence(h.channels, ret_frame);
    }
    return read_program(&b, &p) ? put_silence(p.elements, p.tags, ret_frame) : 0;
}
