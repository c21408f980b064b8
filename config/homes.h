/* The values of homes.divide and node.home. */
#ifndef CONFIG_HOMES_H
#define CONFIG_HOMES_H

#include "config/config.h"

enum config_divide {
    CONFIG_DIVIDE_NO = CONFIG_NO,
    CONFIG_DIVIDE_YES = CONFIG_YES,
    /* Yes, unless the cluster was founded by a version without homes. */
    CONFIG_DIVIDE_AUTO = CONFIG_AUTO,
};

enum config_home {
    CONFIG_HOME_NO,
    CONFIG_HOME_YES,
    CONFIG_HOME_IGNORE_LOAD, /* yes, but its load moves no homes */
};

#endif
