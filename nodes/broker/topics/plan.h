/* The controller's planner for changes of topics (cluster/meta_request.h). The request is a
 * BrokerTopicChange, the reply a BrokerTopicChanged (proto/topics.proto). Loop thread. */
#ifndef NODES_BROKER_TOPICS_PLAN_H
#define NODES_BROKER_TOPICS_PLAN_H

#include "nodes/broker/cluster/meta_request.h"

int topics_plan(struct meta_plan *plan, struct error *err);
/* A creation by first use would give the same topic, so a failure needs no record (refusals.h). */
bool topics_first_use_suffices(const struct broker *b, int64_t partitions, size_t n_settings);

#endif
