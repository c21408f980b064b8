#include "media/input/pull/srt_caller.h"

#include <string.h>
#include <sys/param.h>

#include "base/process.h"
#include "media/input/libraries.h"
#include "media/input/srt/demux.h"

#define PACKET_MAX 1500

struct caller {
    SRTSOCKET socket;
    struct pull_output *output;
    void (*flush)(struct pull_output *output);
    char packet[PACKET_MAX];
    struct cursor unread;
    int error; /* of libsrt, at the end */
};

static size_t on_read(void *data, uint8_t *buffer, size_t size)
{
    struct caller *c = data;
    if (cursor_left(&c->unread) == 0) {
        c->flush(c->output);
        int n = loaded.srt_recvmsg(c->socket, c->packet, sizeof(c->packet));
        if (n <= 0) {
            c->error = loaded.srt_getlasterror(NULL);
            return 0;
        }
        cursor_init(&c->unread, c->packet, (size_t)n);
    }
    size = MIN(size, cursor_left(&c->unread));
    memcpy(buffer, cursor_take(&c->unread, size), size);
    return size;
}

static void on_tag(void *data, enum rtmp_media type, uint32_t ms, const uint8_t *body, size_t len)
{
    const struct caller *c = data;
    c->output->stream.cb(c->output, type, ms, body, len);
}

static void on_note(void *data, const char *text)
{
    const struct caller *c = data;
    pull_note(c->output, text);
}

static bool set_number(SRTSOCKET s, SRT_SOCKOPT option, int value)
{
    return loaded.srt_setsockflag(s, option, &value, sizeof(value)) == 0;
}

static bool set_text(SRTSOCKET s, SRT_SOCKOPT option, const char *text)
{
    return text[0] == '\0' || loaded.srt_setsockflag(s, option, text, (int)strlen(text)) == 0;
}

static void report_rejection(struct pull_output *output, int reason)
{
    if (reason == SRT_REJ_BADSECRET || reason == SRT_REJ_UNSECURE) {
        pull_fail(output, PULL_LOGIN, "Both sides need the same passphrase, or none.");
    } else if (reason == SRT_REJ_TIMEOUT || reason == SRT_REJ_UNKNOWN) {
        pull_fail(output, PULL_UNREACHABLE, "");
    } else if (reason >= SRT_REJC_PREDEFINED + 400 && reason < SRT_REJC_PREDEFINED + 600) {
        pull_fail_status(output, (unsigned)(reason - SRT_REJC_PREDEFINED));
    } else {
        pull_fail(output, PULL_REFUSED, "Check the streamid and the passphrase.");
    }
}

void srt_caller_run(const struct source_address *address, struct pull_output *output,
                    void (*flush)(struct pull_output *output))
{
    struct sockaddr_storage peer;
    socklen_t peer_len = sizeof(peer);
    struct error err = {0};
    loaded.srt_setloglevel(0); /* its lines contain stream ids */
    SRTSOCKET s = loaded.srt_startup() >= 0 ? loaded.srt_create_socket() : SRT_INVALID_SOCK;
    struct caller c = {.socket = s, .output = output, .flush = flush};
    if (getpeername(PROCESS_SOCKET_FD, (struct sockaddr *)&peer, &peer_len) != 0 ||
        !set_number(s, SRTO_RCVLATENCY, (int)address->latency_ms) ||
        !set_number(s, SRTO_RCVTIMEO, PULL_SILENT_MS) ||
        !set_text(s, SRTO_STREAMID, address->stream_id) ||
        !set_text(s, SRTO_PASSPHRASE, address->password) ||
        loaded.srt_bind_acquire(s, PROCESS_SOCKET_FD) != 0) {
        pull_fail(output, PULL_INTERNAL, loaded.srt_getlasterror_str());
    } else if (loaded.srt_connect(s, (struct sockaddr *)&peer, (int)peer_len) == SRT_ERROR) {
        report_rejection(output, loaded.srt_getrejectreason(s));
    } else if (demux_run(on_read, on_tag, on_note, &c, &err) < 0) {
        pull_fail(output, PULL_FORMAT, err.text);
    } else {
        bool is_silent = c.error == SRT_ETIMEOUT || c.error == SRT_EASYNCRCV;
        pull_fail(output, is_silent ? PULL_SILENT : PULL_CLOSED, "");
    }
}
