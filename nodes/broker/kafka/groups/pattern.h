/* A subscription's regular expression. It must match a topic's whole name.
 *
 * The syntax is RE2's, and a match takes linear time. PCRE2 gets all other expressions, with a
 * limit on its steps, because programs for 0.4 may use its syntax. */
#ifndef NODES_BROKER_KAFKA_GROUPS_PATTERN_H
#define NODES_BROKER_KAFKA_GROUPS_PATTERN_H

#include "base/error.h"

#define TOPIC_PATTERN_MAX 8192 /* bytes */

struct topic_pattern;

/* WEIR_EINVAL, WEIR_ENOMEM. */
int topic_pattern_new(const char *text, struct topic_pattern **ret_pattern, struct error *err);
void topic_pattern_free(struct topic_pattern *p); /* NULL is allowed */
/* 1 or 0. WEIR_EINVAL: PCRE2 takes too many steps. WEIR_ENOMEM. */
int topic_pattern_match(struct topic_pattern *p, const char *name, struct error *err);

#endif
