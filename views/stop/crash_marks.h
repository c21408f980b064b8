/* Remembers the records at which a fold or a listener has crashed the process. A record that takes
 * 30 s of CPU time aborts the process, and so counts too.
 *
 * The handler of the fatal signals creates an empty file in the views' folder:
 *
 *     crash.BUILD.FOLD.TOPIC.PARTITION.OFFSET.COUNT      crash.3735928559.view.chat.5.1207.2
 *
 * BUILD is the CRC-32C of the program's version, so another build tries the record again. FOLD is
 * `view`, or `refold` for views/snapshot/refold.h. Nothing is written while folds succeed, so
 * SIGKILL and a power loss leave no mark. Nor does a signal from another process. */
#ifndef VIEWS_STOP_CRASH_MARKS_H
#define VIEWS_STOP_CRASH_MARKS_H

#include "views/views.h"

#define CRASHES_MAX 2 /* at one offset; then the record is not folded again */

/* Zeroed: crashes are not recorded. */
struct crash_marks {
    const char *dir, *fold; /* borrowed */
    struct crash_mark *all;
    size_t n, capacity;
};

struct crash_site {
    const struct crash_marks *marks;
    enum view_topic topic;
    uint32_t partition;
    volatile int64_t offset;
    bool is_load; /* its duration grows with the partition, so it never counts as endless */
};

/* For the whole process. Call it on the thread that folds, before the views are opened. It uses
 * SIGVTALRM for that thread's CPU time. */
void crash_marks_install(const char *version);

/* Reads the marks of this build, and deletes those of others. It waits for the disk. */
int crash_marks_open(struct crash_marks *marks, struct env *env, const char *dir, const char *fold,
                     struct error *err);
void crash_marks_close(struct crash_marks *marks);
/* The lowest offset from `from` on with CRASHES_MAX crashes; -1: none. */
int64_t crash_marks_find(const struct crash_marks *marks, enum view_topic topic, uint32_t partition,
                         int64_t from);
unsigned crash_marks_count(const struct crash_site *site);
/* Sets and returns the error for such a record. */
int crash_marks_refuse(const struct crash_marks *marks, struct error *err);

/* A crash of this thread now counts for `site`, which is borrowed; NULL: for none. Returns the
 * previous one. */
const struct crash_site *crash_site_set(const struct crash_site *site);

#endif
