/* Checks the fields of a worker's records. */
#include <string.h>

#include "base/fault.h"
#include "views/lifecycle/priv.h"
#include "views/text.h"

#define PART_US_MAX     60000000U
#define PART_BYTES_MAX  (64U << 20)
#define TARGET_MS_MAX   60000U
#define PIXELS_MAX      16384U
#define TIMELINE_US_MAX (INT64_C(1) << 53)
/* Last millisecond of the year 9999: later ones do not fit a playlist's date. */
#define WALL_MS_MAX 253402300799999

static bool all_of(const char *s, size_t min, size_t max, const char *extra)
{
    size_t n = 0;
    for (; s[n] != 0; n++) {
        char c = s[n];
        bool word = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (n == max || (!word && strchr(extra, c) == NULL)) {
            return false;
        }
    }
    return n >= min;
}

#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

bool lifecycle_node_valid(const char *s)
{
    return all_of(s, 1, LIFECYCLE_NODE_MAX, UPPER "._-");
}

bool lifecycle_nodes_valid(size_t n, char *const *nodes)
{
    bool ok = n >= 1 && n <= LIFECYCLE_NODES_MAX;
    for (size_t i = 0; ok && i < n; i++) {
        ok = lifecycle_node_valid(nodes[i]);
    }
    return ok;
}

static bool object_valid(const char *s)
{
    for (unsigned i = 0; i < 16; i++) {
        if (!((s[i] >= '0' && s[i] <= '9') || (s[i] >= 'a' && s[i] <= 'f'))) {
            return false;
        }
    }
    return s[16] == '/' && s[17] != '.' && all_of(s + 17, 1, 64, "._-");
}

static bool rendition_name_valid(const char *s)
{
    return all_of(s, 1, LIFECYCLE_NAME_MAX, "") && strcmp(s, "master") != 0 &&
           strcmp(s, "vod") != 0 && strcmp(s, "thumb") != 0;
}

bool lifecycle_start_valid(const Weir__RenditionStart *m)
{
    return m->rendition <= LIFECYCLE_ID_MAX && rendition_name_valid(m->name) &&
           all_of(m->codecs, 0, LIFECYCLE_CODECS_MAX, UPPER ".,-") && m->width <= PIXELS_MAX &&
           m->height <= PIXELS_MAX && object_valid(m->init_object) && m->init_size > 0 &&
           m->init_size <= PART_BYTES_MAX &&
           lifecycle_nodes_valid(m->n_init_nodes, m->init_nodes) &&
           m->first_msn < LIFECYCLE_MSN_MAX && m->part_target_ms > 0 &&
           m->part_target_ms <= TARGET_MS_MAX && m->target_duration_ms > 0 &&
           m->target_duration_ms <= TARGET_MS_MAX;
}

bool lifecycle_part_valid(const Weir__PartCommitted *m, bool has_step)
{
    const bool has_place = has_step && m->unrecorded != GAP_NONE
                               ? m->unrecorded < LIFECYCLE_GAP_REASONS && m->n_nodes == 0
                               : lifecycle_nodes_valid(m->n_nodes, m->nodes);
    return m->duration_us > 0 && m->duration_us <= PART_US_MAX && m->size > 0 &&
           m->size <= PART_BYTES_MAX && m->start_us >= 0 && m->start_us < TIMELINE_US_MAX &&
           m->wall_ms >= 0 && m->wall_ms <= WALL_MS_MAX && m->position <= (UINT64_C(1) << 40) &&
           object_valid(m->object) && has_place;
}

bool lifecycle_thumbnail_valid(const Weir__Thumbnail *m)
{
    return object_valid(m->object) && m->size > 0 && m->size <= PART_BYTES_MAX &&
           m->width <= PIXELS_MAX && m->height <= PIXELS_MAX && m->msn < LIFECYCLE_MSN_MAX &&
           lifecycle_nodes_valid(m->n_nodes, m->nodes);
}

static bool is_time(int64_t us)
{
    return us >= 0 && us < TIMELINE_US_MAX;
}

const Weir__PublishedEnd *lifecycle_published_if_valid(const struct lifecycle_fold *f,
                                                       const Weir__PublishedEnd *m)
{
    const struct lifecycle_channel *c = f->channel;
    if (m == NULL || c == NULL || fold_rules(f->txn) < VIEW_RULES_15 ||
        m->broadcast_id != c->broadcast.id || m->session_epoch != c->session_epoch) {
        return NULL;
    }
    const bool has_times = is_time(m->start_us) && is_time(m->position_us) &&
                           is_time(m->duration_us) && m->wall_ms >= 0 && m->wall_ms <= WALL_MS_MAX;
    return has_times ? m : NULL;
}

/* Older records have no CRC: 0. One CRC in 2^32 is really 0. */
void lifecycle_object_set(struct lifecycle_object *o, const char *name, uint32_t size,
                          uint32_t crc32c, size_t n_nodes, char *const *nodes)
{
    memset(o, 0, sizeof(*o));
    text_copy(o->name, sizeof(o->name), name);
    o->size = size;
    o->has_crc = crc32c != 0;
    o->crc32c = crc32c;
    o->n_nodes = (unsigned)n_nodes;
    for (size_t i = 0; i < n_nodes; i++) {
        text_copy(o->nodes[i], sizeof(o->nodes[i]), nodes[i]);
    }
}

bool lifecycle_epoch_is_current(int64_t epoch, int64_t now)
{
    return epoch == now || fault_on("epoch_ignored");
}

bool lifecycle_worker_is_current(const struct lifecycle_channel *c, int64_t epoch)
{
    const bool is_closed = c->journal.version != 0 && !c->journal.is_open;
    return (epoch == c->worker_epoch && !is_closed) || fault_on("epoch_ignored");
}
