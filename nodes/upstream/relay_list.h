/* The running relays of a site, as nodes and relays know them. A node sends the list once for each
 * link, and then only its changes. */
#ifndef NODES_UPSTREAM_RELAY_LIST_H
#define NODES_UPSTREAM_RELAY_LIST_H

#include <jansson.h>

#include "config/config.h"

#define RELAY_NAME_MAX         32 /* bytes, without NUL; also of a region */
#define RELAY_ANNOUNCEMENT_MAX 128
#define RELAY_LIST_MAX         2000
#define RELAY_LOAD_STEP        10
/* A relay answers it with its name. */
#define RELAY_NAME_PATH "/api/relay/name"

struct relay_entry {
    char name[RELAY_NAME_MAX + 1], region[RELAY_NAME_MAX + 1];
    char upstream_region[RELAY_NAME_MAX + 1]; /* "": the nodes */
    char public_url[CONFIG_URL_MAX];
    bool trusted; /* it carries protected channels */
    bool drained; /* it gets no viewers and no children, and sends its viewers away */
    /* The operator sets the members above, and the relay those below. */
    char announcement[RELAY_ANNOUNCEMENT_MAX + 1];
    uint8_t load;         /* per cent, in steps of RELAY_LOAD_STEP */
    uint32_t uplink_mbit; /* 0: unknown */
    bool overloaded;
    bool stopping;    /* as `drained`, until it ends */
    bool unlinked;    /* it has just lost its links, and may be dead: it gets no new viewers */
    bool unreachable; /* nodes don't find it at `public_url`: it gets no viewers and no children */
};

static inline bool relay_is_draining(const struct relay_entry *relay)
{
    return relay->drained || relay->stopping;
}

/* A zeroed one is empty. */
struct relay_list {
    struct relay_entry *entries; /* by name */
    unsigned n;
    uint64_t generation; /* grows with each change, which moves the entries */
};
void relay_list_close(struct relay_list *list);
/* NULL: it does not run. */
const struct relay_entry *relay_list_find(const struct relay_list *list, const char *name);

/* The head of LINK_RELAYS that turns `old` into `list`; with `old` NULL, any list. NULL: out of
 * memory. */
json_t *relay_list_changes(const struct relay_list *old, const struct relay_list *list);
bool relay_list_equal(const struct relay_list *a, const struct relay_list *b);
/* WEIR_EPROTO, WEIR_ENOMEM: the list is unchanged. */
int relay_list_apply(struct relay_list *list, const json_t *changes);

/* NULL: out of memory. */
json_t *relay_entry_json(const struct relay_entry *entry);
bool relay_entry_parse(const json_t *json, struct relay_entry *ret_entry);

#endif
