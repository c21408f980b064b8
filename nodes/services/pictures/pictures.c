/* Starts and stops the service, and follows the records and the homes. */
#include <stdlib.h>

#include "nodes/services/pictures/priv.h"

static void on_record(void *data, const struct view_event *event)
{
    struct pictures *p = data;
    const Weir__PrivateRecord *record = event->record;
    const ProtobufCBinaryData *bytes = event->verdict == VERDICT_OK ? picture_bytes(record) : NULL;
    if (bytes == NULL || !picture_is_at_home(p, record->name)) {
        return;
    }
    picture_sweep_folder(p, picture_folder_of(record->name));
    if (!views_partition_caught_up(p->node->views, VIEW_PRIVATE, event->partition)) {
        return; /* a later record may have erased it */
    }
    struct picture_ref ref;
    if (picture_ref_get(p->node->views, record->body_case, record->name, &ref) == 0 &&
        ref.partition == event->partition && ref.offset == event->offset) {
        char object[PICTURE_OBJECT_SIZE];
        picture_object(&ref, object);
        picture_file_write(p, object, bytes->data, bytes->len);
    }
}

static void on_skipped(void *data, enum view_topic topic, uint32_t partition)
{
    (void)topic;
    (void)partition;
    picture_sweep_all(data);
}

static void on_homes_changed(void *data)
{
    struct pictures *p = data;
    const struct homes *homes = p->node->homes;
    bool has_left = false;
    for (uint32_t i = 0; i < CONFIG_PARTITIONS_MAX; i++) {
        bool serves = homes_serves(homes, i % homes_partitions(homes));
        has_left = has_left || (p->serves[i] && !serves);
        p->serves[i] = serves;
    }
    if (has_left) {
        picture_sweep_all(p);
    }
}

int pictures_start(struct node *node, void **ret_state, struct error *err)
{
    struct pictures *p = calloc(1, sizeof(*p));
    if (p == NULL || routine_init(node->env, &p->sweep.routine, "sweep of pictures",
                                  picture_sweep_run, p) != 0) {
        free(p);
        return error_set(err, WEIR_ENOMEM, "pictures: out of memory");
    }
    p->node = node;
    p->start_reads.data = p;
    list_init(&p->of_files.waiting);
    list_init(&p->of_log.waiting);
    p->records = (struct view_listener){.data = p, .event = on_record, .skipped = on_skipped};
    p->homes = (struct homes_listener){.data = p, .changed = on_homes_changed};
    views_listen(node->views, VIEW_PRIVATE, &p->records);
    homes_listen(node->homes, &p->homes);
    on_homes_changed(p);
    picture_sweep_all(p); /* the last process may have ended before a removal */
    node->pictures = p;
    *ret_state = p;
    return 0;
}

static void free_when_idle(void *pictures)
{
    struct pictures *p = pictures;
    if (p->n_in_store > 0 || p->sweep.routine.fiber != NULL) {
        return;
    }
    void (*cb)(void *data) = p->stop_cb;
    void *data = p->stop_data;
    free(p);
    cb(data);
}

bool pictures_continue(struct pictures *p)
{
    p->n_in_store--;
    if (p->stop_cb == NULL) {
        return true;
    }
    free_when_idle(p);
    return false;
}

void pictures_stop(void *state, void (*cb)(void *data), void *data)
{
    struct pictures *p = state;
    p->stop_cb = cb;
    p->stop_data = data;
    views_unlisten(&p->records);
    homes_unlisten(&p->homes);
    picture_reads_stop(p);
    routine_close(&p->sweep.routine, free_when_idle, p);
}
