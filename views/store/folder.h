/* For files that are derived from the views. They lie in the views' folder, so that a restore or a
 * recovery deletes them too, and they drop erased text as often as the views do. Loop thread. */
#ifndef VIEWS_STORE_FOLDER_H
#define VIEWS_STORE_FOLDER_H

#include "views/views.h"

/* Valid until views_close. */
const char *views_folder(const struct views *views);
/* The time between two compactions of a topic with personal data. */
int64_t views_erasure_interval_ms(const struct views *views, enum view_topic topic);

#endif
