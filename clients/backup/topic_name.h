/* In a backup, a topic that was created at run time is called NAME@NUMBER. So it differs from an
 * earlier topic of that name. Any thread; no state. */
#ifndef CLIENTS_BACKUP_TOPIC_NAME_H
#define CLIENTS_BACKUP_TOPIC_NAME_H

#include <stdbool.h>
#include <stdint.h>

#include "clients/log/topic_name.h"

#define BACKUP_TOPIC_SIZE (WEIR_TOPIC_NAME_SIZE + 11)

/* Number 0: a configured topic, which keeps its name. Returns ret_topic. */
const char *backup_topic_join(const char *name, uint32_t number, char ret_topic[BACKUP_TOPIC_SIZE]);
/* Returns the number. `ret_name` may be NULL. */
uint32_t backup_topic_split(const char *topic, char *ret_name /* WEIR_TOPIC_NAME_SIZE */);
/* It belongs to outside programs, and not to Weir. */
bool backup_topic_is_outside(const char *topic);

#endif
