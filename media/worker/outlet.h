/* The worker's socket, which all its threads write whole frames to. */
#ifndef MEDIA_WORKER_OUTLET_H
#define MEDIA_WORKER_OUTLET_H

#include <pthread.h>

#include "media/intake/dates.h"
#include "media/worker/captions.h"
#include "media/worker_wire.h"

struct outlet {
    int fd;
    struct wire_start start; /* constant once there are threads */
    struct pool_view pool;   /* the same; media/pool/loan.h says how long a picture stays */
    /* The session joins the previous one (join.h). It is set before the source's first part. */
    bool joins;
    pthread_mutex_t lock;
    char caption[CAPTIONS_TEXT_MAX];
    struct dates dates;
};

void outlet_init(struct outlet *o, int fd);
void outlet_close(struct outlet *o);
/* Blocks. WEIR_ECLOSED. */
int outlet_write(struct outlet *o, const uint8_t *frames, size_t len);
/* The same, or the error of `frames`. Releases their memory. */
int outlet_send(struct outlet *o, struct bytes *frames);
void outlet_warn(struct outlet *o, enum wire_warning code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* The caption that chunks carry. */
void outlet_set_caption(struct outlet *o, const char *text);
size_t outlet_caption(struct outlet *o, char ret_text[CAPTIONS_TEXT_MAX]);
/* The epoch that chunks carry. A correction is also sent, for the parts. */
int outlet_set_date(struct outlet *o, const struct wire_date *correction);
int64_t outlet_epoch_ms(struct outlet *o, int64_t ticks);

#endif
