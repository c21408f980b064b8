#include "base/admission.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "base/bytes.h"
#include "base/logging.h"
#include "base/metrics.h"
#include "base/text/strbuf.h"

#define COMPLAIN_NS 10000000000ull
#define TAG_IPV4    0xffff000000000000ull /* no IPv6 unicast address starts like this */
#define HOST_MAX    128

struct admission_address {
    struct map_link link;
    uint64_t key;
    uint32_t n, n_idle;
    bool loopback, exempt;
    struct list idle;  /* struct admission_entry */
    struct list level; /* in admission.levels while n_idle > 0 */
};

/* --- Addresses --- */

static uint64_t hash_text(const char *text, size_t len)
{
    uint64_t h = 14695981039346656037u; /* FNV-1a */
    for (size_t i = 0; i < len; i++) {
        h = (h ^ (uint8_t)text[i]) * 1099511628211u;
    }
    return h;
}

uint64_t address_key(const char *peer, bool *ret_loopback)
{
    static const uint8_t loopback[16] = {[15] = 1};
    char host[HOST_MAX];
    uint8_t ip[16];
    const char *colon = strrchr(peer, ':');
    size_t len = colon != NULL ? (size_t)(colon - peer) : strlen(peer);
    bool brackets = len >= 2 && peer[0] == '[' && peer[len - 1] == ']';
    *ret_loopback = strcmp(peer, ENV_PEER_UNIX) == 0;
    if (!str_copy_n(host, sizeof(host), peer + brackets, brackets ? len - 2 : len)) {
        return hash_text(peer, len);
    }
    if (inet_pton(AF_INET, host, ip) == 1) {
        *ret_loopback = ip[0] == 127;
        return TAG_IPV4 | load_be32(ip);
    }
    if (inet_pton(AF_INET6, host, ip) == 1) {
        *ret_loopback = memcmp(ip, loopback, sizeof(ip)) == 0;
        return (uint64_t)load_be32(ip) << 32 | load_be32(ip + 4);
    }
    return hash_text(peer, len);
}

static uint32_t hash_of(const struct admission *a, uint64_t key)
{
    uint64_t h = (key ^ a->seed) * 0x9e3779b97f4a7c15u;
    return (uint32_t)(h ^ h >> 32);
}

static struct admission_address *address_find(struct admission *a, uint64_t key)
{
    MAP_FIND(it, &a->addresses, hash_of(a, key))
    {
        struct admission_address *address = container_of(it, struct admission_address, link);
        if (address->key == key) {
            return address;
        }
    }
    return NULL;
}

static struct admission_address *address_make(struct admission *a, uint64_t key, bool loopback)
{
    struct admission_address *address = address_find(a, key);
    if (address == NULL && (address = calloc(1, sizeof(*address))) != NULL) {
        address->key = key;
        address->loopback = loopback;
        list_init(&address->idle);
        list_init(&address->level);
        map_add(&a->addresses, &address->link, hash_of(a, key));
    }
    return address;
}

static unsigned level_of(uint32_t n)
{
    return 31u - (unsigned)__builtin_clz(n); /* n > 0 */
}

/* An address changes its level only when the logarithm does: most calls cost nothing. */
static void count_idle(struct admission *a, struct admission_address *address, int change)
{
    uint32_t was = address->n_idle, now = was + (uint32_t)change;
    address->n_idle = now;
    if (now == 0) {
        list_remove(&address->level);
    } else if (was == 0 || level_of(was) != level_of(now)) {
        list_remove(&address->level);
        list_push_back(&a->levels[level_of(now)], &address->level);
    }
}

static bool is_member(const struct admission *a, uint64_t key)
{
    for (uint32_t i = 0; i < a->n_members && i < ADMISSION_MEMBERS; i++) {
        if (a->members[i] == key) {
            return true;
        }
    }
    return false;
}

/* --- Eviction --- */

static void complain(struct admission *a, const char *what, const char *peer)
{
    if (a->env != NULL && log_throttle_pass(&a->complaints, env_now_ns(a->env), COMPLAIN_NS)) {
        log_warn("too_many_connections", "port=%s peer=%s connections=%u action=%s",
                 a->options.port, peer, a->n, what);
    }
}

static void evict_oldest(struct admission *a, struct admission_address *address)
{
    struct admission_entry *entry = list_entry(address->idle.next, struct admission_entry, idle);
    metric_add(a->evicted, 1);
    const uint32_t n_before = a->n;
    entry->evict(entry); /* may free the entry and the address */
    assert(a->n < n_before);
}

/* At most this many addresses share the level of one that has more than half of all. */
#define MAJORITY_SCAN 4

static bool may_lose(const struct admission *a, const struct admission_address *address)
{
    return !a->options.fair_only || (address->n_idle > a->n / 2 && !address->loopback);
}

/* The address that loses the next connection. */
static struct admission_address *heaviest(struct admission *a)
{
    unsigned i = ADMISSION_LEVELS, scanned = 0;
    while (i > 0 && list_empty(&a->levels[i - 1])) {
        i--;
    }
    if (i == 0) {
        return NULL;
    }
    LIST_FOREACH(it, &a->levels[i - 1])
    {
        struct admission_address *address = list_entry(it, struct admission_address, level);
        if (may_lose(a, address)) {
            return address;
        }
        if (++scanned == MAJORITY_SCAN) {
            break;
        }
    }
    return NULL;
}

bool admission_evict(struct admission *a)
{
    struct admission_address *address = heaviest(a);
    if (address == NULL) {
        return false;
    }
    /* Addresses on one level take turns. */
    struct list *level = &a->levels[level_of(address->n_idle)];
    list_remove(&address->level);
    list_push_back(level, &address->level);
    complain(a, "closed_an_idle_one", "-");
    evict_oldest(a, address);
    return true;
}

enum room {
    ROOM_NONE,
    ROOM_FREE,
    ROOM_OF_ADDRESS, /* an idle connection of the same address must be closed */
    ROOM_OF_HEAVIEST,
};

static enum room find_room(struct admission *a, const char *peer, uint32_t descriptor)
{
    const struct admission_options *o = &a->options;
    bool loopback = false;
    uint64_t key = address_key(peer, &loopback);
    const struct admission_address *own = address_find(a, key), *most = heaviest(a);
    uint32_t n_own = own != NULL ? own->n : 0;
    bool exempt = loopback || (own != NULL && own->exempt) || is_member(a, key);
    bool limited = o->per_address_max > 0 && !exempt;
    if (limited && n_own >= o->per_address_max) {
        return own->n_idle == 0 || o->fair_only ? ROOM_NONE : ROOM_OF_ADDRESS;
    }
    if ((o->max == 0 || a->n < o->max) &&
        (o->descriptors_max == 0 || descriptor < o->descriptors_max)) {
        return ROOM_FREE;
    }
    bool fair = most != NULL && level_of(most->n_idle) > level_of(n_own + 1);
    return most != NULL && (fair || !o->fair_only) ? ROOM_OF_HEAVIEST : ROOM_NONE;
}

bool admission_has_room(struct admission *a, const char *peer, uint32_t descriptor)
{
    return find_room(a, peer, descriptor) != ROOM_NONE;
}

/* --- Entries --- */

bool admission_enter(struct admission *a, struct admission_entry *entry, const char *peer,
                     uint32_t descriptor, admission_evict_cb evict)
{
    bool loopback;
    uint64_t key = address_key(peer, &loopback);
    enum room room = find_room(a, peer, descriptor);
    if (room == ROOM_OF_ADDRESS) {
        complain(a, "closed_an_idle_one", peer);
        evict_oldest(a, address_find(a, key));
    } else if (room == ROOM_OF_HEAVIEST) {
        (void)admission_evict(a);
    }
    struct admission_address *address = room != ROOM_NONE ? address_make(a, key, loopback) : NULL;
    if (address == NULL) {
        metric_add(a->refused, 1);
        complain(a, "refused", peer);
        return false;
    }
    *entry = (struct admission_entry){.address = address, .evict = evict};
    list_push_back(&address->idle, &entry->idle);
    count_idle(a, address, 1);
    address->n++;
    a->n++;
    return true;
}

void admission_set_busy(struct admission *a, struct admission_entry *entry, bool busy)
{
    struct admission_address *address = entry->address;
    if (address == NULL || busy == list_empty(&entry->idle)) {
        return;
    }
    if (busy) {
        list_remove(&entry->idle);
    } else {
        list_push_back(&address->idle, &entry->idle);
    }
    count_idle(a, address, busy ? -1 : 1);
}

void admission_leave(struct admission *a, struct admission_entry *entry)
{
    struct admission_address *address = entry->address;
    if (address == NULL) {
        return;
    }
    admission_set_busy(a, entry, true);
    entry->address = NULL;
    a->n--;
    if (--address->n == 0) {
        map_remove(&a->addresses, &address->link);
        free(address);
    }
}

static void add_member(struct admission *a, uint64_t key, bool loopback)
{
    if (!loopback && !is_member(a, key)) {
        a->members[a->n_members++ % ADMISSION_MEMBERS] = key;
    }
}

void admission_trust(struct admission *a, const char *peer)
{
    bool loopback;
    uint64_t key = address_key(peer, &loopback);
    add_member(a, key, loopback);
}

void admission_exempt(struct admission *a, struct admission_entry *entry)
{
    struct admission_address *address = entry->address;
    if (address != NULL && !address->exempt) {
        address->exempt = true;
        add_member(a, address->key, address->loopback);
    }
}

void admission_forget_trust(struct admission *a)
{
    a->n_members = 0;
    MAP_FOREACH(it, &a->addresses)
    {
        container_of(it, struct admission_address, link)->exempt = false;
    }
}

/* --- Setup --- */

static void get_counters(const char *port, struct metric **ret_evicted, struct metric **ret_refused)
{
    char labels[64];
    (void)snprintf(labels, sizeof(labels), "port=\"%s\"", port);
    *ret_evicted = metric_counter("weir_connections_evicted_total", labels,
                                  "Idle connections closed in favour of new ones.");
    *ret_refused = metric_counter("weir_connections_refused_total", labels,
                                  "Connections refused because of a limit.");
}

void admission_add_metrics(const char *port)
{
    struct metric *evicted, *refused;
    get_counters(port, &evicted, &refused);
}

void admission_init(struct admission *a, struct env *env, const struct admission_options *options)
{
    *a = (struct admission){.env = env, .options = *options};
    /* A sandboxed process has no env. It logs nothing, and uses the key of its maps. */
    a->seed = env != NULL ? env_random_u64(env) : map_hash_text(options->port);
    for (unsigned i = 0; i < ADMISSION_LEVELS; i++) {
        list_init(&a->levels[i]);
    }
    get_counters(options->port, &a->evicted, &a->refused);
}
