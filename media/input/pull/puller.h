/* `weir pull`: the sandboxed process that reads one camera or other source.
 *
 * It inherits the socket to its node (wire.h). For RTSP and SRT it also inherits one that the node
 * has connected. It can open nothing else, and ends with its first failure. */
#ifndef MEDIA_INPUT_PULL_PULLER_H
#define MEDIA_INPUT_PULL_PULLER_H

/* Returns an exit status if it can't start. */
int puller_main(unsigned long memory_bytes);

#endif
