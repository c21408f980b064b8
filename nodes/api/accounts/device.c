#include "nodes/api/accounts/device.h"

#include <stdio.h>
#include <string.h>

/* The first mark that fits counts, because browsers also name those that they resemble. The last
 * row of a table fits all. Letters are stored: never change one. */
struct product {
    const char *mark;
    char letter;
    const char *name;
};

static const struct product browsers[] = {
    {"Edg", 'e', "Edge"},         {"OPR/", 'o', "Opera"},
    {"Firefox/", 'f', "Firefox"}, {"FxiOS/", 'f', "Firefox"},
    {"CriOS/", 'c', "Chrome"},    {"Chrome/", 'c', "Chrome"},
    {"Safari/", 's', "Safari"},   {"", '0', ""},
};

static const struct product systems[] = {
    {"Web0S", 'g', "LG TV"},
    {"; AFT", 'f', "Fire TV"},
    {"CrKey", 'c', "Chromecast"},
    {"Xbox", 'x', "Xbox"},
    {"PlayStation", 'y', "PlayStation"},
    {"BRAVIA", 't', "TV"},
    {"TV", 't', "TV"},
    {"iPhone", 'i', "iPhone"},
    {"iPad", 'p', "iPad"},
    {"Android", 'a', "Android"},
    {"Windows", 'w', "Windows"},
    {"Mac OS X", 'm', "macOS"},
    {"Linux", 'l', "Linux"},
    {"", '0', ""},
};

static char find_letter(const struct product *product, const char *agent)
{
    while (strstr(agent, product->mark) == NULL) {
        product++;
    }
    return product->letter;
}

static const char *find_name(const struct product *product, char letter)
{
    while (product->letter != letter && product->mark[0] != '\0') {
        product++;
    }
    return product->name;
}

struct device device_of_agent(const char *agent)
{
    const char *text = agent != NULL ? agent : "";
    return (struct device){find_letter(browsers, text), find_letter(systems, text)};
}

void device_name(struct device device, char ret_name[ACCOUNT_TOKEN_NAME_MAX + 1])
{
    const char *browser = find_name(browsers, device.browser);
    const char *system = find_name(systems, device.system);
    const char *between = browser[0] != '\0' && system[0] != '\0' ? ", " : "";
    (void)snprintf(ret_name, ACCOUNT_TOKEN_NAME_MAX + 1, "%s%s%s", browser, between, system);
}
