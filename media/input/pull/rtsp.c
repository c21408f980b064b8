#include "media/input/pull/rtsp.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/url.h"
#include "media/input/pull/rtsp_login.h"
#include "media/input/pull/rtsp_tracks.h"
#include "media/input/pull/text.h"

#define HEAD_MAX     (16u << 10)
#define BODY_MAX     (64u << 10)
#define TIMEOUT_S    60 /* of a session, unless the camera names less */
#define LOGINS_MAX   2  /* for one request: a nonce may have expired */
#define NO_CHANNEL   256
#define NO_TRANSPORT 461
#define NOT_RTSP     "It does not answer in RTSP. Check the port, and rtsp:// or rtsps://."

enum step { STEP_OPTIONS, STEP_DESCRIBE, STEP_SETUP, STEP_PLAY, STEP_PLAYING };

struct rtsp {
    const struct source_address *address;
    struct bytes *requests;
    struct pull_output *output;
    enum step step;
    enum rtsp_kind kind; /* of STEP_SETUP */
    uint32_t random, sequence, timeout_s;
    unsigned logins;
    bool has_get_parameter;
    int64_t now_ms, progress_ms, requested_ms;
    struct rtsp_login login;
    char base[SOURCE_URL_MAX], session[256];
    struct rtsp_description description;
    unsigned channels[RTSP_KINDS]; /* of RTP; RTCP has the next one */
    struct rtsp_tracks *tracks;
    char head[HEAD_MAX + 1], body[BODY_MAX + 1];
};

/* Its texts are "" when absent. */
struct message {
    unsigned status; /* 0: a request of the camera */
    const char *length, *sequence, *session, *transport, *base, *location, *methods;
    struct rtsp_login login;
    bool has_challenge;
};

/* --- Requests --- */

/* Cameras expect a relative control behind the whole base, also behind its query. */
static void put_url(const struct rtsp *r, const char *control, struct strbuf *url)
{
    if (url_after_scheme(control) != NULL) {
        strbuf_put(url, control);
        return;
    }
    strbuf_put(url, r->base);
    if (control[0] != '\0' && strcmp(control, "*") != 0) {
        bool is_joined = r->base[strlen(r->base) - 1] == '/' || control[0] == '?';
        strbuf_printf(url, "%s%s", is_joined ? "" : "/", control + (control[0] == '/'));
    }
}

static void request(struct rtsp *r)
{
    static const char *const methods[] = {"OPTIONS", "DESCRIBE", "SETUP", "PLAY", "OPTIONS"};
    const char *method =
        r->step == STEP_PLAYING && r->has_get_parameter ? "GET_PARAMETER" : methods[r->step];
    const struct rtsp_description *d = &r->description;
    struct bytes *out = r->requests;
    char text[2 * SOURCE_URL_MAX];
    char nonce[9];
    struct strbuf url = strbuf_over(text, sizeof(text));
    put_url(r, r->step == STEP_SETUP ? d->formats[r->kind].control : d->control, &url);
    (void)snprintf(nonce, sizeof(nonce), "%08x", r->random);
    bytes_printf(out, "%s %s RTSP/1.0\r\nCSeq: %u\r\nUser-Agent: Weir\r\n", method, text,
                 ++r->sequence);
    rtsp_login_put(&r->login, r->address, method, text, nonce, out);
    if (r->session[0] != '\0') {
        bytes_printf(out, "Session: %s\r\n", r->session);
    }
    if (r->step == STEP_DESCRIBE) {
        bytes_printf(out, "Accept: application/sdp\r\n");
    } else if (r->step == STEP_SETUP) {
        bytes_printf(out, "Transport: RTP/AVP/TCP;unicast;interleaved=%u-%u\r\n", 2 * r->kind,
                     2 * r->kind + 1);
    } else if (r->step == STEP_PLAY) {
        bytes_printf(out, "Range: npt=0.000-\r\n");
    }
    bytes_printf(out, "\r\n");
    r->requested_ms = r->now_ms;
}

static void enter(struct rtsp *r, enum step step)
{
    r->step = step;
    r->progress_ms = r->now_ms;
    if (step != STEP_PLAYING) {
        request(r);
    }
}

static void set_up_from(struct rtsp *r, enum rtsp_kind kind)
{
    while (kind < RTSP_KINDS && r->description.formats[kind].codec == RTSP_NO_CODEC) {
        kind++;
    }
    r->kind = kind;
    enter(r, kind < RTSP_KINDS ? STEP_SETUP : STEP_PLAY);
}

/* Some cameras count only requests as signs of life, and others only receiver reports. */
static void keep_alive(struct rtsp *r)
{
    r->logins = 0;
    request(r);
    for (unsigned kind = 0; kind < RTSP_KINDS; kind++) {
        if (r->channels[kind] != NO_CHANNEL) {
            bytes_put_u8(r->requests, '$');
            bytes_put_u8(r->requests, (uint8_t)(r->channels[kind] + 1));
            bytes_put(r->requests, "\0\x08\x80\xc9\0\1", 6);
            bytes_put_be32(r->requests, r->random);
        }
    }
}

/* --- Answers --- */

static void on_challenge(struct rtsp *r, const struct message *m)
{
    if (r->address->user[0] == '\0') {
        pull_fail(r->output, PULL_LOGIN, "It needs a log-in: rtsp://user:password@host/path.");
    } else if (m->has_challenge && m->login.method == RTSP_LOGIN_NONE) {
        pull_fail(r->output, PULL_LOGIN, "Set its log-in method to Digest with MD5 or SHA-256.");
    } else if (m->has_challenge && r->logins++ < LOGINS_MAX) {
        r->login = m->login;
        request(r);
    } else if (r->step != STEP_PLAYING) {
        pull_fail(r->output, PULL_LOGIN, "");
    }
}

static void on_described(struct rtsp *r, const struct message *m)
{
    const struct rtsp_format *formats = r->description.formats;
    if (url_after_scheme(m->base) != NULL && strlen(m->base) < sizeof(r->base)) {
        (void)snprintf(r->base, sizeof(r->base), "%s", m->base);
    }
    rtsp_description_parse(r->body, &r->description);
    r->output->has_video = formats[RTSP_VIDEO].codec != RTSP_NO_CODEC;
    r->tracks = rtsp_tracks_new(formats, &r->output->stream);
    if (!r->output->has_video && r->description.other_video[0] != '\0') {
        pull_fail_codec(r->output, r->description.other_video);
    } else if (!r->output->has_video && formats[RTSP_SOUND].codec == RTSP_NO_CODEC) {
        pull_fail(r->output, PULL_FORMAT, "It describes neither video nor usable sound.");
    } else if (r->tracks == NULL) {
        pull_fail(r->output, PULL_INTERNAL, error_name(WEIR_ENOMEM));
    } else {
        set_up_from(r, RTSP_VIDEO);
    }
}

static void on_set_up(struct rtsp *r, const struct message *m)
{
    if (r->session[0] == '\0' &&
        !str_copy_n(r->session, sizeof(r->session), m->session, strcspn(m->session, "; "))) {
        pull_fail(r->output, PULL_PROTOCOL, NOT_RTSP);
        return;
    }
    r->channels[r->kind] = line_number(m->transport, ';', "interleaved", 2 * r->kind) % NO_CHANNEL;
    set_up_from(r, r->kind + 1);
}

static void on_refusal(struct rtsp *r, const struct message *m)
{
    if (r->step == STEP_SETUP && r->channels[RTSP_VIDEO] != NO_CHANNEL) {
        enter(r, STEP_PLAY); /* without sound */
    } else if (m->status == NO_TRANSPORT) {
        pull_fail(r->output, PULL_REFUSED, "It does not offer RTP over TCP. Switch that on.");
    } else {
        pull_fail_status(r->output, m->status);
    }
}

static void on_answer(struct rtsp *r, const struct message *m)
{
    bool is_good = m->status / 100 == 2;
    uint32_t timeout_s = line_number(m->session, ';', "timeout", 0);
    if (m->status == 401) {
        on_challenge(r, m);
        return;
    }
    r->logins = 0;
    if (timeout_s > 0 && timeout_s < r->timeout_s) {
        r->timeout_s = timeout_s;
    }
    if (r->step == STEP_PLAYING) {
        r->has_get_parameter = r->has_get_parameter && is_good;
    } else if (m->status / 100 == 3 && m->location[0] != '\0') {
        pull_output_put(r->output,
                        PULL_MESSAGE(REDIRECT, .data = m->location, .len = strlen(m->location)));
        r->output->is_over = true;
    } else if (r->step == STEP_OPTIONS) {
        r->has_get_parameter = strstr(m->methods, "GET_PARAMETER") != NULL;
        enter(r, STEP_DESCRIBE);
    } else if (!is_good) {
        on_refusal(r, m);
    } else if (r->step == STEP_DESCRIBE) {
        on_described(r, m);
    } else if (r->step == STEP_SETUP) {
        on_set_up(r, m);
    } else {
        enter(r, STEP_PLAYING);
    }
}

/* --- Input. The functions return the bytes that they have used; 0: they need more. --- */

static void take_header(const char *line, const char *name, const char **value)
{
    const char *found = line_after(line, name);
    if (found != NULL) {
        *value = found;
    }
}

static void read_head(char *head, struct message *m)
{
    const char *version = line_after(line_next(&head), "RTSP/");
    *m = (struct message){0};
    m->length = m->sequence = m->session = m->transport = m->base = m->location = m->methods = "";
    if (version != NULL) {
        m->status = (unsigned)strtoul(version + strcspn(version, " "), NULL, 10);
    }
    for (const char *line; (line = line_next(&head)) != NULL;) {
        const char *challenge = line_after(line, "WWW-Authenticate:");
        take_header(line, "Content-Length:", &m->length);
        take_header(line, "CSeq:", &m->sequence);
        take_header(line, "Session:", &m->session);
        take_header(line, "Transport:", &m->transport);
        take_header(line, "Content-Base:", &m->base);
        take_header(line, "Location:", &m->location);
        take_header(line, "Public:", &m->methods);
        if (challenge != NULL) {
            m->has_challenge = true;
            rtsp_login_offer(&m->login, challenge);
        }
    }
}

/* Cameras with full buffers cut packets short. The stream goes on at the next one. */
static size_t take_garbage(struct rtsp *r, const uint8_t *data, size_t len)
{
    const uint8_t *next = memchr(data + 1, '$', len - 1);
    if (r->step < STEP_PLAY) {
        pull_fail(r->output, PULL_PROTOCOL, NOT_RTSP);
    }
    return next != NULL ? (size_t)(next - data) : len;
}

/* With its empty line. SIZE_MAX: this is no head. */
static size_t head_length(const uint8_t *data, size_t len)
{
    size_t line = 0;
    for (size_t i = 0; i < len; i++) {
        if (i == HEAD_MAX || (data[i] < ' ' && !isspace(data[i]))) {
            return SIZE_MAX;
        }
        if (data[i] != '\n') {
            continue;
        }
        if (line == 0 && memmem(data, i, "RTSP/", 5) == NULL) {
            return SIZE_MAX;
        }
        if (i - line <= 1) {
            return i + 1;
        }
        line = i + 1;
    }
    return 0;
}

static size_t take_message(struct rtsp *r, const uint8_t *data, size_t len)
{
    struct message m;
    size_t head_len = head_length(data, len);
    if (head_len == 0 || head_len == SIZE_MAX) {
        return head_len == 0 ? 0 : take_garbage(r, data, len);
    }
    memcpy(r->head, data, head_len);
    r->head[head_len] = '\0';
    read_head(r->head, &m);
    size_t body_len = strtoul(m.length, NULL, 10);
    if (body_len > BODY_MAX) {
        return take_garbage(r, data, len);
    }
    if (len - head_len < body_len) {
        return 0;
    }
    memcpy(r->body, data + head_len, body_len);
    r->body[body_len] = '\0';
    if (m.status == 0) {
        bytes_printf(r->requests, "RTSP/1.0 200 OK\r\nCSeq: %s\r\n\r\n", m.sequence);
    } else if (m.status >= 200) {
        on_answer(r, &m);
    }
    return head_len + body_len;
}

static size_t take_packet(struct rtsp *r, const uint8_t *data, size_t len)
{
    if (len < 5) {
        return 0;
    }
    size_t n = load_be16(data + 2);
    unsigned kind = 0;
    while (kind < RTSP_KINDS && data[1] - r->channels[kind] > 1) {
        kind++;
    }
    if (data[4] >> 6 != 2 || (kind == RTSP_KINDS && data[1] > 9)) {
        return take_garbage(r, data, len);
    }
    if (len - 4 < n) {
        return 0;
    }
    if (kind < RTSP_KINDS && data[1] != r->channels[kind]) {
        rtsp_tracks_report(r->tracks, kind, data + 4, n);
    } else if (kind < RTSP_KINDS) {
        r->progress_ms = r->now_ms;
        rtsp_tracks_packet(r->tracks, kind, data + 4, n, r->now_ms);
    }
    return 4 + n;
}

size_t rtsp_receive(struct rtsp *r, const uint8_t *data, size_t len)
{
    size_t at = 0;
    for (size_t n = 1; n > 0 && at < len && !r->output->is_over; at += n) {
        if (data[at] == '$') {
            n = take_packet(r, data + at, len - at);
        } else {
            n = data[at] == '\0' || isspace(data[at]) ? 1 : take_message(r, data + at, len - at);
        }
    }
    return at;
}

void rtsp_closed(struct rtsp *r)
{
    if (r->sequence == 1) {
        pull_fail(r->output, PULL_PROTOCOL, NOT_RTSP);
    } else {
        pull_fail(r->output, PULL_CLOSED, "");
    }
}

void rtsp_tick(struct rtsp *r, int64_t now_ms)
{
    r->now_ms = now_ms;
    if (now_ms - r->progress_ms > PULL_SILENT_MS) {
        pull_fail(r->output, PULL_SILENT, r->sequence == 1 ? NOT_RTSP : "");
    } else if (r->step == STEP_PLAYING && now_ms - r->requested_ms >= r->timeout_s * 1000 / 3) {
        keep_alive(r);
    }
}

struct rtsp *rtsp_new(const struct source_address *address, uint32_t random, struct bytes *requests,
                      struct pull_output *output, int64_t now_ms)
{
    struct rtsp *r = calloc(1, sizeof(*r));
    if (r == NULL) {
        return NULL;
    }
    r->address = address;
    r->random = random;
    r->requests = requests;
    r->output = output;
    r->now_ms = now_ms;
    r->timeout_s = TIMEOUT_S;
    r->channels[RTSP_VIDEO] = r->channels[RTSP_SOUND] = NO_CHANNEL;
    memcpy(r->base, address->url, sizeof(r->base));
    enter(r, STEP_OPTIONS);
    return r;
}

void rtsp_free(struct rtsp *r)
{
    if (r != NULL) {
        rtsp_tracks_free(r->tracks);
        free(r);
    }
}
