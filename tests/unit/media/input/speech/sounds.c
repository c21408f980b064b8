#include "sounds.h"

#include <math.h>

#define SYLLABLE_MS 250
#define DIP_MS      40

static double tone(double hz, double seconds)
{
    return sin(2 * M_PI * hz * seconds);
}

static double voice_at(const struct signal *s, int64_t ms, double seconds)
{
    for (size_t i = 0; s->spoken[i].to_ms != 0; i++) {
        if (ms >= s->spoken[i].from_ms && ms < s->spoken[i].to_ms) {
            const double gain =
                (ms - s->spoken[i].from_ms) % SYLLABLE_MS < SYLLABLE_MS - DIP_MS ? 1 : 0.05;
            return s->voice * gain * (tone(450, seconds) + tone(1200, seconds)) / 2;
        }
    }
    return 0;
}

static double noise_at(int64_t number)
{
    uint64_t x = (uint64_t)number * 0x9e3779b97f4a7c15U;
    x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9U;
    x = (x ^ (x >> 27)) * 0x94d049bb133111ebU;
    return ((double)(x >> 48) / 32768) - 1;
}

double signal_sample(const struct signal *s, int64_t number, int rate)
{
    const int64_t ms = number * 1000 / rate;
    const double seconds = (double)number / rate;
    double value = voice_at(s, ms, seconds) + (s->noise * noise_at(number));
    if (s->other != NULL) {
        value += voice_at(s->other, ms, seconds);
    }
    if (s->hum > 0 && ms >= s->hum_from_ms) {
        value += s->hum * (tone(50, seconds) + (tone(150, seconds) / 3) + (tone(250, seconds) / 9));
    }
    return ms % 1000 == 500 ? value + (s->clicks * tone(2000, seconds)) : value;
}
