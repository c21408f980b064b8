/* Whether more bytes fit an account, the site and the disks (docs/reference/budgets.md).
 *
 * storage_measure asks the homes, and storage_room decides. No sum is stored, so a transfer, a
 * deletion or a restore can't leave a wrong one. Loop thread. */
#ifndef NODES_SITE_BUDGET_STORAGE_H
#define NODES_SITE_BUDGET_STORAGE_H

#include "nodes/homes/homes.h"
#include "nodes/runtime/role.h"
#include "proto/accounts.pb-c.h"
#include "views/recording/use.h"

#define STORAGE_UNLIMITED (INT64_C(1) << 60)

enum storage_limit { STORAGE_CHANNEL, STORAGE_ACCOUNT, STORAGE_SITE, STORAGE_DISK, STORAGE_LIMITS };

/* Live video asks for nothing. */
enum storage_purpose {
    STORAGE_FOR_UPLOAD,     /* a new one, by the length of its file */
    STORAGE_FOR_CACHE,      /* an added rendition; its room is the cache's whole share */
    STORAGE_FOR_CONVERSION, /* of an accepted upload, which waits for a full disk */
    STORAGE_FOR_RERUN,      /* its recording, for which limits delete as for live video */
    STORAGE_FOR_LOG,        /* captions and pictures */
};
bool storage_limit_applies(enum storage_limit limit, enum storage_purpose purpose);

struct storage_report {
    enum storage_purpose purpose;
    struct storage_use channel, account, site;
    int64_t logged; /* by the account, in the last week */
    /* These five may be STORAGE_UNLIMITED. */
    int64_t channel_left; /* of its limit, beside its recordings; if ample, a lower bound */
    int64_t channel_max, account_max, site_max;
    int64_t channel_cache_max;
    struct storage_disk {
        int64_t free; /* above the reserve for live video */
        int64_t pending, own_pending;
        int64_t headroom, evictable; /* as in DiskRoomReply */
    } disks[HOMES_LIST_MAX];         /* of the channel's homes that have replied */
    unsigned n_disks, n_replicas;
    bool is_incomplete; /* the sums lack a partition */
    /* A node of 0.5 may still apply the limits. It counts cached renditions and originals, and
     * would erase recordings for them. So they take room, too. */
    bool counts_all;
};

/* --- Deciding (storage.c); pure --- */

struct storage_room {
    int64_t bytes;            /* so many more fit; negative: the limit is exceeded */
    enum storage_limit limit; /* the tightest one */
};
struct storage_room storage_room(const struct storage_report *report);
int64_t storage_room_within(const struct storage_report *report, enum storage_limit limit);
/* Cached renditions and kept originals count against no limit. Beside each limit, each of the two
 * has a share of this size. */
int64_t storage_share_beside(int64_t limit_bytes);
/* For STORAGE_FOR_CACHE, and a recording with `own_bytes` in the cache. A rendition that begins
 * has `new_bytes`, and is refused while the other recordings exceed a share. It may exceed the
 * share together with them, which evicts those that are idle. */
bool storage_fits_cache(const struct storage_report *report, int64_t own_bytes, int64_t new_bytes);
/* For STORAGE_FOR_CONVERSION. The file is on the disks already. */
bool storage_fits_original(const struct storage_report *report, int64_t length);
/* For messages: "the account". */
const char *storage_limit_name(enum storage_limit limit);

/* --- Measuring (measure.c) --- */

struct storage_question {
    enum storage_purpose purpose;
    const char *channel; /* one that this node serves; its owner's budget applies */
    const char *user;    /* instead of a channel */
    /* Runs once, in a later turn of the loop. The report is borrowed. */
    void (*cb)(void *data, const struct storage_report *report);
    void *data;
    int64_t length; /* for STORAGE_FOR_UPLOAD */
};
/* The report includes every record that was acknowledged before. `*handle` is as for calls
 * (calls.h). WEIR_ENOMEM, or an error of the views. */
struct storage_measurement;
int storage_measure(const struct node *node, const struct storage_question *question,
                    struct storage_measurement **handle);
void storage_measure_cancel(struct storage_measurement **handle);

/* The share of a channel's cached renditions: beside its limit, or else beside the budget that the
 * operator has set for accounts. `limit_bytes` 0: it has none. May be STORAGE_UNLIMITED. */
int64_t storage_channel_cache_max(const struct node *node, uint64_t limit_bytes);
/* What bounds the clips that viewers make in a channel without a quota: the owner's budget as this
 * node derives it, and the site's limit. 0: nothing. */
uint32_t storage_viewer_clips_mib(const struct node *node, const char *owner);

/* --- Bytes in the log (logged.c) --- */

/* In a week. Even a full account can correct its captions, or change its picture. */
#define STORAGE_LOG_BYTES_MIN (INT64_C(8) << 20)
/* The most for a week, if the account's video leaves `budget` bytes. `channel` may be NULL. */
int64_t storage_log_allowance(const struct node *node, const char *channel, int64_t budget);

/* The subject of an account's reservations. A later user of its name gets another one. */
struct storage_subject {
    char text[33];
};
int storage_subject_of(struct views *views, const char *user, struct storage_subject *ret_subject);
int64_t storage_logged(const struct node *node, const struct storage_subject *subject);
/* A record for `accounts` that counts these bytes for a week, unless the sum would exceed
 * `bytes_max`. It borrows the subject. */
Weir__Reservation storage_log_record(const struct node *node, const struct storage_subject *subject,
                                     int64_t bytes, int64_t bytes_max);

#endif
