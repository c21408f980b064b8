#include "media/input/whip/sdp.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/text/strbuf.h"

#define LINE_SIZE 1024 /* the rest of a longer line is ignored */
#define TYPES     128
#define HEX       "0123456789abcdefABCDEF"
#define COUNTER   "http://www.ietf.org/id/draft-holmer-rmcat-transport-wide-cc-extensions-01"

/* What one "m=" section says about a payload type. */
struct format {
    unsigned place; /* in the encoder's preference, from 1 on; 0: not listed */
    bool is_supported, is_repair, has_fragments;
    int repaired_type;
    char profile[7];
};

struct parser {
    struct sdp_offer offer;
    struct format formats[SDP_KINDS][TYPES];
    bool has_fingerprint, has_ice;
};

/* NULL: the text begins otherwise. */
static const char *behind(const char *text, const char *prefix)
{
    return strncasecmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/* Also skips the blanks behind it. -1: there is no number below `limit`, or no text. */
static int take_number(const char **text, unsigned limit)
{
    char *end = NULL;
    if (*text == NULL || !isdigit((unsigned char)**text)) {
        return -1;
    }
    unsigned long number = strtoul(*text, &end, 10);
    *text = end + strspn(end, " ");
    return number < limit ? (int)number : -1;
}

/* In "a=1; b=2". "": it is absent. */
static const char *parameter(const char *list, const char *name)
{
    while (*list != '\0' && behind(list, name) == NULL) {
        list += strcspn(list, "; ");
        list += strspn(list, "; ");
    }
    return *list != '\0' ? list + strlen(name) : "";
}

static bool read_fingerprint(const char *text, uint8_t *ret_fingerprint)
{
    if (text == NULL || strlen(text) != 3 * DIGEST_SHA256_SIZE - 1) {
        return false;
    }
    for (size_t i = 0; i < DIGEST_SHA256_SIZE; i++) {
        if (strspn(text + 3 * i, HEX) != 2) {
            return false;
        }
        ret_fingerprint[i] = (uint8_t)strtoul(text + 3 * i, NULL, 16);
    }
    return true;
}

static int read_section(struct parser *p, const char *line, struct error *err)
{
    struct sdp_offer *offer = &p->offer;
    enum sdp_kind kind = behind(line, "m=video ") != NULL ? SDP_VIDEO : SDP_AUDIO;
    bool is_repeated =
        offer->n_tracks == SDP_KINDS || (offer->n_tracks == 1 && offer->order[0] == kind);
    if (is_repeated || (kind == SDP_AUDIO && behind(line, "m=audio ") == NULL)) {
        return error_set(err, WEIR_EVERSION, "Send at most one video track and one audio track.");
    }
    offer->order[offer->n_tracks++] = kind;
    for (unsigned word = 0; word < 3; word++) { /* kind, port, protocol */
        line += strcspn(line, " ");
        line += strspn(line, " ");
    }
    unsigned place = 0;
    for (int type = take_number(&line, TYPES); type >= 0; type = take_number(&line, TYPES)) {
        p->formats[kind][type].place = ++place;
    }
    return 0;
}

static void read_format(struct format *formats, enum sdp_kind kind, const char *line)
{
    const char *value = behind(line, "a=rtpmap:");
    int type = take_number(&value, TYPES);
    if (type >= 0) {
        const char *codec = kind == SDP_VIDEO ? "H264/90000" : "opus/48000";
        formats[type].is_supported = behind(value, codec) != NULL;
        formats[type].is_repair = behind(value, "rtx/90000") != NULL;
    }
    value = behind(line, "a=fmtp:");
    type = take_number(&value, TYPES);
    if (type >= 0) {
        struct format *f = &formats[type];
        const char *repaired = parameter(value, "apt=");
        const char *profile = parameter(value, "profile-level-id=");
        f->repaired_type = take_number(&repaired, TYPES);
        f->has_fragments = parameter(value, "packetization-mode=")[0] == '1';
        if (strspn(profile, HEX) == sizeof(f->profile) - 1) {
            memcpy(f->profile, profile, sizeof(f->profile) - 1);
        }
    }
}

static int read_track_line(struct parser *p, const char *line, struct error *err)
{
    enum sdp_kind kind = p->offer.order[p->offer.n_tracks - 1];
    struct sdp_track *track = &p->offer.tracks[kind];
    const char *mid = behind(line, "a=mid:");
    const char *extension = behind(line, "a=extmap:");
    int id = take_number(&extension, UINT8_MAX + 1);
    if (id > 0 && strstr(extension, COUNTER) != NULL) {
        track->counter_id = (uint8_t)id;
    }
    read_format(p->formats[kind], kind, line);
    if (mid != NULL &&
        (strchr(mid, ' ') != NULL || !str_copy(track->mid, sizeof(track->mid), mid))) {
        return error_set(err, WEIR_EPROTO, "The offer has an invalid a=mid.");
    }
    return 0;
}

static int read_line(struct parser *p, const char *line, struct error *err)
{
    if (behind(line, "m=") != NULL) {
        return read_section(p, line, err);
    }
    if (strcmp(line, "a=recvonly") == 0 || strcmp(line, "a=inactive") == 0) {
        return error_set(err, WEIR_EVERSION, "A track of the offer sends nothing.");
    }
    if (!p->has_fingerprint) {
        p->has_fingerprint =
            read_fingerprint(behind(line, "a=fingerprint:sha-256 "), p->offer.fingerprint);
    }
    p->has_ice |= behind(line, "a=ice-ufrag:") != NULL;
    p->offer.is_bundled |= behind(line, "a=group:BUNDLE ") != NULL;
    p->offer.is_passive |= strcmp(line, "a=setup:passive") == 0;
    return p->offer.n_tracks > 0 ? read_track_line(p, line, err) : 0;
}

/* Returns the bytes that the line takes in `text`. The answer repeats parts of lines, so they keep
 * only printable characters. */
static size_t copy_line(const char *text, size_t len, char ret_line[LINE_SIZE])
{
    const char *end = memchr(text, '\n', len);
    size_t used = end != NULL ? (size_t)(end - text) + 1 : len;
    size_t n = MIN(used, LINE_SIZE - 1);
    for (size_t i = 0; i < n; i++) {
        ret_line[i] = (char)(text[i] > ' ' && text[i] <= '~' ? text[i] : ' ');
    }
    while (n > 0 && ret_line[n - 1] == ' ') {
        n--;
    }
    ret_line[n] = '\0';
    return used;
}

static bool is_better(const struct format *a, const struct format *b)
{
    return a->has_fragments != b->has_fragments ? a->has_fragments : a->place < b->place;
}

static void choose_format(struct sdp_track *track, const struct format *formats)
{
    track->type = track->repair_type = SDP_NO_TYPE;
    for (int type = 0; type < TYPES; type++) {
        const struct format *f = &formats[type];
        if (f->place > 0 && f->is_supported &&
            (track->type == SDP_NO_TYPE || is_better(f, &formats[track->type]))) {
            track->type = type;
            track->has_fragments = f->has_fragments;
            memcpy(track->profile, f->profile, sizeof(track->profile));
        }
    }
    for (int type = 0; type < TYPES; type++) {
        const struct format *f = &formats[type];
        if (f->place > 0 && f->is_repair && f->repaired_type == track->type) {
            track->repair_type = type;
        }
    }
}

static int check(const struct parser *p, struct error *err)
{
    static const char *const advice[] = {
        [SDP_VIDEO] = "WHIP needs H.264. Set the encoder's video codec to H.264.",
        [SDP_AUDIO] = "WHIP needs Opus. Set the encoder's audio codec to Opus.",
    };
    const struct sdp_offer *offer = &p->offer;
    if (offer->n_tracks == 0 || !p->has_ice || !p->has_fingerprint) {
        return error_set(err, WEIR_EPROTO,
                         "The offer needs a track, a=ice-ufrag and a=fingerprint:sha-256.");
    }
    for (unsigned i = 0; i < offer->n_tracks; i++) {
        const struct sdp_track *track = &offer->tracks[offer->order[i]];
        if (track->mid[0] == '\0') {
            return error_set(err, WEIR_EPROTO, "A track of the offer has no a=mid.");
        }
        if (track->type == SDP_NO_TYPE) {
            return error_set(err, WEIR_EVERSION, "%s", advice[offer->order[i]]);
        }
    }
    if (offer->n_tracks > 1 &&
        (!offer->is_bundled || offer->tracks[SDP_VIDEO].type == offer->tracks[SDP_AUDIO].type)) {
        return error_set(err, WEIR_EVERSION,
                         "Both tracks must be in one BUNDLE group, with different payload types.");
    }
    return 0;
}

int sdp_parse(const char *text, size_t len, struct sdp_offer *ret_offer, struct error *err)
{
    struct parser p = {0};
    char line[LINE_SIZE];
    if (len < 3 || memcmp(text, "v=0", 3) != 0) {
        return error_set(err, WEIR_EPROTO, "The body is no SDP offer.");
    }
    for (size_t at = 0; at < len;) {
        at += copy_line(text + at, len - at, line);
        int rc = read_line(&p, line, err);
        if (rc < 0) {
            return rc;
        }
    }
    for (unsigned kind = 0; kind < SDP_KINDS; kind++) {
        choose_format(&p.offer.tracks[kind], p.formats[kind]);
    }
    int rc = check(&p, err);
    if (rc == 0) {
        *ret_offer = p.offer;
    }
    return rc;
}

/* --- The answer --- */

#define PASSIVE_PREFERENCE (4U << 13 | 8191U)

/* Without the extension for the orientation, a phone turns its pictures itself. Browsers send
 * stereo, and repeat lost sound, only if the answer requests it. */
static void put_codec(struct bytes *out, enum sdp_kind kind, const struct sdp_track *t)
{
    if (kind == SDP_VIDEO) {
        bytes_printf(out,
                     "a=rtpmap:%d H264/90000\r\na=rtcp-fb:%d nack pli\r\n"
                     "a=fmtp:%d level-asymmetry-allowed=1;packetization-mode=%d%s%s"
                     ";x-google-start-bitrate=1000\r\n",
                     t->type, t->type, t->type, t->has_fragments,
                     t->profile[0] != '\0' ? ";profile-level-id=" : "", t->profile);
    } else {
        bytes_printf(out,
                     "a=rtpmap:%d opus/48000/2\r\na=fmtp:%d stereo=1;maxaveragebitrate=128000\r\n",
                     t->type, t->type);
    }
    bytes_printf(out, "a=rtcp-fb:%d nack\r\n", t->type);
    if (t->counter_id != 0) {
        bytes_printf(out, "a=rtcp-fb:%d transport-cc\r\na=extmap:%u " COUNTER "\r\n", t->type,
                     t->counter_id);
    }
    if (t->repair_type != SDP_NO_TYPE) {
        bytes_printf(out, "a=rtpmap:%d rtx/90000\r\na=fmtp:%d apt=%d\r\n", t->repair_type,
                     t->repair_type, t->type);
    }
}

/* The priorities are those of host candidates with falling preferences (RFC 8445, 5.1.2.1). TCP
 * has a lower preference of its type (RFC 6544, 4.2), and comes last because ffmpeg takes the first
 * candidate. */
static void put_candidates(struct bytes *out, const struct sdp_local *local)
{
    const unsigned n = local->n_candidates;
    for (unsigned i = 0; i < n; i++) {
        unsigned priority = 126U << 24 | (UINT16_MAX - i) << 8 | 255U;
        bytes_printf(out, "a=candidate:%u 1 udp %u %s %u typ host\r\n", i + 1, priority,
                     local->candidates[i].host, local->candidates[i].port);
    }
    for (unsigned i = 0; local->has_tcp && i < n; i++) {
        unsigned priority = 90U << 24 | (PASSIVE_PREFERENCE - i) << 8 | 255U;
        bytes_printf(out, "a=candidate:%u 1 tcp %u %s %u typ host tcptype passive\r\n", n + i + 1,
                     priority, local->candidates[i].host, local->candidates[i].port);
    }
    bytes_printf(out, "a=end-of-candidates\r\n");
}

void sdp_put_answer(struct bytes *out, const struct sdp_offer *offer, const struct sdp_local *local,
                    const uint8_t fingerprint[DIGEST_SHA256_SIZE])
{
    bytes_printf(out, "v=0\r\no=- 1 1 IN IP4 0.0.0.0\r\ns=-\r\nt=0 0\r\na=ice-lite");
    for (unsigned i = 0; offer->is_bundled && i < offer->n_tracks; i++) {
        bytes_printf(out, "%s %s", i == 0 ? "\r\na=group:BUNDLE" : "",
                     offer->tracks[offer->order[i]].mid);
    }
    bytes_printf(out, "\r\n");
    for (unsigned i = 0; i < offer->n_tracks; i++) {
        const struct sdp_track *t = &offer->tracks[offer->order[i]];
        bytes_printf(out, "m=%s 9 UDP/TLS/RTP/SAVPF %d",
                     offer->order[i] == SDP_VIDEO ? "video" : "audio", t->type);
        if (t->repair_type != SDP_NO_TYPE) {
            bytes_printf(out, " %d", t->repair_type);
        }
        bytes_printf(out,
                     "\r\nc=IN IP4 0.0.0.0\r\na=mid:%s\r\na=ice-ufrag:%s\r\na=ice-pwd:%s\r\n"
                     "a=setup:%s\r\na=fingerprint:sha-256",
                     t->mid, local->ufrag, local->password,
                     offer->is_passive ? "active" : "passive");
        for (size_t k = 0; k < DIGEST_SHA256_SIZE; k++) {
            bytes_printf(out, "%c%02X", k == 0 ? ' ' : ':', fingerprint[k]);
        }
        bytes_printf(out, "\r\na=recvonly\r\na=rtcp-mux\r\na=rtcp-mux-only\r\na=rtcp-rsize\r\n");
        put_codec(out, offer->order[i], t);
        if (i == 0) {
            put_candidates(out, local);
        }
    }
}
