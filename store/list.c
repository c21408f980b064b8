/* Lists the files of a broadcast, and then the objects of its packs. It reads one pack at a time:
 * live parts need the io threads, too. */
#include <string.h>

#include "base/bytes.h"
#include "base/text/strbuf.h"
#include "store/pack.h"

static void list_next_pack(struct store_list *list, int status);

/* A pack that can't be read may have any of its objects. */
static int run_pack(struct env_call *call)
{
    struct store_list *list = call->data;
    struct media_pack pack;
    int rc = media_pack_open(store_env(list->store), store_dir(list->store), list->object,
                             PACK_EXISTING, &pack);
    if (rc == WEIR_ENOTFOUND) {
        return 0;
    }
    if (rc == 0) {
        media_pack_close(&pack);
    }
    struct media_pack_name name;
    unsigned first = 0;
    (void)media_pack_name_of(list->object, &name, &first);
    for (unsigned i = 0; i < PACK_SLOTS; i++) {
        char object[STORE_OBJECT_NAME_MAX + 1];
        if (rc == 0 && !media_pack_may_have(&pack, i)) {
            continue;
        }
        media_pack_name_object(&name, i, object);
        const char *file = strchr(object, '/') + 1;
        bytes_put(list->names, file, strlen(file) + 1);
    }
    return bytes_error(list->names);
}

static void on_pack_listed(struct env_call *call, int status)
{
    list_next_pack(call->data, status);
}

/* Advances to the next pack, and sets `object`. */
static bool find_pack(struct store_list *list)
{
    const char *broadcast = strrchr(list->path, '/') + 1;
    while (list->at < list->names->len) {
        const char *file = (const char *)list->names->data + list->at;
        size_t len = strlen(file);
        list->at += len + 1;
        if (media_pack_is_file_name(file) &&
            str_format(list->object, sizeof(list->object), "%s/%.*s", broadcast,
                       (int)(len - strlen(PACK_SUFFIX)), file) &&
            store_can_pack(list->object)) {
            return true;
        }
    }
    return false;
}

static void list_next_pack(struct store_list *list, int status)
{
    struct store *s = list->store;
    if (status == 0 && list->listing == STORE_LIST_ALL && find_pack(list)) {
        env_call_start(store_env(s), store_pack_key(list->object), &list->call, run_pack,
                       on_pack_listed);
        return;
    }
    list->cb(list, status);
    store_release(s);
}

static void on_files_listed(struct env_io *io, int status)
{
    list_next_pack(io->data, status);
}

void store_list_start(struct store *s, const char *broadcast, enum store_listing listing,
                      struct bytes *names, struct store_list *list,
                      void (*cb)(struct store_list *list, int status))
{
    store_folder(s, broadcast, list->path);
    list->store = s;
    list->cb = cb;
    list->names = names;
    list->listing = listing;
    list->at = names->len;
    list->io = (struct env_io){.data = list};
    list->call = (struct env_call){.data = list};
    env_dir_list_start(store_retain(s), list->path, names, &list->io, on_files_listed);
}
