/* TLS as an env whose sockets are encrypted. Between nodes: TLS 1.3 with certificates on both sides.
 * For viewers and encoders (tls_files.ca is NULL): TLS 1.2 or 1.3, and only the node has one.
 *
 * A tls_net wraps the sockets of another env. env_listen, env_connect and their streams keep the
 * contract of base/env.h. Between nodes, a stream is handed over, or connected, only when both
 * sides have presented a certificate signed by the cluster's CA, and the server's names the dialled
 * host. A handshake that fails, or exceeds TIMING_HANDSHAKE, is WEIR_EAUTH to the client and a line
 * in the log on both sides. A server that closes before its first byte is WEIR_ECLOSED.
 * Sockets only: clock, timers and disk are the wrapped env's. A slow peer costs at most 128 KiB of
 * encrypted bytes. Loop thread only. */
#ifndef NET_TLS_H
#define NET_TLS_H

#include "base/env.h"

/* Unfinished ones per listener; above it the oldest are closed. */
#define TLS_HANDSHAKES_MAX        256u
#define TLS_PUBLIC_HANDSHAKES_MAX 4096u
/* RFC 8446 section 5.5: one key may protect 2^24.5 records. A stream replaces its keys long before,
 * and asks the peer to do the same. */
#define TLS_KEY_RECORDS (1u << 20)
/* The most that one env_stream_try_send encrypts and writes. */
#define TLS_PIECE_BYTES (128u << 10)

struct tls_files {
    const char *ca;   /* trusted certificates, PEM; NULL: clients need none */
    const char *cert; /* this node's, with its chain to the CA, PEM */
    const char *key;  /* PEM, without a pass phrase */
};

struct tls_net;
/* Reads the files; their names are copied. WEIR_ECONFIG: `err` names the file and the reason. */
int tls_net_new(struct env *env, const struct tls_files *files, struct tls_net **ret_net,
                struct error *err);
/* For connections to public servers, without a certificate of one's own; it can't listen or reload.
 * `ca` NULL: the system's authorities. WEIR_ECONFIG. */
int tls_net_new_client(struct env *env, const char *ca, struct tls_net **ret_net,
                       struct error *err);
/* Reads the files again, for new handshakes; existing streams continue. On failure the old
 * certificates stay in force. */
int tls_net_reload(struct tls_net *net, struct error *err);
/* The same with other files. */
int tls_net_use(struct tls_net *net, const struct tls_files *files, struct error *err);
/* Checks that other nodes will accept this node's certificate when they dial `host`. WEIR_ECONFIG,
 * with the reason, if not. */
int tls_net_suits(const struct tls_net *net, const char *host, struct error *err);
/* Whether the certificate is for this name or numeric address. */
bool tls_net_names(const struct tls_net *net, const char *host);
bool tls_net_is_self_signed(const struct tls_net *net);
/* When the certificate expires, or its authority in `ca` if that is earlier; Unix time. */
int64_t tls_net_ends_s(const struct tls_net *net);
/* When both have become valid. */
int64_t tls_net_begins_s(const struct tls_net *net);
/* How long before tls_net_ends_s the operator is warned: a quarter of the lifetime, so that a
 * renewal at a third comes first, and at most two weeks. A certificate of over five years is renewed
 * by hand, and gets 90 days. */
int64_t tls_net_warning_s(const struct tls_net *net);
/* Records that a stream sends under one key, instead of TLS_KEY_RECORDS. */
void tls_net_set_key_records(struct tls_net *net, uint32_t n);
/* Listeners and streams must be closed. May be NULL. */
void tls_net_free(struct tls_net *net);
struct env *tls_net_env(struct tls_net *net);
/* `env` is a result of tls_net_env. */
const struct tls_net *tls_net_of(struct env *env);

/* Lets a listener between nodes also accept guests: clients without a certificate. It calls `admits`
 * with its data before each handshake. No effect on a listener of another env. */
void tls_listener_admit_guests(struct env_listener *listener, bool (*admits)(void *data));
/* `cb` gets the listener's data and the cause of each failed handshake, unless the client has sent
 * nothing. It must not close the listener. No effect on a listener of another env. */
typedef void (*tls_failure_cb)(void *data, const char *peer, const char *reason);
void tls_listener_on_failure(struct env_listener *listener, tls_failure_cb cb);
/* False for a stream of another env. */
bool tls_stream_is_guest(const struct env_stream *stream);

#endif
