/* Clients change a topic through one broker, and at once ask another one about it. */
#ifndef NODES_BROKER_KAFKA_CATCH_UP_H
#define NODES_BROKER_KAFKA_CATCH_UP_H

#include "nodes/broker/kafka/request.h"

#define KAFKA_NOT_CAUGHT_UP "the controller did not answer whether the topic exists; try again"

/* Continues with `then` when this broker knows every change that was acknowledged before, or after
 * a second without a controller, with `may_lack_topics` set. It uses the request's `data` and
 * `cancel` until then. */
void kafka_catch_up(struct kafka_request *request, kafka_handler then);

#endif
