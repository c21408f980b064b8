/* What the parts of the checker `lifecycle` share: names, and the reports of parts and hashes. */
#include <sys/param.h>

#include "jepsen/check/lifecycle_priv.h"

int64_t lifecycle_name(const struct edn *e, int64_t h)
{
    uint64_t x = (uint64_t)h ^ 0xcbf29ce484222325u;
    for (size_t i = 0; e != NULL && i < e->len; i++) {
        x = (x ^ (uint8_t)e->text[i]) * 0x100000001b3u;
    }
    return (int64_t)(x >> 1);
}

int64_t lifecycle_field(const struct op *op, const char *name)
{
    return edn_int(edn_get(op->value, name), -1);
}

int64_t lifecycle_stream(const struct op *op)
{
    int64_t h = lifecycle_name(edn_get(op->value, "rendition"), lifecycle_field(op, "channel"));
    return lifecycle_name(edn_get(op->value, "broadcast"), h);
}

/* --- Reports of parts --- */

void lifecycle_content(struct lifecycle *l, const struct op *op, int64_t number,
                       const struct edn *crc, const struct edn *size)
{
    int64_t stream = lifecycle_stream(op);
    int64_t *top = table_put(&l->top, stream, 0, number);
    *top = number > *top ? number : *top;
    int64_t *seen_ns = table_put(&l->seen, stream, MSN_OF(number), op->time_ns);
    *seen_ns = MIN(*seen_ns, op->time_ns);
    int64_t *reached = table_put(&l->reached, stream, MSN_OF(number), 0);
    *reached = MAX(*reached, PART_OF(number));
    if (!edn_is_int(crc)) {
        return;
    }
    (void)table_put(&l->size, stream, number, edn_int(size, 0));
    int64_t *known = table_put(&l->crc, stream, number, crc->i);
    if (*known != crc->i) {
        report_anomaly(l->r, "inconsistent-part",
                       "{:channel %lld :msn %lld :part %lld :crcs [%lld %lld] :index %lld}",
                       (long long)lifecycle_field(op, "channel"), MSN_OF(number), PART_OF(number),
                       (long long)*known, (long long)crc->i, (long long)op->index);
    }
}

void lifecycle_session(struct lifecycle *l, const struct op *op, const struct edn *session,
                       int64_t *last)
{
    if (!edn_is_int(session) || session->i == *last) {
        return;
    }
    int64_t *been = table_put(&l->sessions, op->index, session->i, 0);
    if (*been != 0) {
        report_anomaly(l->r, "old-epoch", "{:channel %lld :sessions [%lld %lld] :index %lld}",
                       (long long)lifecycle_field(op, "channel"), (long long)*last,
                       (long long)session->i, (long long)op->index);
    }
    *been = 1;
    *last = session->i;
}

void lifecycle_hash(struct lifecycle *l, const struct op *op, int64_t where, int64_t offset,
                    const struct edn *hash, const char *anomaly)
{
    if (hash == NULL || offset < 0) {
        return;
    }
    int64_t now = hash->type == EDN_INT ? hash->i : lifecycle_name(hash, 0);
    int64_t *known = table_put(&l->hash, where, offset, now);
    if (*known != now) {
        report_anomaly(l->r, anomaly, "{:offset %lld :index %lld}", (long long)offset,
                       (long long)op->index);
    }
}
