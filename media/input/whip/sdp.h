/* Reads the offer of a WHIP encoder, and writes the answer (RFC 9725, 4.4; RFC 9429, 5.3.1).
 * Pure. */
#ifndef MEDIA_INPUT_WHIP_SDP_H
#define MEDIA_INPUT_WHIP_SDP_H

#include "base/bytes.h"
#include "base/error.h"
#include "net/digest.h"

#define SDP_NO_TYPE        (-1)
#define SDP_CANDIDATES_MAX 8

enum sdp_kind { SDP_VIDEO, SDP_AUDIO, SDP_KINDS };

struct sdp_track {
    int type, repair_type; /* payload types of the codec and of RTX; SDP_NO_TYPE */
    char mid[33];
    char profile[7];    /* H.264: profile-level-id, or "" */
    bool has_fragments; /* H.264: packetization-mode=1 */
    uint8_t counter_id; /* of the header extension for transport-cc; 0: none */
};

struct sdp_offer {
    struct sdp_track tracks[SDP_KINDS];
    enum sdp_kind order[SDP_KINDS];
    unsigned n_tracks;
    bool is_bundled;
    bool is_passive; /* the encoder can only be the DTLS server */
    uint8_t fingerprint[DIGEST_SHA256_SIZE];
};

/* This side of a connection. */
struct sdp_local {
    char ufrag[33], password[65];
    struct sdp_candidate {
        char host[64]; /* numeric */
        uint16_t port;
    } candidates[SDP_CANDIDATES_MAX]; /* the best first */
    unsigned n_candidates;
    bool has_tcp; /* each candidate has a passive one with its port (RFC 6544) */
};

/* WEIR_EPROTO: malformed. WEIR_EVERSION: not supported. The texts are for the streamer. */
int sdp_parse(const char *text, size_t len, struct sdp_offer *ret_offer, struct error *err);
/* Errors stick in `out`. */
void sdp_put_answer(struct bytes *out, const struct sdp_offer *offer, const struct sdp_local *local,
                    const uint8_t fingerprint[DIGEST_SHA256_SIZE]);

#endif
