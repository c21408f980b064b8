/* The segment store of one node: objects on disk, each durable before its reference is committed.
 * An object is one segment (its parts joined), one init segment or one thumbnail. Live video that
 * is not durable yet is in store/held.h.
 *
 *   <data>/store/<first 2 hex of broadcast>/<broadcast>/<name>    plain bytes; CRC in the log
 *   <data>/store/<first 2 hex of broadcast>/<broadcast>/<name>~   empty: <name> must be checked
 *   <data>/store/<first 2 hex of broadcast>/<broadcast>/<name>.pack    store/pack_format.h
 *
 * Object names: "<16 hex broadcast>/<name>", name [a-z0-9_-][a-z0-9._-]{0,63} without ".pack" at
 * its end. An object behaves the same in a file of its own and in a pack. The newest bytes are
 * kept in memory (bounded) for readers. Readers see the bytes of a put only once they are durable.
 * Other nodes access the store at /internal/store/<object> (nodes/services/store_routes.h). Loop
 * thread only. Only store_open waits for the disk; all other work on it happens on env's io
 * threads. */
#ifndef STORE_H
#define STORE_H

#include "base/env_call.h"
#include "net/http.h"

#define STORE_OBJECT_NAME_MAX 81
#define STORE_PUT_MAX         (64u << 20) /* bytes of one put */
#define STORE_OBJECT_MAX      (1u << 30)  /* bytes of an object */
#define STORE_INFLIGHT_MAX    1024        /* disk requests; more are refused with WEIR_EBUSY */
#define STORE_FILES_IDLE_MAX  64          /* files kept open without a request */

struct store;

struct store_options {
    const char *dir;
    uint64_t cache_bytes_max; /* objects kept in memory; least recently used are dropped first */
    uint64_t free_bytes_min;  /* below it puts fail with WEIR_ENOSPC */
    uint64_t reserve_bytes;   /* above that, for live puts and for quiet ones, which repair */
};
int store_open(struct env *env, const struct store_options *options, struct store **ret_store,
               struct error *err);
/* Requests in flight complete first. */
void store_close(struct store *store, void (*cb)(void *data), void *data);

bool store_object_valid(const char *object);

/* Writes bytes at `position` of the object (created when absent) and fdatasyncs; repeating it with
 * the same bytes is harmless. `bytes` is referenced. Refused now: WEIR_EINVAL (name), WEIR_ETOOBIG,
 * WEIR_EBUSY, WEIR_ENOMEM. cb's status: 0, WEIR_ENOSPC, or an error of the disk. */
typedef void (*store_put_cb)(void *data, int status);
int store_put(struct store *store, const char *object, uint64_t position, struct http_body *bytes,
              store_put_cb cb, void *data, struct error *err);
/* Bytes [position, position + size) (size 0: to the end), from memory or disk. status 0 with a
 * borrowed body, WEIR_ENOTFOUND (also when the object is shorter, or being written there),
 * WEIR_EIO, or an error of its pack. Refused now: WEIR_EINVAL, WEIR_ETOOBIG, WEIR_EBUSY, WEIR_ENOMEM. */
typedef void (*store_get_cb)(void *data, int status, struct http_body *body);
int store_get(struct store *store, const char *object, uint64_t position, uint64_t size,
              store_get_cb cb, void *data, struct error *err);
/* The same from memory only, at once: the caller gets a reference, or NULL. */
struct http_body *store_cached(struct store *store, const char *object, uint64_t position,
                               uint64_t size);
/* Keeps bytes in memory that the caller has verified. Best effort. */
void store_cache_keep(struct store *store, const char *object, uint64_t position,
                      struct http_body *body);

/* --- For media replicas that are repaired in the background (nodes/maintenance/copies)
 *
 * A scan can't detect a file of full length with missing bytes. One cause is a put behind the end
 * of the file: a node that lost its disk gets the next part of a segment. The other is a put that
 * failed in the middle. Such an object is marked suspect, durably, from before the put until all of
 * it was checked: `<name>~`. */
struct store_scan {
    void *data;
    void (*cb)(struct store_scan *scan, int status);
    uint64_t size; /* out */
    bool suspect;  /* out */
    struct store *store;
    struct env_io io;
    struct env_call call;
    char object[STORE_OBJECT_NAME_MAX + 1];
    char path[1024];
};
/* Gets the size of an object, without reading it, off the loop. It also mends the table of the
 * object's pack. cb's status: 0, WEIR_ENOTFOUND (`suspect` is valid then, too), or an error of the
 * disk. Refused now: WEIR_ECLOSED, WEIR_EINVAL. */
int store_scan_start(struct store *store, const char *object, struct store_scan *scan,
                     void (*cb)(struct store_scan *scan, int status));
/* Not durable by itself: the object's next put makes the mark durable. Refused now, as is
 * store_remove: WEIR_ECLOSED, WEIR_EINVAL, WEIR_EBUSY, WEIR_ENOMEM. */
int store_suspect(struct store *store, const char *object, store_put_cb cb, void *data);
int store_trust(struct store *store, const char *object, store_put_cb cb, void *data);
/* As store_put and store_get, but without the cache: the disk is read, and nothing is kept. */
int store_put_quiet(struct store *store, const char *object, uint64_t position,
                    struct http_body *bytes, store_put_cb cb, void *data, struct error *err);
int store_get_quiet(struct store *store, const char *object, uint64_t position, uint64_t size,
                    store_get_cb cb, void *data, struct error *err);
/* Removes the object and its mark from memory and disk. WEIR_EBUSY: it is being written. cb's
 * status: 0, WEIR_ENOTFOUND, or an error of the disk. */
int store_remove(struct store *store, const char *object, store_put_cb cb, void *data);

/* --- Packs --- */

#define STORE_PACKED_MAX (32u << 20) /* bytes; a larger object would hold up an io thread */
bool store_can_pack(const char *object);
/* Moves an object from its own file into its pack. cb's status: 0, with its size in *ret_bytes;
 * WEIR_ENOTFOUND (it has no such file); WEIR_EBUSY (it is suspect); WEIR_ETOOBIG; WEIR_ENOSPC,
 * WEIR_ENOMEM or an error of the disk. It stays readable in any case. Refused now as
 * store_remove. */
int store_pack(struct store *store, const char *object, uint64_t *ret_bytes, store_put_cb cb,
               void *data);

/* --- Broadcasts --- */

/* Removes all objects of a broadcast (16 hex digits) from memory and disk, some files at a time.
 * cb's status: 0, or an error of the disk; the next call then removes the rest. Refused now:
 * WEIR_EINVAL, WEIR_ECLOSED, WEIR_EBUSY (requests for it are in flight). `erase` is the caller's
 * until cb. */
struct store_erase {
    void *data;
    void (*cb)(struct store_erase *erase, int status);
    struct store *store;
    struct env_io io;
    char path[1024];
};
int store_erase_start(struct store *store, const char *broadcast, struct store_erase *erase,
                      void (*cb)(struct store_erase *erase, int status));

/* Appends names to `names`, each with its NUL. `list` is the caller's until cb. */
enum store_listing {
    STORE_LIST_FILES, /* of the broadcast's folder */
    STORE_LIST_ALL,   /* then also the objects of which its packs may have bytes */
};
struct store_list {
    void *data;
    void (*cb)(struct store_list *list, int status);
    struct store *store;
    struct bytes *names;
    enum store_listing listing;
    size_t at; /* the next name that may be a pack */
    struct env_io io;
    struct env_call call;
    char object[STORE_OBJECT_NAME_MAX + 1]; /* the first one of that pack */
    char path[1024];
};
void store_list_start(struct store *store, const char *broadcast, enum store_listing listing,
                      struct bytes *names, struct store_list *list,
                      void (*cb)(struct store_list *list, int status));
/* cb runs after an object was created or packed, which a running listing may have missed. It must
 * not use the store. NULL: none. */
void store_watch(struct store *store, void (*cb)(void *data, const char *object), void *data);

/* Cluster-wide puts: on `media.replicas` of the channel's homes (store/homes.h), over PUT
 * /internal/store/<object>?position=N with the secret. When a node fails or is slow, the next one
 * is tried; a failed node is not chosen first for a while. When this node's own disk fails, others
 * replace it. status 0 with the names of the nodes that hold it; WEIR_EUNAVAILABLE when too few
 * could be reached, WEIR_ENOSPC when full disks were the reason. */
struct store_cluster;
struct config;
int store_cluster_new(struct env *env, struct store *local, struct http_client *http,
                      const struct config *config, struct store_cluster **ret_cluster,
                      struct error *err);
/* Open requests complete with WEIR_ECLOSED. */
void store_cluster_free(struct store_cluster *cluster);
#define STORE_NODES_MAX 8
typedef void (*store_replicate_cb)(void *data, int status, const char *const *nodes, unsigned n);
int store_replicate(struct store_cluster *cluster, const char *channel, const char *object,
                    uint64_t position, struct http_body *bytes, store_replicate_cb cb, void *data,
                    struct error *err);

struct bucket;
struct store_range {
    const char *channel; /* NULL: not known */
    const char *object;
    uint64_t position, size; /* size is never 0 here */
    bool has_crc;
    uint32_t crc32c;          /* of the whole range; bytes that fail it count as absent */
    const char *const *nodes; /* holders by the log; other homes are asked later */
    unsigned n_nodes;
    struct bucket *bucket; /* asked first if there are no holders; NULL: none */
    bool once;             /* it is not kept in memory */
    /* To repair a replica on this node's disk: only other nodes' disks are read, no request joins,
     * and nothing is kept or written here. WEIR_EUNAVAILABLE: a node that is up was silent. */
    bool quiet;
    const char *only; /* with quiet: only this node; NULL: all */
};
#define STORE_FETCHES_MAX 1024   /* different ranges at once; more are refused with WEIR_EBUSY */
#define STORE_WAITERS_MAX 262144 /* for all of them together */
/* From memory, own disk, or one of the nodes. Requests for the same range share one fetch. The
 * range is kept in memory. If this node's disk should have had it with that checksum and did not,
 * it is written there again. `range` is copied. */
int store_fetch(struct store_cluster *cluster, const struct store_range *range, store_get_cb cb,
                void *data, struct error *err);
/* Quiet fetches complete now, with WEIR_ECLOSED. */
void store_fetch_cancel_quiet(struct store_cluster *cluster);

#endif
