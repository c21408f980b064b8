/* `weir srt`: the sandboxed process that receives all SRT streams of a node.
 *
 * It inherits the socket to its node (wire.h) and one bound UDP socket, and can open nothing else.
 * The main thread reads the node's messages, one thread accepts callers, and each accepted caller has
 * a thread. No byte of a stream is parsed before the node has accepted its key. */
#ifndef MEDIA_INPUT_SRT_RECEIVER_H
#define MEDIA_INPUT_SRT_RECEIVER_H

/* Exits when the node closes its socket. Returns an exit status if it can't start. */
int srt_receiver_main(unsigned long memory_bytes);

#endif
