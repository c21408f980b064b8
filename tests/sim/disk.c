/* A machine's disk: contents, names, and the durable part of both.
 *
 * A write is durable after a sync of its file, a name after a sync of its directory. Unsynced
 * changes survive a power loss in part: of writes each 512-byte sector by itself, of sizes and of a
 * directory's names a prefix, as with journaling file systems. A failed sync drops its changes, as
 * on Linux: the page cache still shows them, a power loss deletes them. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/system/files.h"
#include "sim.h"

#define SECTOR 512u

struct change {
    struct list link;
    bool resize; /* to `at`; else n bytes at `at` */
    uint64_t at;
    size_t n;
    uint8_t data[];
};

struct name {
    struct inode *now, *durable; /* NULL: none */
    char path[];
};

struct name_change {
    struct list link;
    struct name *name;
    struct inode *inode;
};

void disk_init(struct disk *d, uint64_t capacity)
{
    *d = (struct disk){.capacity = capacity, .slow = 1};
    list_init(&d->inodes);
    list_init(&d->journal);
}

/* --- Contents --- */

static void content_resize(struct content *c, size_t size)
{
    if (size > c->room) {
        c->room = size < 2 * c->room ? 2 * c->room : size;
        c->data = realloc(c->data, c->room);
        if (c->data == NULL) {
            abort();
        }
    }
    if (size > c->size) {
        memset(c->data + c->size, 0, size - c->size);
    }
    c->size = size;
}

static void content_write(struct content *c, const void *data, size_t n, uint64_t at)
{
    if (at + n > c->size) {
        content_resize(c, at + n);
    }
    if (n > 0) {
        memcpy(c->data + at, data, n);
    }
}

struct inode *disk_inode_new(struct disk *d)
{
    struct inode *inode = sim_alloc(sizeof(*inode));
    list_init(&inode->changes);
    list_push_back(&d->inodes, &inode->link);
    return inode;
}

static struct change *change_add(struct inode *inode, bool resize, uint64_t at, size_t n)
{
    struct change *c = sim_alloc(sizeof(*c) + n);
    c->resize = resize;
    c->at = at;
    c->n = n;
    list_push_back(&inode->changes, &c->link);
    return c;
}

static bool touches_bad_block(const struct inode *inode, uint64_t at, size_t n)
{
    return at < inode->bad_end && at + n > inode->bad_end - FILE_BLOCK_BYTES;
}

bool inode_is_readable(const struct inode *inode, uint64_t at, size_t n)
{
    return !touches_bad_block(inode, at, n);
}

bool inode_is_writable(const struct inode *inode, uint64_t at, size_t n)
{
    return !touches_bad_block(inode, at, n) || (at <= inode->bad_end - FILE_BLOCK_BYTES &&
                                                at + n >= MIN(inode->bad_end, inode->now.size));
}

void inode_write(struct inode *inode, const void *data, size_t n, uint64_t at)
{
    if (touches_bad_block(inode, at, n) && inode_is_writable(inode, at, n)) {
        inode->bad_end = 0;
    }
    content_write(&inode->now, data, n, at);
    struct change *c = change_add(inode, false, at, n);
    if (n > 0) {
        memcpy(c->data, data, n);
    }
}

void inode_resize(struct inode *inode, uint64_t size)
{
    if (size + FILE_BLOCK_BYTES <= inode->bad_end) {
        inode->bad_end = 0;
    }
    content_resize(&inode->now, size);
    (void)change_add(inode, true, size, 0);
}

void inode_forget(struct inode *inode)
{
    for (struct list *it; (it = list_pop(&inode->changes)) != NULL;) {
        free(list_entry(it, struct change, link));
    }
}

void inode_sync(struct inode *inode)
{
    LIST_FOREACH(it, &inode->changes)
    {
        const struct change *c = list_entry(it, struct change, link);
        if (c->resize) {
            content_resize(&inode->durable, c->at);
        } else {
            content_write(&inode->durable, c->data, c->n, c->at);
        }
    }
    inode_forget(inode);
}

/* --- Names --- */

/* Position of the path, or where to insert it. */
static size_t name_place(const struct disk *d, const char *path)
{
    size_t low = 0, high = d->n_names;
    while (low < high) {
        size_t mid = (low + high) / 2;
        if (strcmp(d->names[mid]->path, path) < 0) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    return low;
}

static struct name *name_get(struct disk *d, const char *path, bool make)
{
    size_t at = name_place(d, path);
    if (at < d->n_names && strcmp(d->names[at]->path, path) == 0) {
        return d->names[at];
    }
    if (!make) {
        return NULL;
    }
    if (d->n_names == d->names_room) {
        d->names_room = d->names_room == 0 ? 64 : d->names_room * 2;
        d->names = realloc(d->names, d->names_room * sizeof(struct name *));
        if (d->names == NULL) {
            abort();
        }
    }
    struct name *n = sim_alloc(sizeof(*n) + strlen(path) + 1);
    memcpy(n->path, path, strlen(path) + 1);
    memmove(d->names + at + 1, d->names + at, (d->n_names - at) * sizeof(struct name *));
    d->names[at] = n;
    d->n_names++;
    return n;
}

struct inode *disk_find(struct disk *d, const char *path)
{
    struct name *n = name_get(d, path, false);
    return n != NULL ? n->now : NULL;
}

void disk_set_name(struct disk *d, const char *path, struct inode *inode)
{
    struct name *n = name_get(d, path, true);
    struct name_change *c = sim_alloc(sizeof(*c));
    n->now = inode;
    c->name = n;
    c->inode = inode;
    list_push_back(&d->journal, &c->link);
}

static struct inode *copy_inode(struct disk *to, const struct inode *from)
{
    struct inode *inode = disk_inode_new(to);
    inode_write(inode, from->now.data, from->now.size, 0);
    inode_sync(inode);
    return inode;
}

void disk_copy(struct disk *to, const struct disk *from)
{
    for (size_t i = 0; i < from->n_names; i++) {
        const struct name *n = from->names[i];
        if (n->now != NULL) {
            disk_set_name(to, n->path, copy_inode(to, n->now));
        }
    }
}

/* The part of a path after its directory, if that is `dir`; else NULL. */
static const char *name_in(const char *path, const char *dir)
{
    size_t n = strlen(dir);
    if (strncmp(path, dir, n) != 0 || path[n] != '/' || strchr(path + n + 1, '/') != NULL) {
        return NULL;
    }
    return path + n + 1;
}

void disk_names_sync(struct disk *d, const char *dir)
{
    LIST_FOREACH_SAFE(it, nx, &d->journal)
    {
        struct name_change *c = list_entry(it, struct name_change, link);
        if (name_in(c->name->path, dir) != NULL) {
            c->name->durable = c->inode;
            list_remove(it);
            free(c);
        }
    }
}

static bool has_prefix(const struct disk *d, size_t i, const char *prefix)
{
    return i < d->n_names && strncmp(d->names[i]->path, prefix, strlen(prefix)) == 0;
}

int disk_walk(struct disk *d, const char *dir, disk_name_cb cb, void *data)
{
    char name[NAME_MAX + 1] = "";
    int rv = 0;
    for (size_t i = name_place(d, dir); has_prefix(d, i, dir) && rv == 0; i++) {
        const char *rest = d->names[i]->path + strlen(dir);
        if (d->names[i]->now == NULL || rest[0] != '/') {
            continue;
        }
        size_t len = strcspn(rest + 1, "/");
        if (len != strlen(name) || strncmp(name, rest + 1, len) != 0) {
            (void)snprintf(name, sizeof(name), "%.*s", (int)len, rest + 1);
            rv = cb(data, name);
        }
    }
    return rv;
}

static int stop_walk(void *data, const char *name)
{
    (void)data;
    (void)name;
    return 1;
}

bool disk_has_folder(struct disk *d, const char *dir)
{
    return disk_walk(d, dir, stop_walk, NULL) != 0;
}

static void move_name(struct disk *d, struct name *from, struct name *to)
{
    to->now = from->now;
    to->durable = from->durable;
    from->now = from->durable = NULL;
    LIST_FOREACH(it, &d->journal)
    {
        struct name_change *c = list_entry(it, struct name_change, link);
        c->name = c->name == from ? to : c->name;
    }
}

void disk_rename_folder(struct disk *d, const char *from, const char *to)
{
    char path[PATH_MAX];
    for (size_t i = name_place(d, from); has_prefix(d, i, from); i++) {
        struct name *old = d->names[i];
        if (old->path[strlen(from)] == '/') {
            (void)snprintf(path, sizeof(path), "%s%s", to, old->path + strlen(from));
            move_name(d, old, name_get(d, path, true));
            i = name_place(d, old->path); /* the new name may precede it */
        }
    }
}

uint64_t disk_used(const struct disk *d)
{
    uint64_t used = 0;
    for (size_t i = 0; i < d->n_names; i++) {
        used += d->names[i]->now != NULL ? d->names[i]->now->now.size : 0;
    }
    return used;
}

/* --- Power --- */

/* Each sector has arrived with a chance of `of_16` in 16. */
static void tear_write(struct inode *inode, const struct change *c, unsigned of_16)
{
    for (uint64_t from = c->at, end = c->at + c->n; from < end;) {
        uint64_t to = (from / SECTOR + 1) * SECTOR;
        to = to < end ? to : end;
        if (sim_below(16) < of_16) {
            content_write(&inode->durable, c->data + (from - c->at), to - from, from);
        }
        from = to;
    }
}

static void tear_inode(struct inode *inode, unsigned of_16)
{
    bool sizes = true;
    LIST_FOREACH(it, &inode->changes)
    {
        const struct change *c = list_entry(it, struct change, link);
        if (!c->resize) {
            tear_write(inode, c, of_16);
        } else if (sizes && (sizes = sim_below(16) < of_16)) {
            content_resize(&inode->durable, c->at);
        }
    }
}

/* Keeps a prefix of each directory's journal entries. Directories are independent of each other. */
static void tear_names(struct disk *d, unsigned of_16)
{
    while (!list_empty(&d->journal)) {
        struct name_change *first = list_entry(d->journal.next, struct name_change, link);
        const char *slash = strrchr(first->name->path, '/');
        size_t n = (size_t)(slash - first->name->path);
        char *dir = sim_alloc(n + 1);
        bool lasting = true;
        memcpy(dir, first->name->path, n);
        LIST_FOREACH_SAFE(it, nx, &d->journal)
        {
            struct name_change *c = list_entry(it, struct name_change, link);
            if (name_in(c->name->path, dir) == NULL) {
                continue;
            }
            lasting = lasting && sim_below(16) < of_16;
            if (lasting) {
                c->name->durable = c->inode;
            }
            list_remove(it);
            free(c);
        }
        free(dir);
    }
}

void disk_power_loss(struct disk *d)
{
    static const unsigned chances[] = {0, 4, 12, 15, 16};
    unsigned of_16 = chances[sim_below(5)];
    tear_names(d, of_16);
    LIST_FOREACH(it, &d->inodes)
    {
        struct inode *inode = list_entry(it, struct inode, link);
        tear_inode(inode, of_16);
        inode_forget(inode);
        content_resize(&inode->now, 0);
        content_write(&inode->now, inode->durable.data, inode->durable.size, 0);
        inode->locked = false;
    }
    for (size_t i = 0; i < d->n_names; i++) {
        d->names[i]->now = d->names[i]->durable;
    }
}

/* --- Damage --- */

static bool is_segment(const struct name *name)
{
    const char *suffix = strrchr(name->path, '.');
    return suffix != NULL && strcmp(suffix, ".log") == 0;
}

static struct name *any_name(struct disk *d, bool but_no_segment)
{
    struct name *found = NULL;
    unsigned n = 0;
    for (size_t i = 0; i < d->n_names; i++) {
        struct name *name = d->names[i];
        const bool may_take = name->now != NULL && !(but_no_segment && is_segment(name));
        if (may_take && name->now->now.size > 0 && sim_one_in(++n)) {
            found = name;
        }
    }
    return found;
}

const char *disk_any_file(struct disk *d, bool but_no_segment)
{
    const struct name *name = any_name(d, but_no_segment);
    return name != NULL ? name->path : NULL;
}

/* Mostly a block with data: the rest of a reserved file is seldom read. */
void inode_spoil(struct inode *inode)
{
    size_t used = inode->now.size;
    while (used > 1 && inode->now.data[used - 1] == 0) {
        used--;
    }
    const uint64_t at = sim_below(sim_one_in(4) ? inode->now.size : used);
    if (inode->bad_end == 0) {
        inode->bad_end = (at / FILE_BLOCK_BYTES + 1) * FILE_BLOCK_BYTES;
    }
}

/* Sets the content both on the platter and in the cache. */
static void set_content(struct inode *inode, size_t size)
{
    inode_resize(inode, size);
    inode_forget(inode);
    content_resize(&inode->durable, 0);
    content_write(&inode->durable, inode->now.data, size, 0);
}

void disk_damage(struct disk *d, bool but_no_segment)
{
    struct name *name = any_name(d, but_no_segment);
    if (name == NULL) {
        return;
    }
    struct content *c = &name->now->now;
    uint64_t at = sim_below(c->size);
    switch (sim_below(8)) {
    case 0:
        sim_say("%s is cut to %llu bytes", name->path, (unsigned long long)at);
        set_content(name->now, at);
        break;
    case 1:
        sim_say("%s is removed", name->path);
        disk_set_name(d, name->path, NULL);
        name->durable = NULL;
        break;
    default:
        sim_say("%s: a bit of byte %llu flips", name->path, (unsigned long long)at);
        c->data[at] = (uint8_t)(c->data[at] ^ 1u << sim_below(8));
        set_content(name->now, c->size);
        break;
    }
}

void disk_replace(struct disk *d, const struct disk *from, const char *prefix)
{
    LIST_FOREACH_SAFE(it, nx, &d->journal)
    {
        struct name_change *c = list_entry(it, struct name_change, link);
        if (strncmp(c->name->path, prefix, strlen(prefix)) == 0) {
            list_remove(it);
            free(c);
        }
    }
    for (size_t i = name_place(d, prefix); has_prefix(d, i, prefix); i++) {
        d->names[i]->now = d->names[i]->durable = NULL;
    }
    for (size_t i = name_place(from, prefix); has_prefix(from, i, prefix); i++) {
        const struct name *source = from->names[i];
        if (source->now != NULL) {
            struct name *name = name_get(d, source->path, true);
            name->now = name->durable = copy_inode(d, source->now);
        }
    }
}

void disk_wipe(struct disk *d)
{
    for (size_t i = 0; i < d->n_names; i++) {
        struct name *name = d->names[i];
        name->now = name->durable = NULL;
    }
    for (struct list *it; (it = list_pop(&d->journal)) != NULL;) {
        free(list_entry(it, struct name_change, link));
    }
}
