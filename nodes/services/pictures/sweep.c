/* Removes the files of replaced and erased pictures, and those of other homes. It lists one due
 * folder at a time, and compares each name with the view. A folder with a failure stays due. */
#include <string.h>

#include "base/text/strbuf.h"
#include "nodes/services/pictures/priv.h"

#define RETRY_US        1000000
#define NAMES_BYTES_MAX (64U << 20)
#define COMPLAINTS_NS   UINT64_C(60000000000)

static void list_next_folder(struct work *work);
static void check_files(struct work *work);

static void note_status(struct pictures *p, int status)
{
    struct picture_sweep *s = &p->sweep;
    if (status == 0 || status == WEIR_ENOTFOUND) {
        return;
    }
    s->has_failed = s->is_due[s->folder] = true;
    if (status != WEIR_EBUSY &&
        log_throttle_pass(&s->complaints, env_now_ns(p->node->env), COMPLAINTS_NS)) {
        log_warn("pictures_not_removed", "path=" LOG_Q " error=" LOG_Q, s->list.path,
                 error_name(status));
    }
}

static void on_store_done(void *data, int status)
{
    struct pictures *p = data;
    if (pictures_continue(p)) {
        note_status(p, status);
        work_start(&p->sweep.work, 0, check_files);
    }
}

/* True: its removal has started. The mark of a failed write counts as its object. */
static bool remove_if_outdated(struct pictures *p, const char *file)
{
    char folder[PICTURE_FOLDER_SIZE], object[PICTURE_OBJECT_SIZE];
    picture_folder_name(p->sweep.folder, folder);
    if (!str_format(object, sizeof(object), "%s/%.*s", folder, (int)strcspn(file, "~"), file) ||
        !store_object_valid(object)) {
        return false;
    }
    int rc = picture_file_check(p, object);
    if (rc != WEIR_ENOTFOUND) {
        note_status(p, rc);
        return false;
    }
    rc = store_remove(p->node->store, object, on_store_done, p);
    note_status(p, rc);
    p->n_in_store += rc == 0;
    return rc == 0;
}

static void check_files(struct work *work)
{
    struct pictures *p = work->data;
    struct picture_sweep *s = &p->sweep;
    while (s->at < s->names.len) {
        const char *file = (const char *)s->names.data + s->at;
        s->at += strlen(file) + 1;
        if (remove_if_outdated(p, file)) {
            return;
        }
        if (!work_has_time(work)) {
            work_start(work, 0, check_files);
            return;
        }
    }
    bytes_close(&s->names);
    work_start(work, s->has_failed ? RETRY_US : 0, list_next_folder);
}

static void on_listed(struct store_list *list, int status)
{
    on_store_done(list->data, status);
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

static void list_next_folder(struct work *work)
{
    struct pictures *p = work->data;
    struct picture_sweep *s = &p->sweep;
    char folder[PICTURE_FOLDER_SIZE];
    if (!views_ready(p->node->views) || !homes_are_known(p->node->homes)) {
        work_start(work, RETRY_US, list_next_folder); /* good files would look outdated */
        return;
    }
    if (!take_due_folder(s)) {
        s->is_running = false;
        return;
    }
    s->at = 0;
    s->has_failed = false;
    bytes_init(&s->names, NAMES_BYTES_MAX);
    picture_folder_name(s->folder, folder);
    p->n_in_store++;
    store_list_start(p->node->store, folder, STORE_LIST_FILES, &s->names, &s->list, on_listed);
}

void picture_sweep_folder(struct pictures *p, unsigned folder)
{
    struct picture_sweep *s = &p->sweep;
    s->is_due[folder] = true;
    if (!s->is_running) {
        s->is_running = true;
        work_start(&s->work, 0, list_next_folder);
    }
}

void picture_sweep_all(struct pictures *p)
{
    for (unsigned i = 0; i < PICTURE_FOLDERS; i++) {
        picture_sweep_folder(p, i);
    }
}
