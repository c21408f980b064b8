/* The calendar, and the stored values of statistics. */
#include <time.h>

#include "views/statistics/priv.h"

#define VERSION_PLAIN    1
#define VERSION_PLAYBACK 2
#define VALUE_MAX        512
#define LAST_MS          253402300799999 /* of the year 9999 */

uint32_t statistics_month_of(int64_t ms)
{
    struct tm tm = {0};
    ms = ms < 0 ? 0 : ms;
    const time_t seconds = (time_t)((ms > LAST_MS ? LAST_MS : ms) / 1000);
    (void)gmtime_r(&seconds, &tm);
    return (uint32_t)((tm.tm_year + 1900) * 12 + tm.tm_mon);
}

int64_t statistics_month_start_ms(uint32_t month)
{
    struct tm tm = {.tm_year = (int)(month / 12) - 1900, .tm_mon = (int)(month % 12), .tm_mday = 1};
    return (int64_t)timegm(&tm) * 1000;
}

void statistics_sums_add(struct statistics_sums *sums, int64_t from_ms, int64_t until_ms,
                         uint32_t viewers)
{
    if (until_ms <= from_ms) {
        return;
    }
    const uint64_t ms = (uint64_t)until_ms - (uint64_t)from_ms;
    sums->live_ms += ms;
    sums->watch_ms += ms * viewers;
    sums->peak_viewers = viewers > sums->peak_viewers ? viewers : sums->peak_viewers;
}

int64_t statistics_active_ms(const struct lifecycle_channel *c)
{
    int64_t ms = c->session_ms;
    for (unsigned i = 0; i < c->n_renditions; i++) {
        const struct lifecycle_segment *s = lifecycle_newest(c->renditions[i]);
        if (s != NULL && s->append_ms > ms) {
            ms = s->append_ms;
        }
    }
    return ms;
}

static uint8_t version_of(const struct statistics_sums *sums)
{
    const struct statistics_playback *p = &sums->playback;
    return p->viewing_ms > 0 || statistics_playback_starts(p) > 0 ? VERSION_PLAYBACK
                                                                  : VERSION_PLAIN;
}

static void put_playback(struct bytes *b, const struct statistics_playback *p)
{
    bytes_put_be64(b, p->viewing_ms);
    bytes_put_be64(b, p->stalled_ms);
    for (unsigned i = 0; i < STATISTICS_START_CLASSES; i++) {
        bytes_put_be64(b, p->starts[i]);
    }
    bytes_put_u8(b, (uint8_t)p->n_qualities);
    for (unsigned i = 0; i < p->n_qualities; i++) {
        bytes_put_be32(b, p->quality_lines[i]);
        bytes_put_be64(b, p->quality_ms[i]);
    }
}

static void take_playback(struct cursor *c, struct statistics_playback *p)
{
    p->viewing_ms = cursor_be64(c);
    p->stalled_ms = cursor_be64(c);
    for (unsigned i = 0; i < STATISTICS_START_CLASSES; i++) {
        p->starts[i] = cursor_be64(c);
    }
    for (unsigned n = cursor_u8(c); n > 0; n--) {
        const uint32_t lines = cursor_be32(c);
        statistics_playback_add_quality(p, lines, cursor_be64(c));
    }
}

static void put_sums(struct bytes *b, const struct statistics_sums *sums)
{
    bytes_put_be64(b, sums->live_ms);
    bytes_put_be64(b, sums->watch_ms);
    bytes_put_be32(b, sums->peak_viewers);
    if (version_of(sums) == VERSION_PLAYBACK) {
        put_playback(b, &sums->playback);
    }
}

/* They end a value. WEIR_ECORRUPT. */
static int take_sums(struct cursor *c, uint8_t version, struct statistics_sums *ret)
{
    ret->live_ms = cursor_be64(c);
    ret->watch_ms = cursor_be64(c);
    ret->peak_viewers = cursor_be32(c);
    ret->playback = (struct statistics_playback){0};
    if (version == VERSION_PLAYBACK) {
        take_playback(c, &ret->playback);
    }
    return cursor_ok(c) && version == version_of(ret) ? 0 : WEIR_ECORRUPT;
}

/* --- Broadcasts --- */

int statistics_broadcast_decode(int64_t start_offset, const uint8_t *value, size_t len,
                                struct statistics_broadcast *ret)
{
    struct cursor c;
    cursor_init(&c, value, len);
    const uint8_t version = cursor_u8(&c);
    ret->start_offset = start_offset;
    ret->id = cursor_be64(&c);
    ret->started_ms = (int64_t)cursor_be64(&c);
    ret->ended_ms = (int64_t)cursor_be64(&c);
    ret->counted_ms = (int64_t)cursor_be64(&c);
    ret->viewers = cursor_be32(&c);
    ret->views = cursor_be64(&c);
    return take_sums(&c, version, &ret->sums);
}

int statistics_broadcast_get(struct fold_txn *txn, const char *channel, int64_t start_offset,
                             struct statistics_broadcast *ret)
{
    struct cursor value;
    int rc = view_read(txn, KEY(statistics_by_broadcast, channel, start_offset), &value);
    return rc == 0 ? statistics_broadcast_decode(start_offset, value.data, value.len, ret) : rc;
}

int statistics_broadcast_put(struct fold_txn *txn, const char *channel,
                             const struct statistics_broadcast *s)
{
    struct bytes b;
    bytes_init(&b, VALUE_MAX);
    bytes_put_u8(&b, version_of(&s->sums));
    bytes_put_be64(&b, s->id);
    bytes_put_be64(&b, (uint64_t)s->started_ms);
    bytes_put_be64(&b, (uint64_t)s->ended_ms);
    bytes_put_be64(&b, (uint64_t)s->counted_ms);
    bytes_put_be32(&b, s->viewers);
    bytes_put_be64(&b, s->views);
    put_sums(&b, &s->sums);
    return view_put_bytes(txn, KEY(statistics_by_broadcast, channel, s->start_offset), &b);
}

/* --- Months --- */

int statistics_month_get(struct fold_txn *txn, const char *channel, uint32_t month,
                         struct statistics_month *ret)
{
    struct cursor c;
    *ret = (struct statistics_month){0};
    int rc = view_read(txn, KEY(statistics_by_month, channel, month), &c);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    const uint8_t version = cursor_u8(&c);
    ret->broadcasts = cursor_be32(&c);
    return take_sums(&c, version, &ret->sums);
}

int statistics_month_add(struct fold_txn *txn, const char *channel, uint32_t month,
                         const struct statistics_month *more)
{
    struct statistics_month m;
    struct bytes b;
    int rc = statistics_month_get(txn, channel, month, &m);
    if (rc != 0) {
        return rc;
    }
    m.sums.live_ms += more->sums.live_ms;
    m.sums.watch_ms += more->sums.watch_ms;
    statistics_playback_add(&m.sums.playback, &more->sums.playback);
    if (more->sums.peak_viewers > m.sums.peak_viewers) {
        m.sums.peak_viewers = more->sums.peak_viewers;
    }
    bytes_init(&b, VALUE_MAX);
    bytes_put_u8(&b, version_of(&m.sums));
    bytes_put_be32(&b, m.broadcasts + more->broadcasts);
    put_sums(&b, &m.sums);
    return view_put_bytes(txn, KEY(statistics_by_month, channel, month), &b);
}
