/* The options of the port for Kafka's clients, where they depend on each other. */
#ifndef CONFIG_KAFKA_H
#define CONFIG_KAFKA_H

#include "config/config.h"

/* Checks them and sets the default of kafka.events, once `listen` is complete. `file` is for
 * messages. WEIR_ECONFIG. */
int config_settle_kafka(struct config *config, const char *file, bool has_events_option,
                        struct error *err);

#endif
