/* The number of viewers over the time of a broadcast. */
#include "views/lifecycle/priv.h"

void lifecycle_viewers_init(struct lifecycle_viewers *v)
{
    *v = (struct lifecycle_viewers){.step_ms = LIFECYCLE_STEP_MS};
}

static void halve(struct lifecycle_viewers *v)
{
    for (uint32_t i = 0; i < v->n; i++) {
        uint32_t figure = v->figures[i];
        v->figures[i / 2] = i % 2 == 1 && v->figures[i / 2] > figure ? v->figures[i / 2] : figure;
    }
    v->n = (v->n + 1) / 2;
    v->step_ms *= 2;
}

void lifecycle_viewers_extend(struct lifecycle_viewers *v, int64_t at_ms)
{
    at_ms = at_ms > 0 ? at_ms : 0; /* append times may step back */
    while (at_ms / v->step_ms >= LIFECYCLE_FIGURES_MAX && v->step_ms <= UINT32_MAX / 2) {
        halve(v);
    }
    while (v->n < LIFECYCLE_FIGURES_MAX && v->n <= at_ms / v->step_ms) {
        v->figures[v->n++] = v->now;
    }
}

void lifecycle_viewers_add(struct lifecycle_viewers *v, int64_t at_ms, uint32_t now)
{
    lifecycle_viewers_extend(v, at_ms);
    v->now = now;
    uint32_t *newest = &v->figures[v->n - 1];
    *newest = now > *newest ? now : *newest;
}

void lifecycle_viewers_put(struct bytes *b, const struct lifecycle_viewers *v)
{
    bytes_put_be32(b, v->step_ms);
    bytes_put_be32(b, v->now);
    bytes_put_be32(b, v->n);
    for (uint32_t i = 0; i < v->n; i++) {
        bytes_put_varint(b, v->figures[i]);
    }
}

void lifecycle_viewers_take(struct cursor *c, struct lifecycle_viewers *ret)
{
    lifecycle_viewers_init(ret);
    uint32_t step_ms = cursor_be32(c), now = cursor_be32(c), n = cursor_be32(c);
    if (!cursor_ok(c) || step_ms < LIFECYCLE_STEP_MS || n > LIFECYCLE_FIGURES_MAX) {
        (void)cursor_take(c, SIZE_MAX);
        return;
    }
    ret->step_ms = step_ms;
    ret->now = now;
    for (uint32_t i = 0; i < n && cursor_ok(c); i++) {
        ret->figures[ret->n++] = (uint32_t)cursor_varint(c);
    }
}
