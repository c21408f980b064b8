/* `weir whip`: the sandboxed process that receives all WHIP streams of a node
 * (docs/internals/whip.md), and forwards the packets of stages. It inherits the socket to its node
 * (wire.h), one bound UDP socket and maybe a TCP listener. It never sees a stream key. One
 * thread. */
#ifndef MEDIA_INPUT_WHIP_RECEIVER_H
#define MEDIA_INPUT_WHIP_RECEIVER_H

/* Exits when the node closes its socket. Returns an exit status if it can't start. */
int whip_receiver_main(unsigned long memory_bytes);

#endif
