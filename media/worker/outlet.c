#include "media/worker/outlet.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text/strbuf.h"

void outlet_init(struct outlet *o, int fd)
{
    *o = (struct outlet){.fd = fd};
    pthread_mutex_init(&o->lock, NULL);
}

void outlet_close(struct outlet *o)
{
    pthread_mutex_destroy(&o->lock);
}

static int write_all(int fd, const uint8_t *data, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, data, len);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return WEIR_ECLOSED;
        }
        data += n;
        len -= (size_t)n;
    }
    return 0;
}

int outlet_write(struct outlet *o, const uint8_t *frames, size_t len)
{
    pthread_mutex_lock(&o->lock);
    int rc = write_all(o->fd, frames, len);
    pthread_mutex_unlock(&o->lock);
    return rc;
}

int outlet_send(struct outlet *o, struct bytes *frames)
{
    int rc = bytes_error(frames);
    rc = rc != 0 ? rc : outlet_write(o, frames->data, frames->len);
    bytes_close(frames);
    return rc;
}

void outlet_warn(struct outlet *o, enum wire_warning code, const char *fmt, ...)
{
    char text[ERROR_TEXT_MAX];
    struct bytes b;
    va_list args;
    va_start(args, fmt);
    (void)str_vshorten(text, sizeof(text), fmt, args);
    va_end(args);
    bytes_init(&b, WIRE_PAYLOAD_MAX);
    wire_put_warning(&b, code, text);
    (void)outlet_send(o, &b);
}

void outlet_set_caption(struct outlet *o, const char *text)
{
    pthread_mutex_lock(&o->lock);
    (void)snprintf(o->caption, sizeof(o->caption), "%s", text);
    pthread_mutex_unlock(&o->lock);
}

size_t outlet_caption(struct outlet *o, char ret_text[CAPTIONS_TEXT_MAX])
{
    pthread_mutex_lock(&o->lock);
    size_t len = strlen(o->caption);
    memcpy(ret_text, o->caption, len + 1);
    pthread_mutex_unlock(&o->lock);
    return len;
}

int outlet_set_date(struct outlet *o, const struct wire_date *correction)
{
    struct bytes b;
    pthread_mutex_lock(&o->lock);
    dates_add(&o->dates, correction);
    pthread_mutex_unlock(&o->lock);
    bytes_init(&b, WIRE_PAYLOAD_MAX);
    wire_put_date(&b, correction);
    return outlet_send(o, &b);
}

int64_t outlet_epoch_ms(struct outlet *o, int64_t ticks)
{
    pthread_mutex_lock(&o->lock);
    int64_t epoch_ms = dates_epoch_ms(&o->dates, ticks);
    pthread_mutex_unlock(&o->lock);
    return epoch_ms;
}
