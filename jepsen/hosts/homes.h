/* The homes of a divided cluster, as its controller reports them to `weir cluster`. Each call runs
 * that command and blocks. Any thread. */
#ifndef JEPSEN_HOSTS_HOMES_H
#define JEPSEN_HOSTS_HOMES_H

#include <jansson.h>

#include "jepsen/hosts/hosts.h"

/* Sets of hosts, with a bit for each index of hosts.at. */
struct hosts_homes {
    unsigned serving, joining, leaving;
};

/* Runs `weir WORDS --json`. Returns its exit status. *ret_answer: NULL when it printed no JSON. */
int hosts_ask(const struct hosts *h, const char *program, const char *words, json_t **ret_answer);
/* False: no controller has answered, or the cluster is not divided. `channel` need not exist. */
bool hosts_homes_of(const struct hosts *h, const char *program, const char *channel,
                    struct hosts_homes *ret_homes);
/* Of the homes. 0: no controller has answered, or the cluster is not divided. */
unsigned hosts_partitions(const struct hosts *h, const char *program);
/* NULL: there is none now. */
const struct host *hosts_controller(const struct hosts *h, const char *program);

#endif
