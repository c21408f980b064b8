/* Functions of store.c for the store's other files. */
#ifndef STORE_INNER_H
#define STORE_INNER_H

#include "store/store.h"

/* Closes the files of a broadcast, drops it from memory, and returns its folder. WEIR_EINVAL,
 * WEIR_ECLOSED, WEIR_EBUSY: requests for it are in flight. */
int store_forget(struct store *store, const char *broadcast, char *ret_path, size_t size);
#define STORE_PATH_MAX       1024
#define STORE_SUSPECT_SUFFIX "~"
void store_folder(const struct store *store, const char *broadcast, char ret_path[STORE_PATH_MAX]);
/* These two on any thread. */
struct env *store_env(const struct store *store);
const char *store_dir(const struct store *store);
bool store_is_closing(const struct store *store);
/* For env_call_start, for an object that can be packed. All objects of a pack share it, so a pack
 * needs no lock. */
uint64_t store_pack_key(const char *object);
/* Keeps the store open until store_release. */
struct env *store_retain(struct store *store);
void store_release(struct store *store);

#endif
