/* The WebRTC connection of one encoder.
 *
 *   ANSWERED --the node accepts--> WAITING --a valid STUN request--> HANDSHAKE --> CONNECTED
 *
 * Each leads to ENDED, which adds a CLOSE to the messages. Nothing is sent to an address, or taken
 * from it, before a valid STUN request has come from there. */
#ifndef MEDIA_INPUT_WHIP_PEER_H
#define MEDIA_INPUT_WHIP_PEER_H

#include "media/input/whip/stream.h"
#include "net/webrtc/dtls.h"
#include "net/webrtc/ice_port.h"
#include "net/webrtc/stun.h"

#define WHIP_PATHS_MAX 32 /* an encoder tries each of its addresses with each candidate */

struct whip_peer {
    uint32_t caller;
    enum { WHIP_ANSWERED, WHIP_WAITING, WHIP_HANDSHAKE, WHIP_CONNECTED, WHIP_ENDED } state;
    int64_t deadline_us;
    struct sdp_local local;
    struct ice_port *port;
    struct datagram_path paths[WHIP_PATHS_MAX]; /* the first one is in use */
    unsigned n_paths;
    struct dtls *dtls;
    struct protection *protection;
    struct whip_stream *stream;
    struct bytes messages; /* for the node (wire.h); the owner takes them */
    bool is_patient;       /* they may wait a moment */
};

/* NULL: out of memory. */
struct whip_peer *whip_peer_new(uint32_t caller, const struct sdp_offer *offer,
                                const struct sdp_local *local, const struct dtls_identity *identity,
                                struct ice_port *port);
void whip_peer_free(struct whip_peer *p);
void whip_peer_accept(struct whip_peer *p, int64_t now_us);
/* `problem` is for the streamer, or "". Only the first call counts. */
void whip_peer_end(struct whip_peer *p, bool is_proper, const char *problem);
/* These two return false for a datagram of another connection. */
bool whip_peer_take_stun(struct whip_peer *p, const struct stun_message *request,
                         const struct datagram *d);
bool whip_peer_take(struct whip_peer *p, const struct datagram *d);
void whip_peer_tick(struct whip_peer *p, int64_t now_us);

#endif
