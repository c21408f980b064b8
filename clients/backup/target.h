/* Where a backup is: a folder or an S3 bucket. Files are written whole, and are durable when the
 * call returns. Calls block; a bucket runs the loop meanwhile. Errors name the file. */
#ifndef CLIENTS_BACKUP_TARGET_H
#define CLIENTS_BACKUP_TARGET_H

#include "base/bytes.h"
#include "base/env_loop.h"
#include "config/config.h"

#define TARGET_NAME_MAX 128 /* of a file, with its folders */
#define TARGET_TEXT_MAX 768

struct target_options {
    /* A folder, https://HOST/BUCKET/FOLDER, or s3://BUCKET/FOLDER. */
    const char *location;
    struct env *env;
    struct env_loop *loop; /* of `env`; only a bucket needs it */
    /* A bucket's credentials are AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION, and the
     * server of s3:// is AWS_ENDPOINT_URL. Without them, s3.* of this one apply. May be NULL. */
    const struct config *config;
};

struct target;
/* Creates nothing. WEIR_EINVAL: the location is malformed, or credentials are missing. */
int target_open(const struct target_options *options, struct target **ret_target,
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
/* The files in a folder, which may be absent. cb gets names with the folder. */
typedef int (*target_list_cb)(void *data, const char *name);
int target_list(struct target *t, const char *folder, target_list_cb cb, void *data,
                struct error *err);
/* WEIR_ENOSPC if the target is known to have less free space. */
int target_require_room(struct target *t, uint64_t bytes, struct error *err);
/* Removes a folder if it is empty. */
void target_prune(struct target *t, const char *folder);
/* Makes this process the only writer, and creates the folder. Call it again before each change of
 * the manifest: a bucket's lock is a lease. WEIR_EBUSY: another process has it. */
int target_lock(struct target *t, struct error *err);

/* For the two implementations. */
struct target_ops {
    int (*get)(struct target *t, const char *name, uint64_t position, uint64_t size,
               struct bytes *out, struct error *err);
    int (*put)(struct target *t, const char *name, const void *data, size_t len, struct error *err);
    int (*remove)(struct target *t, const char *name, struct error *err);
    int (*list)(struct target *t, const char *folder, target_list_cb cb, void *data,
                struct error *err);
    /* These two may be NULL. */
    int (*require_room)(struct target *t, uint64_t bytes, struct error *err);
    void (*prune)(struct target *t, const char *folder);
    int (*lock)(struct target *t, struct error *err);
    void (*close)(struct target *t);
};
struct target {
    const struct target_ops *ops;
    struct env *env;
    bool remote;                /* a write that has failed may still take effect */
    char root[CONFIG_PATH_MAX]; /* without a last slash */
    char path[TARGET_TEXT_MAX];
};
int target_folder_open(const struct target_options *options, struct target **ret_target,
                       struct error *err);
int target_bucket_open(const struct target_options *options, struct target **ret_target,
                       struct error *err);

#endif
