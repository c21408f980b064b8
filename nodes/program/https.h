/* HTTPS and RTMPS of a node: the certificate, and how plain requests are redirected.
 *
 * The certificate is https.cert; else https/cert.pem in the data folder, which `weir https` obtains;
 * else a self-signed one, which browsers warn about. Changed files are read again within
 * TIMING_CERTIFICATE_CHECK, and on SIGHUP. Loop thread. */
#ifndef NODES_PROGRAM_HTTPS_H
#define NODES_PROGRAM_HTTPS_H

#include "net/tls.h"
#include "nodes/runtime/role.h"

struct https;
struct https_pair {
    char cert[CONFIG_PATH_MAX + 32], key[CONFIG_PATH_MAX + 32];
    bool is_stand_in;      /* the self-signed one that the node makes */
    bool replaces_damaged; /* the data folder has another one, which is unusable */
};

/* The files of the certificate for a start. The self-signed one replaces a damaged one of the data
 * folder, and is made if it is missing or damaged itself. */
int https_choose_pair(struct node *node, struct https_pair *ret_pair, struct error *err);
/* Opens the port for viewers and sets node->public_sockets. Without https= and rtmps= in the
 * node's line, *ret_https is NULL. */
int https_start(struct node *node, struct https **ret_https, struct error *err);
/* The same without a port, whatever the line has. Free *ret_https also after a failure. */
int https_open(struct node *node, struct https **ret_https, struct error *err);
/* cb runs whenever another certificate is in use. May be NULL. */
void https_on_change(struct https *https, void (*cb)(void *data), void *data);
void https_reload(struct https *https); /* may be NULL */
/* The filter that https_start sets for https.redirect. False: it has answered. */
bool https_redirect(const struct node *node, struct http_exchange *ex);
/* After the HTTP server and the roles have closed. May be NULL. */
void https_free(struct https *https);
/* The node has a port with TLS for viewers, encoders, or IRC or Kafka clients. */
bool https_is_used(const struct config *config);
/* NULL for NULL. */
const struct tls_net *https_net(const struct https *h);
/* Opens the certificate that https_start would use. *ret_net NULL: none, or it would make one. */
int https_open_certificate(struct env *env, const struct config *config, struct tls_net **ret_net,
                           struct error *err);

#endif
