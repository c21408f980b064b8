/* Internals of nodes/services/pictures. */
#ifndef NODES_SERVICES_PICTURES_PRIV_H
#define NODES_SERVICES_PICTURES_PRIV_H

#include "base/bytes.h"
#include "base/fiber/routine.h"
#include "base/logging.h"
#include "base/map.h"
#include "nodes/homes/homes.h"
#include "nodes/services/pictures/pictures.h"

#define PICTURE_FOLDERS     256
#define PICTURE_FOLDER_SIZE 17
#define PICTURE_OBJECT_SIZE (STORE_OBJECT_NAME_MAX + 1)

struct picture_sweep {
    struct routine routine;
    bool is_due[PICTURE_FOLDERS];
    unsigned folder; /* the present one */
    struct log_throttle complaints;
};

struct picture_lane {
    struct list waiting;
    unsigned n_running;
};

struct pictures {
    const struct node *node;
    struct view_listener records;
    struct homes_listener homes;
    bool serves[CONFIG_PARTITIONS_MAX];
    struct picture_sweep sweep;
    struct map reads;
    struct picture_lane of_files, of_log; /* a silent log must not hold up files */
    struct env_defer start_reads;
    unsigned n_writes;
    unsigned n_in_store;         /* requests; they keep this memory alive */
    void (*stop_cb)(void *data); /* not NULL: it is stopping */
    void *stop_data;
};

/* pictures.c. Counts the end of a request to the store. False: it is stopping, and may be freed. */
bool pictures_continue(struct pictures *p);

/* files.c. `name` is that of a record. */
unsigned picture_folder_of(const char *name);
void picture_folder_name(unsigned folder, char ret_name[PICTURE_FOLDER_SIZE]);
void picture_object(const struct picture_ref *ref, char ret_object[PICTURE_OBJECT_SIZE]);
bool picture_is_at_home(const struct pictures *p, const char *name);
/* 0: this node should have the object; WEIR_ENOTFOUND: it should not; or an error of the views. */
int picture_file_check(const struct pictures *p, const char *object);
/* Writes the file if this node should have it. After a failure, the next read tries again. */
void picture_file_write(struct pictures *p, const char *object, const uint8_t *bytes, size_t len);

/* read.c */
void picture_reads_stop(struct pictures *p);

/* sweep.c */
/* The function of the routine. */
void picture_sweep_run(void *pictures);
void picture_sweep_folder(struct pictures *p, unsigned folder);
void picture_sweep_all(struct pictures *p);

#endif
