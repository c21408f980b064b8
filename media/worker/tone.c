/* The colour is converted once for each block of 2x2 pixels. Its pixels then differ from it as much
 * as they would in a grey picture. That takes a quarter of the time. Constants: ITU-R BT.2100,
 * BT.2087, BT.2408 and BT.709. */
#include "media/worker/tone.h"

#include <math.h>
#include <pthread.h>

#define STEPS       1024 /* of a signal: 10 bits */
#define LIGHT_STEPS 4096
#define WHITE_NITS  203.0
#define KNEE        0.1f /* light below it is unchanged; 1 is diffuse white */
#define GAMMA       2.2

struct curve {
    float peak;         /* the light that becomes white */
    float light[STEPS]; /* by signal, in full range */
    float grey[STEPS];  /* SDR luma by HDR luma, both in limited range */
};

/* Constant after make_tables. */
static struct curve pq, hlg;
static float signal_of[LIGHT_STEPS];
static pthread_once_t tables_once = PTHREAD_ONCE_INIT;

static double pq_nits(double signal)
{
    double p = pow(signal, 1 / 78.84375);
    return 10000 * pow(fmax(p - 0.8359375, 0) / (18.8515625 - 18.6875 * p), 1 / 0.1593017578125);
}

/* On a display of 1000 nits. */
static double hlg_nits(double signal)
{
    double scene = signal * signal / 3;
    if (signal > 0.5) {
        scene = (exp((signal - 0.55991073) / 0.17883277) + 0.28466892) / 12;
    }
    return 1000 * pow(scene, 1.2);
}

/* The index of a value from 0 to 1. */
static int step_of(float value, int steps)
{
    int step = (int)(value * (float)(steps - 1) + 0.5f);
    if (step < 0) {
        return 0;
    }
    return step < steps ? step : steps - 1;
}

/* The factor that brings this light to 1 or below. Above the knee it is Reinhard's curve, extended
 * to reach 1 at the peak. */
static float gain_for(const struct curve *c, float light)
{
    if (light <= KNEE) {
        return 1;
    }
    if (light >= c->peak) {
        return 1 / light;
    }
    const float above = light - KNEE, range = c->peak - KNEE;
    const float lift = 1 + (above * (1 - KNEE) / (range * range));
    return (KNEE + ((1 - KNEE) * above * lift / (above + 1 - KNEE))) / light;
}

static void make_curve(struct curve *c, double (*nits)(double signal))
{
    c->peak = (float)(nits(1) / WHITE_NITS);
    for (int i = 0; i < STEPS; i++) {
        c->light[i] = (float)(nits((double)i / (STEPS - 1)) / WHITE_NITS);
    }
    for (int i = 0; i < STEPS; i++) {
        float light = c->light[step_of((float)(i - 64) / 876, STEPS)];
        c->grey[i] = 16 + 219 * signal_of[step_of(light * gain_for(c, light), LIGHT_STEPS)];
    }
}

static void make_tables(void)
{
    for (int i = 0; i < LIGHT_STEPS; i++) {
        signal_of[i] = (float)pow((double)i / (LIGHT_STEPS - 1), 1 / GAMMA);
    }
    make_curve(&pq, pq_nits);
    make_curve(&hlg, hlg_nits);
}

struct colour {
    float y, u, v;
};

static float larger(float a, float b)
{
    return a > b ? a : b;
}

static struct colour map_colour(const struct curve *c, int luma, int cb, int cr)
{
    float y = (float)(luma - 64) * (1.0f / 876);
    float u = (float)(cb - 512) * (1.0f / 896), v = (float)(cr - 512) * (1.0f / 896);
    float wide_r = c->light[step_of(y + 1.4746f * v, STEPS)];
    float wide_g = c->light[step_of(y - 0.16455f * u - 0.57135f * v, STEPS)];
    float wide_b = c->light[step_of(y + 1.8814f * u, STEPS)];

    float r = 1.6605f * wide_r - 0.5876f * wide_g - 0.0728f * wide_b;
    float g = -0.1246f * wide_r + 1.1329f * wide_g - 0.0083f * wide_b;
    float b = -0.0182f * wide_r - 0.1006f * wide_g + 1.1187f * wide_b;
    float gain = gain_for(c, larger(r, larger(g, b)));
    r = signal_of[step_of(r * gain, LIGHT_STEPS)];
    g = signal_of[step_of(g * gain, LIGHT_STEPS)];
    b = signal_of[step_of(b * gain, LIGHT_STEPS)];

    y = 0.2126f * r + 0.7152f * g + 0.0722f * b;
    return (struct colour){16 + 219 * y, 128 + 224 / 1.8556f * (b - y),
                           128 + 224 / 1.5748f * (r - y)};
}

static uint8_t to_byte(float value)
{
    return (uint8_t)step_of(value * (1.0f / 255), 256);
}

static uint8_t *row_of(const AVFrame *f, int plane, int row)
{
    return f->data[plane] + (ptrdiff_t)row * f->linesize[plane];
}

static const uint16_t *deep_row_of(const AVFrame *f, int plane, int row)
{
    return (const uint16_t *)(const void *)row_of(f, plane, row);
}

/* One row of blocks. */
static void map_row(const struct curve *c, const AVFrame *from, AVFrame *to, int row)
{
    const uint16_t *in[2] = {deep_row_of(from, 0, 2 * row), deep_row_of(from, 0, 2 * row + 1)};
    const uint16_t *cb = deep_row_of(from, 1, row), *cr = deep_row_of(from, 2, row);
    uint8_t *out[2] = {row_of(to, 0, 2 * row), row_of(to, 0, 2 * row + 1)};
    size_t stride = to->format == AV_PIX_FMT_NV12 ? 2 : 1;
    uint8_t *u = row_of(to, 1, row), *v = stride == 2 ? u + 1 : row_of(to, 2, row);
    for (size_t x = 0; x < (size_t)to->width / 2; x++) {
        int luma[4], sum = 0;
        for (size_t i = 0; i < 4; i++) {
            luma[i] = in[i / 2][2 * x + i % 2] % STEPS;
            sum += luma[i];
        }
        struct colour block = map_colour(c, sum / 4, cb[x], cr[x]);
        for (size_t i = 0; i < 4; i++) {
            out[i / 2][2 * x + i % 2] = to_byte(block.y + c->grey[luma[i]] - c->grey[sum / 4]);
        }
        u[x * stride] = to_byte(block.u);
        v[x * stride] = to_byte(block.v);
    }
}

bool tone_is_hdr(const AVFrame *picture)
{
    return picture->color_trc == AVCOL_TRC_SMPTE2084 ||
           picture->color_trc == AVCOL_TRC_ARIB_STD_B67;
}

void tone_map(const AVFrame *from, enum AVColorTransferCharacteristic transfer, AVFrame *to)
{
    (void)pthread_once(&tables_once, make_tables);
    for (int row = 0; row < to->height / 2; row++) {
        map_row(transfer == AVCOL_TRC_SMPTE2084 ? &pq : &hlg, from, to, row);
    }
}
