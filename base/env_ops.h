/* The interface of an env implementation. Only implementations include this file: env_uv_*.c (real)
 * and test or simulated ones. Each operation has the contract of the function of the same name in
 * base/env.h. An implementation embeds these structs first in its own. */
#ifndef BASE_ENV_OPS_H
#define BASE_ENV_OPS_H

#include "base/env.h"
#include "base/scheduler.h"
#include "base/system/read_room.h"

struct env {
    const struct env_ops *ops;
    struct scheduler scheduler;
    bool is_encrypted;
};
struct env_file {
    struct env *env;
};
struct env_listener {
    struct env *env;
    void *data;
    uint16_t port;
};
#define ENV_PEER_MAX 160
struct env_stream {
    struct env *env;
    void *data;
    char peer[ENV_PEER_MAX];
    uint32_t descriptor; /* of an accepted connection; 0: unknown */
    env_room_cb room;    /* NULL: none */
};

enum env_io_kind {
    ENV_IO_WRITE,
    ENV_IO_READ,
    ENV_IO_ALLOCATE,
    ENV_IO_DIR_SYNC,
    ENV_IO_PATH_SIZE,
    ENV_IO_DIR_EMPTY,
    ENV_IO_DIR_LIST, /* into impl[2] */
};

struct env_ops {
    uint64_t (*now_ns)(struct env *env);
    int64_t (*wall_ms)(struct env *env);
    void (*random)(struct env *env, void *buf, size_t n);

    int (*timer_init)(struct env *env, struct env_timer *timer);
    void (*timer_start)(struct env_timer *timer, uint64_t delay_us);
    void (*timer_stop)(struct env_timer *timer);
    void (*timer_close)(struct env_timer *timer);
    /* The defer is linked into the list returned; the implementation empties it with
     * env_run_deferred. */
    struct list *(*deferred)(struct env *env);
    void (*post)(struct env *env, struct env_post *post, env_post_cb cb);

    int (*file_open)(struct env *env, const char *path, int flags, struct env_file **ret_file,
                     struct error *err);
    void (*file_close)(struct env_file *file);
    int (*file_size)(struct env_file *file, uint64_t *ret_size, struct error *err);
    int (*file_pread)(struct env_file *file, void *buf, size_t n, uint64_t offset, size_t *ret_n,
                      struct error *err);
    int (*file_pwrite)(struct env_file *file, const void *buf, size_t n, uint64_t offset,
                       struct error *err);
    int (*file_sync)(struct env_file *file, struct error *err);
    int (*file_truncate)(struct env_file *file, uint64_t size, struct error *err);
    int (*file_allocate)(struct env_file *file, uint64_t size, struct error *err);
    /* `file` is NULL for ENV_IO_DIR_x and ENV_IO_PATH_SIZE, `path` is NULL for the others. io->cb
     * and io->file are set. */
    void (*io_start)(struct env *env, struct env_file *file, const char *path, struct env_io *io,
                     enum env_io_kind kind);
    void (*file_wait)(struct env_file *file);
    /* base/env_call.h; all three may be NULL. io->data is the call. */
    void (*call_start)(struct env *env, uint64_t key, struct env_io *io);
    void (*file_uncache)(struct env_file *file, uint64_t end);
    int (*file_punch)(struct env_file *file, uint64_t offset, uint64_t n);
    /* May be NULL. */
    ssize_t (*file_write_blocks)(struct env_file *file, const struct iovec *iov, unsigned n,
                                 uint64_t offset);

    int (*dir_make)(struct env *env, const char *path, struct error *err);
    int (*dir_sync)(struct env *env, const char *path, struct error *err);
    int (*dir_list)(struct env *env, const char *path, env_dir_cb cb, void *data,
                    struct error *err);
    int (*dir_free_bytes)(struct env *env, const char *path, uint64_t *ret_bytes,
                          struct error *err);
    /* May be NULL */
    int (*dir_total_bytes)(struct env *env, const char *path, uint64_t *ret_bytes,
                           struct error *err);
    int (*rename)(struct env *env, const char *from, const char *to, struct error *err);
    int (*unlink)(struct env *env, const char *path, struct error *err);

    int (*listen)(struct env *env, const char *host, uint16_t port, env_accept_cb cb, void *data,
                  struct env_listener **ret_listener, struct error *err);
    void (*listener_close)(struct env_listener *listener);
    int (*connect)(struct env *env, const char *host, uint16_t port, env_connect_cb cb, void *data,
                   struct env_stream **ret_stream, struct error *err);
    /* base/system/socket_options.h; both may be NULL. */
    int (*connect_with_small_packets)(struct env *env, const char *host, uint16_t port,
                                      env_connect_cb cb, void *data, struct env_stream **ret_stream,
                                      struct error *err);
    int (*stream_send_small_packets)(struct env_stream *stream);
    void (*stream_read_start)(struct env_stream *stream, env_read_cb cb);
    void (*stream_read_stop)(struct env_stream *stream);
    /* May be NULL */
    void (*stream_read_now)(struct env_stream *stream, env_read_cb cb);
    void (*stream_send)(struct env_stream *stream, struct env_send *send, const struct iovec *iov,
                        unsigned n_iov);
    ssize_t (*stream_try_send)(struct env_stream *stream, const struct iovec *iov, unsigned n_iov);
    /* May be NULL */
    size_t (*stream_try_send_file)(struct env_stream *stream, const struct iovec *head,
                                   const struct env_file_part *part);
    size_t (*stream_queued_bytes)(const struct env_stream *stream);
    void (*stream_close)(struct env_stream *stream, env_close_cb cb, void *data);
    int (*stream_detach_fd)(struct env_stream *stream);
};

/* The memory for a stream's next read: its reader's, or the implementation's `buffer`. */
struct iovec env_stream_room(struct env_stream *stream, void *buffer, size_t size);
/* Runs the calls that are in the list now, but not the ones that they defer. */
void env_run_deferred(struct list *deferred);

#endif
