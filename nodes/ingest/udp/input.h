/* A UDP port for encoders. The node binds it, and one sandboxed process reads it
 * (media/input/wire.h). The process is not trusted, and is started again when it ends. This passes
 * on media and ends; a protocol adds how its encoders begin. Loop thread. */
#ifndef NODES_INGEST_UDP_INPUT_H
#define NODES_INGEST_UDP_INPUT_H

#include "base/address.h"
#include "base/metrics.h"
#include "media/input/wire.h"
#include "nodes/ingest/publisher.h"
#include "nodes/runtime/children/child.h"

struct udp_input;

/* Embedded in the protocol's own struct, or used alone. */
struct udp_caller {
    struct publisher base;
    struct udp_input *input; /* NULL: hung up */
    struct list link;
    struct share_slot slot;
    uint32_t id;
    bool is_accepted, is_patient;
    char peer[ADDRESS_TEXT_MAX];
};

struct udp_protocol {
    enum child_kind kind;
    const char *listening_event, *failed_event;
    struct metric *const *restarts;
    void (*started)(struct udp_input *in); /* may be NULL */
    /* Any message but media and CLOSE. `caller` NULL: its id is not in use. */
    void (*message)(struct udp_input *in, struct udp_caller *caller, const struct input_message *m);
};

struct udp_input {
    struct node *node;
    const struct udp_protocol *protocol;
    const struct config_address *address;
    publisher_seat_cb seat;
    void *seat_data;
    int listener_fd; /* above 0: the process gets it too, and the input closes it */

    int socket_fd;
    uint64_t process_id; /* random; each process has another */
    struct child child;
    struct list callers;
    struct shares slots;
    enum {
        UDP_UNUSED, /* no caller waits for a packet */
        UDP_USED,
        UDP_STOPPING, /* the process has got STOP */
    } state;
};

/* `options` has the members up to `listener_fd`, which a failure closes too. */
int udp_input_new(const struct udp_input *options, struct udp_input **ret_input, struct error *err);
/* While the node stops. It ends the process once that has told all callers of their end. Call it
 * until it returns true. May be NULL. */
bool udp_input_stop(struct udp_input *in);
/* After its sessions. May be NULL. */
void udp_input_free(struct udp_input *in);
/* NULL: there is none. */
struct udp_caller *udp_input_find(struct udp_input *in, uint32_t id);
/* Gives a session to a caller with its ops, id and peer. `account` is "" unless the caller may
 * stream. False: it was closed and freed. */
bool udp_input_seat(struct udp_input *in, struct udp_caller *caller, const char *account);

/* For publisher_ops. */
int udp_caller_accept(struct publisher *base, struct error *err);
/* The text is dropped: neither protocol can carry it. */
void udp_caller_abort(struct publisher *base, const char *text);
const char *udp_caller_peer(struct publisher *base);
void udp_caller_hang_up(struct publisher *base);

#endif
