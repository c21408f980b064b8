/* Sends probes (probe_wire.h) from a port of its own, and reads their replies. */
#ifndef NET_WEBRTC_PROBER_H
#define NET_WEBRTC_PROBER_H

#include "net/webrtc/probe_wire.h"

struct whip_prober {
    struct whip_probe_key key;
    int fds[2]; /* for IPv4 and IPv6; -1: not used yet */
};

/* None of these four blocks. */
void whip_prober_init(struct whip_prober *p, const char *cluster_secret);
/* To a numeric host. False: it can't be sent, for example without a route. */
bool whip_prober_send(struct whip_prober *p, const char *host, uint16_t port,
                      const struct whip_probe *request);
/* False: no reply waits. */
bool whip_prober_receive(struct whip_prober *p, struct whip_probe *ret_reply);
void whip_prober_close(struct whip_prober *p);

struct whip_question {
    const char *cluster_secret;
    const char *host; /* numeric */
    uint16_t port;
    bool is_tcp;
    uint64_t nonce;
    uint32_t timeout_ms;
};
/* Blocks until a node replies. WEIR_ETIMEOUT; WEIR_EPROTO: something else has the TCP port; or an
 * error of the socket. */
int whip_probe_ask(const struct whip_question *question, uint32_t *ret_node_id);

#endif
