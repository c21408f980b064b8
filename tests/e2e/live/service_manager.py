"""Runs a command with systemd's file descriptor store, as in sd_notify(3) and sd_listen_fds(3).

After the command has ended, SIGUSR1 starts it again. SIGTERM stops both. It prints each change.
"""
import ctypes
import fcntl
import os
import select
import signal
import socket
import sys

FIRST_FD = 3
PR_SET_PDEATHSIG = 1
ADDRESS = f"weir-test-{os.getpid()}"

store = []  # (name, descriptor)
requests = []


def run_command():
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    copies = [fcntl.fcntl(fd, fcntl.F_DUPFD_CLOEXEC, FIRST_FD + len(store)) for _, fd in store]
    for i, fd in enumerate(copies):
        os.dup2(fd, FIRST_FD + i)
    os.environ.update(
        NOTIFY_SOCKET=f"@{ADDRESS}",
        LISTEN_PID=str(os.getpid()),
        LISTEN_FDS=str(len(store)),
        LISTEN_FDNAMES=":".join(name for name, _ in store),
    )
    os.execv(sys.argv[1], sys.argv[1:])


def start():
    pid = os.fork()
    if pid == 0:
        run_command()
    print(f"manager: running {pid}", flush=True)
    return pid


def receive(notifications):
    text, fds, _, _ = socket.recv_fds(notifications, 4096, 1)
    fields = dict(line.split("=", 1) for line in text.decode().splitlines())
    if "FDSTOREREMOVE" in fields:
        for entry in [entry for entry in store if entry[0] == fields["FDNAME"]]:
            store.remove(entry)
            os.close(entry[1])
    elif "FDSTORE" in fields:
        os.set_inheritable(fds[0], False)
        store.append((fields["FDNAME"], fds[0]))
    print(f"manager: stored {len(store)}", flush=True)


def main():
    notifications = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    notifications.bind(f"\0{ADDRESS}")
    for number in (signal.SIGTERM, signal.SIGUSR1):
        signal.signal(number, lambda received, _: requests.append(received))
    pid = start()
    while signal.SIGTERM not in requests:
        if select.select([notifications], [], [], 0.05)[0]:
            receive(notifications)
        elif pid is not None and os.waitpid(pid, os.WNOHANG)[0] == pid:
            pid = None
            print("manager: running none", flush=True)
        elif pid is None and requests:
            requests.remove(signal.SIGUSR1)
            pid = start()
    if pid is not None:
        os.kill(pid, signal.SIGTERM)
        os.waitpid(pid, 0)


main()
