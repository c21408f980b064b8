/* Synthetic audio for the tests of the splitter. */
#ifndef TESTS_SPEECH_SOUNDS_H
#define TESTS_SPEECH_SOUNDS_H

#include <stddef.h>
#include <stdint.h>

struct stretch {
    int64_t from_ms, to_ms;
};

/* Amplitudes are shares of full scale. */
struct signal {
    double voice;              /* four syllables a second, with a short dip after each one */
    struct stretch spoken[8];  /* unused ones are zero */
    double hum, noise, clicks; /* a buzz of 50 Hz; white noise; one click a second */
    int64_t hum_from_ms;
    const struct signal *other; /* a second voice; may be NULL */
};

/* The same arguments give the same sample. */
double signal_sample(const struct signal *s, int64_t number, int rate);

#endif
