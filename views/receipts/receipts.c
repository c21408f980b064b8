#include "views/receipts/receipts.h"

#include <sodium.h>
#include <string.h>

#include "views/schema/entry.h"

static int end_of_receipt(const struct stored_key *kv, int64_t *ret_ms)
{
    const Weir__Receipt *receipt = NULL;
    int rc = stored_message(kv, &receipt);
    if (rc == 0) {
        *ret_ms = receipt->until_ms;
    }
    return rc;
}

#define AFTER_A_DAY AGED("about a day after the request, at the latest")

TABLE(request_receipts, "\377receipt\0", "A user's last accepted chat request with a nonce.",
      .key = {CHANNEL_PART, USER_PART, ID_PART("nonce")}, .value = AS_MESSAGE(receipt),
      .is_secret = true, .with_user = AFTER_A_DAY, .with_channel = AFTER_A_DAY,
      .age = {.since = end_of_receipt});

uint64_t receipt_hash(const char *const *texts)
{
    crypto_generichash_state state;
    uint8_t hash[crypto_generichash_BYTES_MIN];
    crypto_generichash_init(&state, NULL, 0, sizeof(hash));
    for (size_t i = 0; texts[i] != NULL; i++) {
        crypto_generichash_update(&state, (const uint8_t *)texts[i], strlen(texts[i]) + 1);
    }
    crypto_generichash_final(&state, hash, sizeof(hash));
    return load_be64(hash);
}

static bool counts(struct fold_txn *txn, const Weir__RequestMark *mark)
{
    return mark != NULL && fold_rules(txn) >= RECEIPT_RULES;
}

int receipt_judge(struct fold_txn *txn, const char *channel, const Weir__RequestMark *mark,
                  int64_t now_ms, int64_t *ret_offset)
{
    const Weir__Receipt *receipt = NULL;
    if (!counts(txn, mark)) {
        return 0;
    }
    if (!name_valid(channel) || !name_valid(mark->user) || mark->seconds > RECEIPT_LONG_S) {
        return VERDICT_MALFORMED;
    }
    int rc = view_get(txn, KEY(request_receipts, channel, mark->user, mark->nonce), &receipt);
    if (rc != 0 || receipt->until_ms <= now_ms || receipt->digest != mark->digest) {
        return rc;
    }
    *ret_offset = receipt->offset;
    return VERDICT_DUPLICATE;
}

int receipt_put(struct fold_txn *txn, const char *channel, const Weir__RequestMark *mark,
                int64_t offset, int64_t append_ms)
{
    Weir__Receipt receipt = WEIR__RECEIPT__INIT;
    if (!counts(txn, mark)) {
        return 0;
    }
    receipt.digest = mark->digest;
    receipt.offset = offset;
    receipt.until_ms = append_ms + (int64_t)mark->seconds * 1000;
    return view_put(txn, KEY(request_receipts, channel, mark->user, mark->nonce), &receipt.base);
}

int receipt_find(struct views *views, enum view_topic topic, const char *channel,
                 const Weir__RequestMark *mark, int64_t now_ms, int64_t *ret_offset)
{
    struct fold_txn *txn = NULL;
    int rc = views_read_key(views, topic, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = receipt_judge(txn, channel, mark, now_ms, ret_offset);
    views_read_end(txn);
    if (rc < 0) {
        return rc;
    }
    return rc == VERDICT_DUPLICATE ? 0 : WEIR_ENOTFOUND;
}
