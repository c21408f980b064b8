/* The values of homes.divide. */
#ifndef CONFIG_HOMES_H
#define CONFIG_HOMES_H

enum config_divide {
    CONFIG_DIVIDE_NO,
    CONFIG_DIVIDE_YES,
    CONFIG_DIVIDE_AUTO, /* yes, unless the cluster was founded by a version without homes */
};

#endif
