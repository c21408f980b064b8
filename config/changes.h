/* Compares two readings of a configuration. Pure. */
#ifndef CONFIG_CHANGES_H
#define CONFIG_CHANGES_H

#include "config/table.h"

/* Both are as config_load has returned them. */
bool config_option_differs(const struct option_spec *spec, const struct config *a,
                           const struct config *b);

#endif
