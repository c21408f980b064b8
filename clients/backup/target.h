/* Where a backup is: a folder or an S3 bucket. Files are written whole, and are durable when the
 * call returns. Calls block; a bucket runs the loop meanwhile. Errors name the file.
 *
 * A request to a bucket takes long, so work can also run in the background. A folder does such work
 * at once. */
#ifndef CLIENTS_BACKUP_TARGET_H
#define CLIENTS_BACKUP_TARGET_H

#include <signal.h>

#include "base/bytes.h"
#include "base/env.h"
#include "base/list.h"
#include "config/config.h"

#define TARGET_NAME_MAX  128 /* of a file, with its folders */
#define TARGET_BELOW_MAX 24  /* of the folder of target_open_below */
#define TARGET_TEXT_MAX  768
/* What one caller keeps in the background. A larger file is alone there. */
#define TARGET_WINDOW_FILES 128
#define TARGET_WINDOW_BYTES (64U << 20)

struct target_options {
    /* A folder, https://HOST/BUCKET/FOLDER, or s3://BUCKET/FOLDER. */
    const char *location;
    struct env *env; /* for a bucket, that of the blocking client */
    /* Its s3.* apply where the AWS_ variables are not set. May be NULL. */
    const struct config *config;
};

struct target;
/* Creates nothing. WEIR_EINVAL: the location is malformed, or credentials are missing. */
int target_open(const struct target_options *options, struct target **ret_target,
                struct error *err);
/* A folder of `t` as a target, with a lock of its own. It uses the connections of `t`, is
 * interrupted with it, and must be closed before it. */
int target_open_below(struct target *t, const char *folder, struct target **ret_target,
                      struct error *err);
/* Releases the lock. NULL is allowed. */
void target_close(struct target *t);
/* The path or URL of a file, for messages; "" names the target. Valid until the next call. */
const char *target_path(struct target *t, const char *name);

/* Replaces the contents of `out` with `size` bytes from `position`, or fewer at the file's end.
 * Size 0: the whole file. WEIR_ENOTFOUND; WEIR_ETOOBIG: more than out->max. */
int target_get(struct target *t, const char *name, uint64_t position, uint64_t size,
               struct bytes *out, struct error *err);
/* Replaces the file atomically. */
int target_put(struct target *t, const char *name, const void *data, size_t len, struct error *err);
/* An absent file is fine. */
int target_delete(struct target *t, const char *name, struct error *err);
/* The files in a folder, which may be absent. cb gets names with the folder, and must not call the
 * target. */
typedef int (*target_list_cb)(void *data, const char *name);
int target_list(struct target *t, const char *folder, target_list_cb cb, void *data,
                struct error *err);
/* The same for the names that follow `after`. */
int target_list_after(struct target *t, const char *folder, const char *after, target_list_cb cb,
                      void *data, struct error *err);
/* WEIR_ENOSPC if the target is known to have less free space. */
int target_require_room(struct target *t, uint64_t bytes, struct error *err);
/* Removes a folder if it is empty. */
void target_prune(struct target *t, const char *folder);
/* Makes this process the only writer, and creates the folder. Call it again before each change of
 * the manifest: a bucket's lock is a lease. WEIR_EBUSY: another process has it. */
int target_lock(struct target *t, struct error *err);
/* Lets another process lock it; this one may still read. A bucket's lease is left to expire. */
void target_unlock(struct target *t);

/* A bucket's requests wait for minutes while it fails, unless this is set to false. */
void target_set_waiting(struct target *t, bool waits);
/* From now on, a call that does not end soon fails with WEIR_ECLOSED. A signal handler sets
 * `interrupted` instead. */
void target_interrupt(struct target *t);

/* --- In the background --- */

/* These wait only while the window is full. The calls above wait for all of them. After an upload
 * has failed, everything but deletions fails alike until target_reset. So no manifest can name a
 * file that is not stored. `data` is copied. */
int target_put_start(struct target *t, const char *name, const void *data, size_t len,
                     struct error *err);
int target_delete_start(struct target *t, const char *name, struct error *err);
/* Waits for them, and returns the first failure. */
int target_flush(struct target *t, struct error *err);
/* Waits for them, and forgets failures. */
void target_reset(struct target *t);

/* A hint that target_get will need this file, of about that size. It stays in memory until it is
 * read whole, until target_put, or until two windows of later ones replace it. */
void target_prefetch(struct target *t, const char *name, uint64_t size);

enum target_verb { TARGET_GET, TARGET_PUT, TARGET_DELETE, TARGET_LIST };
/* One operation. It must not move between its start and its end. */
struct target_job {
    enum target_verb verb;
    char name[TARGET_NAME_MAX];
    uint64_t position, size; /* GET, as for target_get; PUT: `size` bytes of `contents` */
    struct bytes *out;       /* GET; empty */
    const void *contents;    /* needed only during target_start */
    /* LIST. `listed` must not call the target. A non-zero result becomes the job's status. */
    char after[TARGET_NAME_MAX]; /* only later names; may be empty */
    bool needs_sizes;
    int (*listed)(void *data, const char *name, uint64_t size);
    void *data;
    /* The result */
    bool done;
    int status;
    struct error error; /* code 0: `listed` has set the status */
    void *impl;
};
/* It is not ordered with other work in the background. */
void target_start(struct target *t, struct target_job *job);
/* Returns the job's status. */
int target_wait(struct target *t, struct target_job *job, struct error *err);
/* Harmless for a job that is done. */
void target_cancel(struct target *t, struct target_job *job);

/* --- For the two implementations --- */

struct target_ops {
    void (*start)(struct target *t, struct target_job *job);
    /* These two are NULL if `start` completes each job. */
    void (*wait)(struct target *t, struct target_job *job);
    void (*cancel)(struct target_job *job);
    /* These three may be NULL. */
    void (*unlock)(struct target *t);
    int (*require_room)(struct target *t, uint64_t bytes, struct error *err);
    void (*prune)(struct target *t, const char *folder);
    int (*lock)(struct target *t, struct error *err);
    struct target *(*new_below)(struct target *t, const char *folder); /* NULL: no memory */
    void (*close)(struct target *t);
};
struct target_queue {
    struct list jobs; /* oldest first */
    size_t n;
    uint64_t bytes;
};
struct target {
    const struct target_ops *ops;
    struct env *env;
    bool remote;                /* a write that has failed may still take effect */
    char root[CONFIG_PATH_MAX]; /* without a last slash */
    char path[TARGET_TEXT_MAX];
    bool waits;
    volatile sig_atomic_t interrupted;
    struct target_queue writes, prefetched;
    struct error failed_upload; /* code 0: none */
};
void target_init(struct target *t, const struct target_ops *ops, struct env *env);
int target_folder_open(const struct target_options *options, struct target **ret_target,
                       struct error *err);
int target_bucket_open(const struct target_options *options, struct target **ret_target,
                       struct error *err);

#endif
