#include "clients/cli/terminal/filter.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/text/utf8.h"
#include "clients/cli/terminal/secrets.h"

#define WRITE_MAX ((size_t)1 << 30)

struct filter {
    int fd;
    bool is_terminal;
    bool passes_data;
    struct bytes in; /* between two writes: the start of a character */
    struct bytes out;
};

static struct filter output = {.fd = STDOUT_FILENO};
static struct filter errors = {.fd = STDERR_FILENO};

static bool write_all(int fd, const void *data, size_t len)
{
    for (size_t at = 0; at < len;) {
        ssize_t n = write(fd, (const char *)data + at, len - at);
        if (n < 0 && errno != EINTR) {
            return false;
        }
        at += n > 0 ? (size_t)n : 0;
    }
    return true;
}

static void put_escaped(struct bytes *out, const char *text, size_t len)
{
    size_t copied = 0;
    for (size_t at = 0; at < len;) {
        if ((text[at] >= ' ' && text[at] <= '~') || text[at] == '\n' || text[at] == '\t') {
            at++;
            continue;
        }
        size_t n = utf8_length(text + at, len - at);
        if (n > 0 && !utf8_is_control(utf8_code_point(text + at, n))) {
            at += n;
            continue;
        }
        bytes_put(out, text + copied, at - copied);
        if (n > 0) {
            bytes_printf(out, "\\u%04x", utf8_code_point(text + at, n));
        } else {
            bytes_put_u8(out, '?');
        }
        at += n > 0 ? n : 1;
        copied = at;
    }
    bytes_put(out, text + copied, len - copied);
}

/* 0: it has failed, and errno says why. */
static ssize_t on_write(void *data, const char *given, size_t size)
{
    struct filter *f = data;
    if (f->passes_data || size == 0) {
        return write_all(f->fd, given, size) ? (ssize_t)size : 0;
    }
    bytes_put(&f->in, given, size);
    if (bytes_error(&f->in) != 0) {
        bytes_reset(&f->in);
        errno = ENOMEM;
        return 0;
    }
    char *text = (char *)f->in.data;
    size_t len = utf8_whole(text, f->in.len);
    bytes_reset(&f->out);
    put_escaped(&f->out, text, f == &errors ? terminal_secrets_hide(text, len) : len);
    bytes_consume(&f->in, len);
    if (bytes_error(&f->out) != 0) {
        errno = ENOMEM;
        return 0;
    }
    return write_all(f->fd, f->out.data, f->out.len) ? (ssize_t)size : 0;
}

static void install(struct filter *f, int buffering, FILE **stream)
{
    FILE *filtered = fopencookie(f, "w", (cookie_io_functions_t){.write = on_write});
    if (filtered == NULL) {
        return;
    }
    bytes_init(&f->in, WRITE_MAX);
    bytes_init(&f->out, WRITE_MAX);
    /* The message "out of memory" must need none. */
    bytes_expect(&f->in, BUFSIZ);
    bytes_expect(&f->out, BUFSIZ);
    (void)setvbuf(filtered, NULL, buffering, 0);
    *stream = filtered;
}

void terminal_filter_install(void)
{
    output.is_terminal = isatty(STDOUT_FILENO);
    install(&output, output.is_terminal ? _IOLBF : _IOFBF, &stdout);
    install(&errors, _IOLBF, &stderr); /* a secret must not be split between two writes */
}

void terminal_filter_pass_data(void)
{
    output.passes_data = !output.is_terminal;
}
