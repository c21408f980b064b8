/* Names and writes the files of pictures. A file has the plain bytes; the view has their checksum.
 *
 *   0000000000000FF2/K-NAME-OFFSET
 *
 *   FF      the lowest byte of NAME's CRC-32C; the folder's id is even, unlike a broadcast's
 *   K       p: a user's picture, a: artwork, e: an emote
 *   NAME    of the record
 *   OFFSET  of the record, in hex; so the bytes of a name never change */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/text/strbuf.h"
#include "nodes/services/pictures/priv.h"

#define WRITES_MAX  64
#define OFFSET_MASK ((UINT64_C(1) << 52) - 1) /* 13 digits fit behind the longest name */

static const char letters[] = "pae";
static const Weir__PrivateRecord__BodyCase kinds[] = {PRIVATE_BODY(PICTURE), PRIVATE_BODY(ARTWORK),
                                                      PRIVATE_BODY(EMOTE)};

struct file_write {
    struct pictures *pictures;
    char object[PICTURE_OBJECT_SIZE];
};

unsigned picture_folder_of(const char *name)
{
    return crc32c(0, name, strlen(name)) % PICTURE_FOLDERS;
}

void picture_folder_name(unsigned folder, char ret_name[PICTURE_FOLDER_SIZE])
{
    (void)snprintf(ret_name, PICTURE_FOLDER_SIZE, "%015x2", folder);
}

static char letter_of(Weir__PrivateRecord__BodyCase kind)
{
    size_t i = 0;
    while (i < sizeof(kinds) / sizeof(kinds[0]) && kinds[i] != kind) {
        i++;
    }
    return letters[i];
}

void picture_object(const struct picture_ref *ref, char ret_object[PICTURE_OBJECT_SIZE])
{
    char folder[PICTURE_FOLDER_SIZE];
    picture_folder_name(picture_folder_of(ref->name), folder);
    (void)snprintf(ret_object, PICTURE_OBJECT_SIZE, "%s/%c-%s-%" PRIx64, folder,
                   letter_of(ref->kind), ref->name, (uint64_t)ref->offset & OFFSET_MASK);
}

/* Sets only the kind and the name. False: this valid object is no picture. */
static bool parse_object(const char *object, struct picture_ref *ret_ref)
{
    const char *file = strchr(object, '/') + 1;
    const char *letter = memchr(letters, file[0], strlen(letters));
    if (letter == NULL || file[1] != '-') {
        return false;
    }
    ret_ref->kind = kinds[letter - letters];
    return str_copy_n(ret_ref->name, sizeof(ret_ref->name), file + 2, strcspn(file + 2, "-"));
}

bool picture_is_at_home(const struct pictures *p, const char *name)
{
    char owner[PRIVATE_NAME_MAX + 1];
    return str_copy_n(owner, sizeof(owner), name, strcspn(name, ".")) &&
           homes_serves_channel(p->node->homes, owner);
}

int picture_file_check(const struct pictures *p, const char *object)
{
    struct picture_ref named, newest;
    char expected[PICTURE_OBJECT_SIZE];
    if (!parse_object(object, &named) || !picture_is_at_home(p, named.name)) {
        return WEIR_ENOTFOUND;
    }
    int rc = picture_ref_get(p->node->views, named.kind, named.name, &newest);
    if (rc != 0) {
        return rc;
    }
    picture_object(&newest, expected);
    return strcmp(object, expected) == 0 ? 0 : WEIR_ENOTFOUND;
}

/* The picture may have been erased meanwhile, and its folder swept before the file existed. A
 * failed write can leave a file too. */
static void on_written(void *data, int status)
{
    struct file_write *w = data;
    struct pictures *p = w->pictures;
    struct picture_ref named;
    (void)status;
    p->n_writes--;
    if (pictures_continue(p) && picture_file_check(p, w->object) != 0 &&
        parse_object(w->object, &named)) {
        picture_sweep_folder(p, picture_folder_of(named.name));
    }
    free(w);
}

void picture_file_write(struct pictures *p, const char *object, const uint8_t *bytes, size_t len)
{
    if (p->n_writes == WRITES_MAX || picture_file_check(p, object) != 0) {
        return;
    }
    struct file_write *w = malloc(sizeof(*w));
    struct http_body *body = w != NULL ? http_body_copy(bytes, len) : NULL;
    if (body != NULL &&
        store_put_quiet(p->node->store, object, 0, body, on_written, w, NULL) == 0) {
        w->pictures = p;
        memcpy(w->object, object, strlen(object) + 1);
        p->n_writes++;
        p->n_in_store++;
    } else {
        free(w);
    }
    http_body_unref(body);
}
