#include "clients/backup/lease.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/strbuf.h"

#define NAME     "lock"
#define PREFIX   "weir-backup-lock-1 "
#define RENEW_MS (LEASE_MS / 6)
#define TEXT_MAX 256

struct holder {
    uint64_t owner, machine; /* owner 0: nobody */
    int64_t pid, renewed_ms;
};

/* 0: unknown. */
static uint64_t this_machine(void)
{
    char text[TEXT_MAX];
    uint8_t hash[crypto_generichash_BYTES_MIN];
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    if (file == NULL) {
        return 0;
    }
    size_t len = fread(text, 1, sizeof(text) / 2, file);
    (void)fclose(file);
    ssize_t more = readlink("/proc/self/ns/pid", text + len, sizeof(text) - len);
    if (len == 0 || more <= 0) {
        return 0;
    }
    (void)crypto_generichash(hash, sizeof(hash), (const uint8_t *)text, len + (size_t)more, NULL,
                             0);
    return load_le64(hash);
}

static int holder_get(struct target *t, struct holder *ret_holder, struct error *err)
{
    struct bytes text;
    bytes_init(&text, TEXT_MAX);
    int rc = target_get(t, NAME, 0, 0, &text, err);
    bytes_put_u8(&text, 0);
    *ret_holder = (struct holder){0};
    if (rc == 0 && bytes_error(&text) != 0) {
        rc = error_set(err, bytes_error(&text), "%s can't be read", target_path(t, NAME));
    }
    if (rc == 0 && strncmp((const char *)text.data, PREFIX, strlen(PREFIX)) == 0) {
        char *at = (char *)text.data + strlen(PREFIX);
        ret_holder->owner = strtoull(at, &at, 16);
        ret_holder->machine = strtoull(at, &at, 16);
        ret_holder->pid = strtoll(at, &at, 10);
        ret_holder->renewed_ms = strtoll(at, &at, 10);
    }
    bytes_close(&text);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static bool has_ended(const struct holder *h, int64_t now_ms)
{
    if (h->owner == 0 || h->renewed_ms < now_ms - LEASE_MS) {
        return true;
    }
    return h->machine != 0 && h->machine == this_machine() && h->pid > 0 && h->pid <= INT32_MAX &&
           kill((pid_t)h->pid, 0) != 0 && errno == ESRCH;
}

static int in_use(struct target *t, const struct holder *h, struct error *err)
{
    return error_set(err, WEIR_EBUSY,
                     "%s is in use by another `weir backup run` (process %" PRId64
                     "); if that has ended, its lock expires within %d s",
                     t->root, h->pid, LEASE_MS / 1000);
}

int lease_hold(struct lease *lease, struct target *t, struct error *err)
{
    char text[TEXT_MAX];
    struct holder h;
    int rc = holder_get(t, &h, err);
    if (rc != 0) {
        return rc;
    }
    int64_t now_ms = env_wall_ms(t->env);
    bool ours = lease->owner != 0 && h.owner == lease->owner;
    if (ours && llabs(now_ms - lease->renewed_ms) < RENEW_MS) {
        return 0;
    }
    if (!ours && !has_ended(&h, now_ms)) {
        return in_use(t, &h, err);
    }
    /* Whoever has had it meanwhile may have changed the backup, so the writer must load it
     * again. */
    if (!ours && lease->renewed_ms != 0) {
        lease->renewed_ms = 0;
        return error_set(err, WEIR_EUNAVAILABLE, "%s was replaced or deleted",
                         target_path(t, NAME));
    }
    if (lease->owner == 0) {
        lease->owner = env_random_u64(t->env) | 1;
    }
    size_t len =
        str_print(text, sizeof(text), PREFIX "%016" PRIx64 " %016" PRIx64 " %ld %" PRId64 "\n",
                  lease->owner, this_machine(), (long)getpid(), now_ms);
    rc = target_put(t, NAME, text, len, err);
    if (rc == WEIR_ENOSPC && ours) {
        return 0; /* the holder must still be able to delete */
    }
    if (rc == 0) {
        rc = holder_get(t, &h, err);
    }
    if (rc != 0) {
        return rc;
    }
    if (h.owner != lease->owner) {
        return in_use(t, &h, err);
    }
    lease->renewed_ms = now_ms;
    return 0;
}

void lease_release(struct lease *lease, struct target *t)
{
    struct holder h;
    if (lease->renewed_ms != 0 && holder_get(t, &h, NULL) == 0 && h.owner == lease->owner) {
        (void)target_delete(t, NAME, NULL);
    }
    *lease = (struct lease){0};
}
