#include "media/input/pull/puller.h"

#include <fcntl.h>
#include <libavutil/random_seed.h>
#include <libavutil/time.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "media/input/libraries.h"
#include "media/input/pull/hls.h"
#include "media/input/pull/rtsp.h"
#include "media/input/pull/srt_caller.h"
#include "media/input/srt/demux.h"
#include "media/sandbox.h"

#define READ_BYTES   (512u << 10)
#define REQUESTS_MAX (64u << 10)
#define IDLE_MS      250
/* While nobody watches in instant mode, a camera is read at the same moments as all other inputs.
 * One wake-up, one read and one write then carry several frames. */
#define PATIENT_MS 100
#define EAGER_MS   20          /* HLS otherwise */
#define BUSY_BYTES (96u << 10) /* the socket's buffer may have been full: no rest */

struct puller {
    struct source_address address; /* port 0: not yet known */
    struct pull_output output;
    struct frame_parser parser;
    bool is_patient;
    struct hls *hls;
    char resumed[PULL_TEXT_MAX];
};

struct camera {
    struct puller *puller;
    struct rtsp *rtsp;
    struct bytes requests;
    bool may_rest;
    size_t demuxed; /* bytes of rtsp_mpeg_ts */
    size_t input_len;
    uint8_t input[READ_BYTES + RTSP_MESSAGE_MAX];
};

static int64_t now_ms(void)
{
    return av_gettime_relative() / 1000;
}

static int until_next_ms(int period_ms)
{
    return period_ms - (int)(now_ms() % period_ms);
}

/* --- The node --- */

static void flush(struct pull_output *o)
{
    if (bytes_error(&o->wire) != 0 || !sandbox_move(PROCESS_FD, o->wire.data, o->wire.len, true)) {
        _exit(1);
    }
    bytes_reset(&o->wire);
}

static void take_address(struct source_address *a, const struct input_message *m)
{
    const char *url = m->data;
    const char *user = url + strlen(url) + 1;
    if (source_address_of_url(url, a) != 0 || !str_copy(a->user, sizeof(a->user), user) ||
        !str_copy(a->password, sizeof(a->password), user + strlen(user) + 1)) {
        _exit(1);
    }
    a->latency_ms = m->number;
}

/* Blocks. */
static void read_node(struct puller *p)
{
    static uint8_t input[READ_BYTES];
    struct input_message m;
    ssize_t n = read(PROCESS_FD, input, sizeof(input));
    int rc = n > 0 ? frame_parser_feed(&p->parser, input, (size_t)n) : WEIR_ECLOSED;
    while (rc >= 0 && (rc = input_wire_next(&p->parser, &m)) == 1) {
        unsigned type = m.type;
        if (type == PULL_WIRE_OPEN) {
            take_address(&p->address, &m);
        } else if (type == PULL_WIRE_RESUME) {
            rc = str_copy_n(p->resumed, sizeof(p->resumed), m.data, m.len) ? 0 : WEIR_ETOOBIG;
        } else if (type == INPUT_WIRE_PACE) {
            p->is_patient = m.number != 0;
        } else if (p->hls != NULL) {
            hls_receive(p->hls, &m);
        }
    }
    if (rc < 0) {
        _exit(rc != WEIR_ECLOSED);
    }
}

static void await(struct puller *p, bool for_source, int timeout_ms)
{
    struct pollfd fds[] = {{.fd = PROCESS_FD, .events = POLLIN},
                           {.fd = PROCESS_SOCKET_FD, .events = POLLIN}};
    flush(&p->output);
    if (poll(fds, for_source ? 2 : 1, timeout_ms) > 0 && fds[0].revents != 0) {
        read_node(p);
    }
}

/* --- Sources --- */

/* Writes, waits and reads once. */
static void exchange(struct camera *c)
{
    struct bytes *requests = &c->requests;
    ssize_t sent = requests->len > 0 ? write(PROCESS_SOCKET_FD, requests->data, requests->len) : 0;
    if (sent > 0) {
        bytes_consume(requests, (size_t)sent);
    }
    const int64_t before_ms = now_ms();
    flush(&c->puller->output); /* it blocks while the node slows the source down */
    rtsp_excuse(c->rtsp, now_ms() - before_ms);
    bool rests = c->puller->is_patient && c->may_rest;
    await(c->puller, !rests, rests ? until_next_ms(PATIENT_MS) : IDLE_MS);
    rtsp_tick(c->rtsp, now_ms());
    ssize_t n = read(PROCESS_SOCKET_FD, c->input + c->input_len, sizeof(c->input) - c->input_len);
    c->may_rest = n > 0 && n < BUSY_BYTES;
    if (n > 0) {
        size_t used = rtsp_receive(c->rtsp, c->input, c->input_len + (size_t)n);
        c->input_len = c->input_len + (size_t)n - used;
        memmove(c->input, c->input + used, c->input_len);
    } else if (n == 0 || errno != EAGAIN) {
        rtsp_closed(c->rtsp);
    }
}

static size_t read_mpeg_ts(void *data, uint8_t *buffer, size_t size)
{
    struct camera *c = data;
    struct bytes *received = rtsp_mpeg_ts(c->rtsp);
    while (c->demuxed == received->len) {
        if (c->puller->output.is_over) {
            return 0;
        }
        bytes_reset(received);
        c->demuxed = 0;
        exchange(c);
    }
    size = MIN(size, received->len - c->demuxed);
    memcpy(buffer, received->data + c->demuxed, size);
    c->demuxed += size;
    return size;
}

static void on_demuxed(void *data, enum rtmp_media type, uint32_t ms, const uint8_t *body,
                       size_t len)
{
    const struct camera *c = data;
    const struct tags_stream *stream = &c->puller->output.stream;
    stream->cb(stream->data, type, ms, body, len);
}

static void on_note(void *data, const char *text)
{
    const struct camera *c = data;
    pull_note(&c->puller->output, text);
}

static void run_rtsp(struct puller *p, uint32_t random)
{
    static struct camera c;
    struct error err = {0};
    c.puller = p;
    bytes_init(&c.requests, REQUESTS_MAX);
    c.rtsp = rtsp_new(&p->address, p->resumed, random, &c.requests, &p->output, now_ms());
    if (c.rtsp == NULL) {
        return;
    }
    while (!p->output.is_over && rtsp_mpeg_ts(c.rtsp) == NULL) {
        exchange(&c);
    }
    p->output.has_video = false; /* a description calls all MPEG-TS video */
    if (!p->output.is_over && demux_run(read_mpeg_ts, on_demuxed, on_note, &c, &err) < 0) {
        pull_fail(&p->output, PULL_FORMAT, err.text);
    }
    rtsp_free(c.rtsp);
    bytes_close(&c.requests);
}

static void run_hls(struct puller *p)
{
    p->hls = hls_new(&p->address, &p->output, now_ms());
    for (int64_t due_ms = 0; p->hls != NULL && !p->output.is_over;) {
        int64_t left_ms = due_ms - now_ms();
        if (left_ms > 0) {
            await(p, false, (int)left_ms);
        } else {
            hls_tick(p->hls, now_ms());
            due_ms = now_ms() + until_next_ms(p->is_patient ? PATIENT_MS : EAGER_MS);
        }
    }
}

static int confine(enum source_protocol protocol, unsigned long memory_bytes, struct error *err)
{
    static const int for_srt[] = {SYS_recvmsg,     SYS_sendmsg,    SYS_pselect6,  SYS_getsockname,
                                  SYS_getpeername, SYS_getsockopt, SYS_setsockopt};
    static const int refused[] = {SYS_uname}; /* FFmpeg's RTP asks for the host name */
    const struct sandbox_options options = {
        .keep_fd = protocol == SOURCE_HLS ? PROCESS_FD : PROCESS_SOCKET_FD,
        .memory_bytes = memory_bytes,
        .refused = refused,
        .n_refused = sizeof(refused) / sizeof(refused[0]),
        .allowed = for_srt,
        .n_allowed = protocol == SOURCE_SRT ? sizeof(for_srt) / sizeof(for_srt[0]) : 0};
    (void)signal(SIGPIPE, SIG_IGN);
    (void)mallopt(M_ARENA_MAX, 2); /* each reserves 64 MiB of the address space */
    av_log_set_level(AV_LOG_QUIET);
    if (protocol == SOURCE_RTSP && fcntl(PROCESS_SOCKET_FD, F_SETFL, O_NONBLOCK) != 0) {
        return error_errno(err, "fcntl");
    }
    int rc = input_libraries_load(err);
    return rc < 0 ? rc : sandbox_enter_with(&options, err);
}

int puller_main(unsigned long memory_bytes)
{
    static struct puller p;
    struct error err = {0};
    uint32_t random = av_get_random_seed();
    if (fcntl(PROCESS_FD, F_GETFD) < 0) {
        (void)fprintf(stderr, "weir pull: only a node runs this. See weir channel pull --help.\n");
        return 2;
    }
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* a camera may allow only one connection */
    pull_output_init(&p.output);
    frame_parser_init(&p.parser, INPUT_WIRE_MAX);
    while (p.address.port == 0) {
        read_node(&p);
    }
    if (confine(p.address.protocol, memory_bytes, &err) < 0) {
        pull_fail(&p.output, PULL_INTERNAL, err.text);
    } else if (p.address.protocol == SOURCE_RTSP) {
        run_rtsp(&p, random);
    } else if (p.address.protocol == SOURCE_HLS) {
        run_hls(&p);
    } else {
        srt_caller_run(&p.address, &p.output, flush);
    }
    flush(&p.output);
    _exit(0); /* libsrt's destructors would wait for its threads */
}
