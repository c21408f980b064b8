/* Removes the files of replaced and erased pictures, and those of other homes. It lists one due
 * folder at a time, and compares each name with the view. A folder with a failure stays due. */
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/services/pictures/priv.h"
#include "store/await.h"

#define RETRY_US        1000000
#define NAMES_BYTES_MAX (64U << 20)
#define COMPLAINTS_NS   UINT64_C(60000000000)

/* True: it is a failure, so the folder is due again. */
static bool note_status(struct pictures *p, const char *path, int status)
{
    struct picture_sweep *s = &p->sweep;
    if (status == 0 || status == WEIR_ENOTFOUND || fiber_is_cancelled()) {
        return false;
    }
    s->is_due[s->folder] = true;
    if (status != WEIR_EBUSY &&
        log_throttle_pass(&s->complaints, env_now_ns(p->node->env), COMPLAINTS_NS)) {
        log_warn("pictures_not_removed", "path=" LOG_Q " error=" LOG_Q, path, error_name(status));
    }
    return true;
}

/* The mark of a failed write counts as its object. */
static int remove_if_outdated(struct pictures *p, const char *folder, const char *file)
{
    char object[PICTURE_OBJECT_SIZE];
    if (!str_format(object, sizeof(object), "%s/%.*s", folder, (int)strcspn(file, "~"), file) ||
        !store_object_valid(object)) {
        return 0;
    }
    const int rc = picture_file_check(p, object);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    struct store_wait wait;
    if (store_wait_begin(&wait) != 0) {
        return WEIR_ECLOSED;
    }
    return store_wait_end(&wait, store_remove(p->node->store, object, store_wait_on_done, &wait));
}

static void on_listed(struct store_list *list, int status)
{
    store_wait_on_done(list->data, status);
}

/* False: something has failed. */
static bool sweep_present_folder(struct pictures *p)
{
    char folder[PICTURE_FOLDER_SIZE];
    struct bytes names;
    struct store_wait wait;
    struct store_list list = {.data = &wait}; /* it has the folder's path */
    if (store_wait_begin(&wait) != 0) {
        return false;
    }
    picture_folder_name(p->sweep.folder, folder);
    bytes_init(&names, NAMES_BYTES_MAX);
    store_list_start(p->node->store, folder, STORE_LIST_FILES, &names, &list, on_listed);
    bool has_failed = note_status(p, list.path, store_wait_end(&wait, 0));
    size_t at = 0;
    while (at < names.len && fiber_pace() == 0) {
        const char *file = (const char *)names.data + at;
        at += strlen(file) + 1;
        has_failed |= note_status(p, list.path, remove_if_outdated(p, folder, file));
    }
    if (at < names.len) {
        has_failed = p->sweep.is_due[p->sweep.folder] = true;
    }
    bytes_close(&names);
    return !has_failed;
}

/* In turns, so that a busy or failing folder does not hold up the others. */
static bool take_due_folder(struct picture_sweep *s)
{
    for (unsigned i = 0; i < PICTURE_FOLDERS; i++) {
        s->folder = (s->folder + 1) % PICTURE_FOLDERS;
        if (s->is_due[s->folder]) {
            s->is_due[s->folder] = false;
            return true;
        }
    }
    return false;
}

void picture_sweep_run(void *pictures)
{
    struct pictures *p = pictures;
    uint64_t pause_us = 0;
    do {
        if (!views_ready(p->node->views) || !homes_are_known(p->node->homes)) {
            pause_us = RETRY_US; /* good files would look outdated */
        } else if (take_due_folder(&p->sweep)) {
            pause_us = sweep_present_folder(p) ? 0 : RETRY_US;
        } else {
            return;
        }
    } while (fiber_sleep(pause_us) == 0);
    routine_start(&p->sweep.routine, RETRY_US); /* it lacks memory, or is closed */
}

void picture_sweep_folder(struct pictures *p, unsigned folder)
{
    struct picture_sweep *s = &p->sweep;
    s->is_due[folder] = true;
    if (s->routine.fiber == NULL) {
        routine_start(&s->routine, 0);
    }
}

void picture_sweep_all(struct pictures *p)
{
    for (unsigned i = 0; i < PICTURE_FOLDERS; i++) {
        picture_sweep_folder(p, i);
    }
}
