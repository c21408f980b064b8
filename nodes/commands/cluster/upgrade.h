/* The state of an upgrade in words, for the status and the doctor. */
#ifndef NODES_COMMANDS_CLUSTER_UPGRADE_H
#define NODES_COMMANDS_CLUSTER_UPGRADE_H

#include "nodes/homes/upgrade.h"

struct upgrade_words {
    char state[80]; /* a clause */
    char next[256]; /* sentences on what happens next */
};

/* False: no upgrade is known to be open. */
bool cluster_upgrade_words(const struct upgrade *upgrade, struct upgrade_words *ret_words);

#endif
