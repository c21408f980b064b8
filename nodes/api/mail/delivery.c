#include "nodes/api/mail/delivery.h"

static enum delivery of_mail(const struct transfer *t)
{
    if (t->error == 0) {
        return DELIVERY_SENT;
    }
    return t->message_refused && t->status >= 500 ? DELIVERY_REFUSED : DELIVERY_LATER;
}

/* Push services answer with 201, others with any 2xx. */
static enum delivery of_push(const struct transfer *t)
{
    if (t->error == WEIR_EAUTH || t->error == WEIR_EINVAL) {
        return DELIVERY_REFUSED;
    }
    if (t->status == 404 || t->status == 410) {
        return DELIVERY_GONE;
    }
    if (t->status / 100 == 2) {
        return DELIVERY_SENT;
    }
    return t->status == 0 || t->status == 429 || t->status >= 500 ? DELIVERY_LATER
                                                                  : DELIVERY_REFUSED;
}

enum delivery delivery_of(const struct transfer *t)
{
    return t->recipients != NULL ? of_mail(t) : of_push(t);
}
