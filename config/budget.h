/* The values of media.encode_budget: no, auto, or the most qualities that a node encodes. */
#ifndef CONFIG_BUDGET_H
#define CONFIG_BUDGET_H

#include <stdint.h>

#define CONFIG_BUDGET_NO            0
#define CONFIG_BUDGET_AUTO          UINT32_MAX
#define CONFIG_BUDGET_QUALITIES_MAX 4096

#endif
