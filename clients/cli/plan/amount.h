/* Numbers as people type and read them. */
#ifndef CLIENTS_CLI_PLAN_AMOUNT_H
#define CLIENTS_CLI_PLAN_AMOUNT_H

#include <stdbool.h>

/* Reads 100000, 100,000, 100 000, 100_000, 100k, 2.5M, 1e6 or "10 million". `unit` (may be "") can
 * follow, in any letter case. A unit of bits or bytes may have another prefix, or only the prefix:
 * 2500k is 2.5 Mbit/s. A comma must be followed by three digits. */
bool amount_parse(const char *text, const char *unit, double *ret_value);

struct amount_text {
    char text[48];
};
/* 1,234,567; below 100 with three significant digits. */
struct amount_text amount_count(double value);
/* Three significant digits, and a prefix before `unit`: 1.23 Gbit/s. */
struct amount_text amount_scaled(double value, const char *unit);

#endif
