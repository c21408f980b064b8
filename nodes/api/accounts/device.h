/* Names such as "Firefox, Linux", by which users recognise their devices. They come from the field
 * User-Agent, but contain none of its text. Pure. */
#ifndef NODES_API_ACCOUNTS_DEVICE_H
#define NODES_API_ACCOUNTS_DEVICE_H

#include "views/accounts/accounts.h"

/* Each member is a lower-case letter or a digit, which keeps its meaning in all versions. */
struct device {
    char browser, system;
};

/* `agent` may be NULL. */
struct device device_of_agent(const char *agent);
/* "" for an unknown device. */
void device_name(struct device device, char ret_name[ACCOUNT_TOKEN_NAME_MAX + 1]);

#endif
