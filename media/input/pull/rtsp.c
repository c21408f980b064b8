#include "media/input/pull/rtsp.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "media/input/pull/rtsp_login.h"
#include "media/input/pull/rtsp_tracks.h"
#include "media/input/pull/rtsp_urls.h"
#include "media/input/pull/text.h"
#include "media/input/whip/rtp.h"

#define HEAD_MAX     (16u << 10)
#define BODY_MAX     (64u << 10)
#define TIMEOUT_S    60 /* of a session, unless the camera names less */
#define LOGINS_MIN   2U /* for one request: a nonce may have expired */
#define NO_CHANNEL   256
#define NO_BANDWIDTH 453
#define NO_TRANSPORT 461
#define UNAVAILABLE  503
#define NOT_RTSP     "It does not answer in RTSP. Check the port, and rtsp:// or rtsps://."

enum step { STEP_OPTIONS, STEP_DESCRIBE, STEP_SETUP, STEP_PLAY, STEP_PLAYING };

struct rtsp {
    const struct source_address *address;
    struct bytes *requests;
    struct pull_output *output;
    enum step step;
    enum rtsp_kind kind; /* of STEP_SETUP */
    uint32_t random, sequence, timeout_s;
    unsigned logins, login_choice;      /* tries for this request; as for rtsp_login_choose */
    unsigned url_choice, first_refusal; /* of this step; its status */
    bool is_challenged;                 /* the last response was a 401 */
    bool has_get_parameter;
    int64_t now_ms, progress_ms, requested_ms;
    struct rtsp_login login;
    struct rtsp_urls urls;
    char url[RTSP_URL_MAX], session[256];
    struct rtsp_description description;
    unsigned channels[RTSP_KINDS]; /* of RTP; RTCP has the next one */
    struct rtsp_tracks *tracks;
    char head[HEAD_MAX + 1], body[BODY_MAX + 1], challenges[HEAD_MAX];
};

/* Its texts are "" when absent. */
struct message {
    unsigned status; /* 0: a request of the camera */
    const char *length, *sequence, *session, *transport, *base, *content_location, *location,
        *methods;
};

/* --- Requests --- */

static void begin_request(const struct rtsp *r, const char *method, const char *url,
                          struct rtsp_login *login, struct bytes *out)
{
    char nonce[9];
    (void)snprintf(nonce, sizeof(nonce), "%08x", r->random);
    bytes_printf(out, "%s %s RTSP/1.0\r\nCSeq: %u\r\nUser-Agent: Weir\r\n", method, url,
                 r->sequence + 1);
    rtsp_login_put(login, r->address, method, url, nonce, out);
    if (r->session[0] != '\0') {
        bytes_printf(out, "Session: %s\r\n", r->session);
    }
}

/* Each request outdates the last one, whose CSeq and nonce count it takes. */
static void prepare_teardown(struct rtsp *r)
{
    struct rtsp_login login = r->login;
    struct bytes text;
    bytes_init(&text, PULL_TEXT_MAX);
    begin_request(r, "TEARDOWN", r->step >= STEP_PLAY ? r->url : r->urls.bases[0], &login, &text);
    bytes_printf(&text, "\r\n");
    if (bytes_error(&text) == 0) {
        pull_output_put(r->output, PULL_MESSAGE(TEARDOWN, .data = text.data, .len = text.len));
    }
    bytes_close(&text);
}

static void request(struct rtsp *r)
{
    static const char *const methods[] = {"OPTIONS", "DESCRIBE", "SETUP", "PLAY", "OPTIONS"};
    const char *method =
        r->step == STEP_PLAYING && r->has_get_parameter ? "GET_PARAMETER" : methods[r->step];
    struct bytes *out = r->requests;
    begin_request(r, method, r->url, &r->login, out);
    r->sequence++;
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
    if (r->session[0] != '\0') {
        prepare_teardown(r);
    }
}

/* False: the step has no such candidate. */
static bool request_at_url(struct rtsp *r, unsigned choice)
{
    const struct rtsp_description *d = &r->description;
    const char *control = r->step == STEP_SETUP ? d->formats[r->kind].control : d->control;
    if (!rtsp_urls_get(&r->urls, control, r->step != STEP_SETUP, choice, r->url)) {
        return false;
    }
    r->url_choice = choice;
    request(r);
    return true;
}

static void enter(struct rtsp *r, enum step step)
{
    r->step = step;
    r->progress_ms = r->now_ms;
    if (step != STEP_PLAYING) {
        (void)request_at_url(r, 0);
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

/* Some cameras accept only one of the challenges that they offer. */
static void on_challenge(struct rtsp *r)
{
    bool is_stale = strcasestr(r->challenges, "stale=true") != NULL ||
                    strcasestr(r->challenges, "stale=\"true") != NULL;
    r->login_choice += r->logins > 0 && !is_stale;
    unsigned n = rtsp_login_choose(&r->login, r->challenges, r->login_choice);
    if (r->address->user[0] == '\0') {
        pull_fail(r->output, PULL_LOGIN, "It needs a log-in: rtsp://user:password@host/path.");
    } else if (r->challenges[0] != '\0' && n == 0) {
        pull_fail(r->output, PULL_LOGIN, "Set its log-in method to Digest with MD5 or SHA-256.");
    } else if (n > 0 && r->logins++ < MAX(n + is_stale, LOGINS_MIN)) {
        request(r);
    } else if (r->step != STEP_PLAYING) {
        pull_fail(r->output, PULL_LOGIN, "");
    }
}

static void take_session(struct rtsp *r, const struct message *m)
{
    if (m->session[0] != '\0' &&
        !str_copy_n(r->session, sizeof(r->session), m->session, strcspn(m->session, "; "))) {
        pull_fail(r->output, PULL_PROTOCOL, NOT_RTSP);
    }
}

static void fail_without_tracks(struct rtsp *r)
{
    const char *audio = r->description.formats[RTSP_SOUND].name;
    char detail[ERROR_TEXT_MAX] = "It describes neither video nor usable audio.";
    if (audio[0] != '\0') {
        (void)str_shorten(detail, sizeof(detail), RTSP_UNSUPPORTED_AUDIO, audio);
    }
    pull_fail(r->output, PULL_FORMAT, detail);
}

static void on_described(struct rtsp *r, const struct message *m)
{
    const struct rtsp_format *formats = r->description.formats;
    take_session(r, m);
    rtsp_description_parse(r->body, &r->description);
    rtsp_urls_init(&r->urls, r->address->url, m->base[0] != '\0' ? m->base : m->content_location,
                   r->description.control);
    r->output->has_video = formats[RTSP_VIDEO].codec != RTSP_NO_CODEC;
    r->tracks = rtsp_tracks_new(formats, r->output);
    if (!r->output->has_video && formats[RTSP_VIDEO].name[0] != '\0') {
        pull_fail_codec(r->output, formats[RTSP_VIDEO].name);
    } else if (!r->output->has_video && formats[RTSP_SOUND].codec == RTSP_NO_CODEC) {
        fail_without_tracks(r);
    } else if (r->tracks == NULL) {
        pull_fail(r->output, PULL_INTERNAL, error_name(WEIR_ENOMEM));
    } else {
        set_up_from(r, RTSP_VIDEO);
    }
}

/* Cameras refuse a wrong URL with many different statuses. */
static void on_refusal(struct rtsp *r, unsigned status)
{
    bool is_url_known = status == NO_BANDWIDTH || status == NO_TRANSPORT || status == UNAVAILABLE;
    if (r->url_choice == 0 || is_url_known) {
        r->first_refusal = status;
    }
    if (!is_url_known && request_at_url(r, r->url_choice + 1)) {
        return;
    }
    if (r->step == STEP_SETUP && r->channels[RTSP_VIDEO] != NO_CHANNEL) {
        rtsp_tracks_refuse_audio(r->tracks, r->first_refusal);
        enter(r, STEP_PLAY);
    } else if (status == NO_TRANSPORT) {
        pull_fail(r->output, PULL_REFUSED, "It does not offer RTP over TCP. Switch that on.");
    } else {
        pull_fail_status(r->output, r->first_refusal);
    }
}

static bool is_udp(const char *transport)
{
    return strcasestr(transport, "port=") != NULL && strcasestr(transport, "TCP") == NULL &&
           strcasestr(transport, "interleaved") == NULL;
}

static void on_set_up(struct rtsp *r, const struct message *m)
{
    if (r->session[0] == '\0' || r->channels[RTSP_VIDEO] == NO_CHANNEL) {
        take_session(r, m);
    }
    if (is_udp(m->transport)) {
        prepare_teardown(r);
        on_refusal(r, NO_TRANSPORT);
        return;
    }
    r->channels[r->kind] = line_number(m->transport, ';', "interleaved", 2 * r->kind) % NO_CHANNEL;
    set_up_from(r, r->kind + 1);
}

static void on_answer(struct rtsp *r, const struct message *m)
{
    bool is_good = m->status / 100 == 2;
    uint32_t timeout_s = line_number(m->session, ';', "timeout", 0);
    r->is_challenged = m->status == 401;
    if (r->is_challenged) {
        on_challenge(r);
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
        on_refusal(r, m->status);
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

static void read_head(struct rtsp *r, struct message *m)
{
    struct strbuf challenges = strbuf_over(r->challenges, sizeof(r->challenges));
    char *head = r->head;
    const char *version = line_after(line_next(&head), "RTSP/");
    *m = (struct message){0};
    m->length = m->sequence = m->session = m->transport = m->methods = "";
    m->base = m->content_location = m->location = "";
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
        take_header(line, "Content-Location:", &m->content_location);
        take_header(line, "Location:", &m->location);
        take_header(line, "Public:", &m->methods);
        if (challenge != NULL) {
            strbuf_printf(&challenges, "%s,", challenge);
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
    read_head(r, &m);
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

/* RTSP_KINDS: none. Some cameras have no channels for RTCP, or one channel for both tracks. */
static enum rtsp_kind track_of(const struct rtsp *r, uint8_t channel, uint8_t payload_type)
{
    const struct rtsp_format *formats = r->description.formats;
    if (channel == r->channels[RTSP_VIDEO] &&
        (channel != r->channels[RTSP_SOUND] || payload_type != formats[RTSP_SOUND].payload_type)) {
        return RTSP_VIDEO;
    }
    if (channel == r->channels[RTSP_SOUND] || channel == r->channels[RTSP_SOUND] + 1) {
        return RTSP_SOUND;
    }
    return channel == r->channels[RTSP_VIDEO] + 1 ? RTSP_VIDEO : RTSP_KINDS;
}

/* Either of a track's channels may have RTP and RTCP. */
static void on_packet(struct rtsp *r, enum rtsp_kind kind, uint8_t channel, const uint8_t *data,
                      size_t len)
{
    bool is_described = (data[1] & 127) == r->description.formats[kind].payload_type;
    if (is_described || (channel == r->channels[kind] && !rtp_is_rtcp(data, len))) {
        r->progress_ms = r->now_ms;
        rtsp_tracks_packet(r->tracks, kind, data, len, r->now_ms);
    } else if (r->channels[RTSP_VIDEO] != r->channels[RTSP_SOUND]) {
        rtsp_tracks_report(r->tracks, kind, data, len);
    }
}

static size_t take_packet(struct rtsp *r, const uint8_t *data, size_t len)
{
    if (len < 6) {
        return 0;
    }
    size_t n = load_be16(data + 2);
    enum rtsp_kind kind = track_of(r, data[1], data[5] & 127);
    if (data[4] >> 6 != 2 || (kind == RTSP_KINDS && data[1] > 9)) {
        return take_garbage(r, data, len);
    }
    if (len - 4 < n) {
        return 0;
    }
    if (kind < RTSP_KINDS) {
        on_packet(r, kind, data[1], data + 4, n);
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

struct bytes *rtsp_mpeg_ts(struct rtsp *r)
{
    return r->tracks != NULL ? rtsp_tracks_mpeg_ts(r->tracks) : NULL;
}

/* --- Connections. Some cameras close theirs after a 401, and only the node can open one. --- */

static void suspend(struct rtsp *r)
{
    char text[PULL_TEXT_MAX];
    size_t len =
        str_print(text, sizeof(text), "step=%d;logins=%u;choice=%u;get=%d;\n%s", (int)r->step,
                  r->logins, r->login_choice, r->has_get_parameter, r->challenges);
    pull_output_put(r->output, PULL_MESSAGE(RESUME, .data = text, .len = len));
    r->output->is_over = true;
}

static void resume(struct rtsp *r, const char *text)
{
    const char *challenges = strchr(text, '\n');
    r->logins = line_number(text, ';', "logins", 0);
    r->login_choice = line_number(text, ';', "choice", 0);
    r->has_get_parameter = line_number(text, ';', "get", 0) != 0;
    if (challenges != NULL) {
        (void)rtsp_login_choose(&r->login, challenges + 1, r->login_choice);
    }
    enter(r, line_number(text, ';', "step", 0) == STEP_OPTIONS ? STEP_OPTIONS : STEP_DESCRIBE);
}

void rtsp_closed(struct rtsp *r)
{
    if (r->is_challenged && r->step != STEP_PLAYING) {
        suspend(r);
    } else if (r->sequence == 1 && r->logins == 0) {
        pull_fail(r->output, PULL_PROTOCOL, NOT_RTSP);
    } else {
        pull_fail(r->output, PULL_CLOSED, "");
    }
}

void rtsp_excuse(struct rtsp *r, int64_t ms)
{
    r->progress_ms += ms;
}

void rtsp_tick(struct rtsp *r, int64_t now_ms)
{
    r->now_ms = now_ms;
    if (now_ms - r->progress_ms > PULL_SILENT_MS) {
        pull_fail(r->output, PULL_SILENT, r->sequence == 1 ? NOT_RTSP : "");
    } else if (r->step == STEP_PLAYING && now_ms - r->requested_ms >= r->timeout_s * 1000 / 3) {
        keep_alive(r);
    }
    if (r->step == STEP_PLAYING) {
        rtsp_tracks_check(r->tracks, now_ms);
    }
}

struct rtsp *rtsp_new(const struct source_address *address, const char *resumed, uint32_t random,
                      struct bytes *requests, struct pull_output *output, int64_t now_ms)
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
    rtsp_urls_init(&r->urls, address->url, "", "");
    resume(r, resumed);
    return r;
}

void rtsp_free(struct rtsp *r)
{
    if (r != NULL) {
        rtsp_tracks_free(r->tracks);
        free(r);
    }
}
