#include "clients/backup/shares/summary.h"

#include <string.h>
#include <sys/param.h>

#include "clients/backup/files.h"

#define MAGIC      "WEIRBSUM"
#define MAGIC_SIZE 8
#define VERSION    1
#define FILE_MAX   4096 /* leaves room for later versions */

/* --- Bytes --- */

void summary_encode(const struct summary *s, struct bytes *out)
{
    const int64_t times[] = {s->newest_ms, s->oldest_ms, s->checkpoint_ms, s->media_ms};
    const size_t start = out->len;
    uint8_t hash[MANIFEST_HASH_SIZE];
    bytes_put(out, MAGIC, MAGIC_SIZE);
    bytes_put_le32(out, VERSION);
    bytes_put_le32(out, s->n_shares);
    bytes_put_le32(out, s->share);
    bytes_put_le64(out, s->id);
    bytes_put_le64(out, s->cluster_id);
    for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
        bytes_put_le64(out, (uint64_t)times[i]);
    }
    bytes_put_le64(out, s->bytes);
    bytes_put_le64(out, s->files);
    bytes_put_le64(out, s->missing_files);
    bytes_put(out, s->public_key, sizeof(s->public_key));
    if (bytes_error(out) == 0) {
        manifest_hash(out->data + start, out->len - start, hash);
        bytes_put(out, hash, sizeof(hash));
    }
}

int summary_decode(const void *data, size_t len, struct summary *ret_summary)
{
    struct summary s = {0};
    struct cursor c;
    if (!manifest_open_checked(MAGIC, data, len, &c)) {
        return WEIR_ECORRUPT;
    }
    if (cursor_le32(&c) != VERSION) {
        return WEIR_EVERSION;
    }
    s.n_shares = cursor_le32(&c);
    s.share = cursor_le32(&c);
    s.id = cursor_le64(&c);
    s.cluster_id = cursor_le64(&c);
    s.newest_ms = manifest_take_number(&c);
    s.oldest_ms = manifest_take_number(&c);
    s.checkpoint_ms = manifest_take_number(&c);
    s.media_ms = manifest_take_number(&c);
    s.bytes = cursor_le64(&c);
    s.files = cursor_le64(&c);
    s.missing_files = cursor_le64(&c);
    const uint8_t *key = cursor_take(&c, sizeof(s.public_key));
    if (key == NULL || !cursor_ok(&c) || cursor_left(&c) > 0 ||
        !manifest_is_valid_share(s.share, s.n_shares)) {
        return WEIR_ECORRUPT;
    }
    memcpy(s.public_key, key, sizeof(s.public_key));
    *ret_summary = s;
    return 0;
}

/* --- Files --- */

int summary_store(struct target *t, const struct summary *s, struct error *err)
{
    struct bytes bytes;
    bytes_init(&bytes, SUMMARY_SIZE);
    summary_encode(s, &bytes);
    int rc = bytes_error(&bytes) == 0 ? target_put(t, SUMMARY_NAME, bytes.data, bytes.len, err)
                                      : error_set(err, WEIR_ENOMEM, "out of memory");
    bytes_close(&bytes);
    return rc;
}

static struct file_name name_of(uint32_t share)
{
    struct file_name name = {SUMMARY_NAME};
    if (share != SHARE_NONE) {
        (void)snprintf(name.text, sizeof(name.text), FILES_SHARES "/%u/" SUMMARY_NAME, share);
    }
    return name;
}

int summary_load(struct target *t, uint32_t share, struct summary *ret_summary, struct error *err)
{
    const struct file_name name = name_of(share);
    struct summary s = {0};
    struct bytes bytes;
    bytes_init(&bytes, FILE_MAX);
    int rc = target_get(t, name.text, 0, 0, &bytes, err);
    bool is_explained = rc != 0 && rc != WEIR_ENOTFOUND && rc != WEIR_ETOOBIG;
    if (rc == 0) {
        rc = summary_decode(bytes.data, bytes.len, &s);
    }
    bytes_close(&bytes);
    if (rc == 0 && s.share != share) {
        rc = WEIR_ECORRUPT;
    }
    if (rc != 0) {
        return is_explained ? rc : files_refuse(t, name.text, rc, err);
    }
    *ret_summary = s;
    return 0;
}

/* Any other failure is one of the file. It must stop neither the records nor a restore. */
static bool is_outage(int code)
{
    return code == WEIR_ENOMEM || code == WEIR_ECLOSED || code == WEIR_ETIMEOUT ||
           code == WEIR_EUNAVAILABLE;
}

int summary_load_shares(struct target *t, uint64_t id, uint32_t from, uint32_t to,
                        struct summary *shares, struct error *err)
{
    uint32_t ahead = from;
    for (uint32_t i = from; i < to; i++) {
        for (; ahead < MIN(to, i + TARGET_WINDOW_FILES); ahead++) {
            target_prefetch(t, name_of(ahead).text, SUMMARY_SIZE);
        }
        int rc = summary_load(t, i, &shares[i], err);
        if (is_outage(rc)) {
            return rc;
        }
        if (rc != 0 || shares[i].id != id) {
            shares[i] = (struct summary){0};
        }
    }
    return 0;
}

struct summary summary_total(const struct summary *shares, uint32_t n)
{
    struct summary total = {.media_ms = shares[0].media_ms};
    for (uint32_t i = 0; i < n; i++) {
        total.media_ms = MIN(total.media_ms, shares[i].media_ms);
        total.bytes += shares[i].bytes;
        total.files += shares[i].files;
        total.missing_files += shares[i].missing_files;
    }
    return total;
}
