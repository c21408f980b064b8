/* Writes records to the node of api_node.h, and searches its tables. A line is one of these:
 *
 *   TOPIC[*COUNT] NAME TYPE FIELDS   a record that must be accepted
 *   rules LEVEL                      for all topics
 *   migrate                          finishes the migrations
 *   mark                             remembers the last record's offset
 *
 * FIELDS are JSON's members, with ' for quotes, and without quotes around their names. In them, @
 * is the marked offset, % the repetition, and $ the creation time of the user NAME. */
#ifndef TESTS_UNIT_NODES_API_ACCOUNTS_SCRIPT_H
#define TESTS_UNIT_NODES_API_ACCOUNTS_SCRIPT_H

#include "views/fold.h"

void play(const char *line);
/* For a record that may be refused. */
enum verdict try_record(const char *line);
enum verdict submit_rules(enum view_topic topic, const void *value, size_t len);
/* The entries that have this text in their key or value; "": all. */
unsigned count_entries(enum view_topic topic, const struct view_table *table, const char *text);

#endif
