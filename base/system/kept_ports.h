/* Listening TCP sockets that outlive the process, so that connections wait during a restart.
 * systemd holds them, either for a socket unit or in the service's file descriptor store.
 *
 * The state belongs to the process. Nothing has an effect before kept_ports_start. Real env only;
 * any thread. */
#ifndef BASE_SYSTEM_KEPT_PORTS_H
#define BASE_SYSTEM_KEPT_PORTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

/* Takes what systemd has passed. Call it before other threads or processes start. */
void kept_ports_start(void);
/* From now on, exactly the open sockets of these ports are stored. */
void kept_ports_store(const uint16_t *ports, size_t n);
/* Refuses the connections of stored sockets that this process has not taken. */
void kept_ports_drop_unused(void);
/* True if an open socket of that port outlives the process. */
bool kept_ports_has(uint16_t port);

/* --- For code that opens listening sockets --- */

/* A passed socket for that address, which the caller then owns; -1: none. A stored one for another
 * address of the port is dropped, because it would prevent the bind. */
int kept_ports_take(const struct sockaddr_storage *address);
/* For each socket that listens. Repeated calls are fine. */
void kept_ports_note(int fd);
/* Before any listening socket is closed. */
void kept_ports_forget(int fd);

#endif
