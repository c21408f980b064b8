/* Tells a repeated message from another one with the same nonce. The kept message decides. If its
 * text was removed a moment after it was sent, a receipt stands in for the text. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "views/chat/fold.h"
#include "views/receipts/receipts.h"

/* What the author has chosen. The gateway's facts may differ between two attempts. */
static uint64_t digest_of(const Weir__ChatMessage *m)
{
    char reply_to[24];
    (void)snprintf(reply_to, sizeof(reply_to), "%" PRId64, m->reply_to);
    return receipt_hash((const char *const[]){m->text, m->style, reply_to, NULL});
}

/* Its key differs from that of another request with this nonce. It is short-lived, because a short
 * text can be guessed from its digest. */
static Weir__RequestMark mark_of(const Weir__ChatMessage *m)
{
    Weir__RequestMark mark = WEIR__REQUEST_MARK__INIT;
    mark.user = m->user;
    mark.nonce = receipt_hash((const char *const[]){"message", m->nonce, NULL});
    mark.digest = digest_of(m);
    mark.seconds = RECEIPT_SHORT_S;
    return mark;
}

int chat_note_removed_text(struct chat_fold *f, const struct chat_item *item)
{
    const Weir__ChatRecord *r = item->record;
    if (r->body_case != CHAT_BODY(MESSAGE) || r->message->nonce[0] == '\0' ||
        f->now_ms - item->append_ms >= (int64_t)RECEIPT_SHORT_S * 1000) {
        return 0;
    }
    const Weir__RequestMark mark = mark_of(r->message);
    return receipt_put(f->txn, f->room, &mark, item->offset, item->append_ms);
}

static int judge_equal(const Weir__ChatMessage *m, const Weir__ChatMessage *first, int verdict)
{
    bool is_equal = strcmp(m->text, first->text) == 0 && strcmp(m->style, first->style) == 0 &&
                    m->reply_to == first->reply_to;
    return is_equal ? verdict : VERDICT_NONCE_USED;
}

static int judge_by_item(struct chat_fold *f, const Weir__ChatMessage *m, int64_t first)
{
    struct chat_item item;
    int rc = chat_item_get(f->txn, f->room, first, &item);
    if (rc != 0) {
        return rc;
    }
    const Weir__ChatRecord *r = item.record;
    if (r == NULL || r->body_case != CHAT_BODY(MESSAGE)) {
        return VERDICT_NONCE_USED;
    }
    if (!chat_is_blank(f, &item)) {
        return judge_equal(m, r->message, VERDICT_DUPLICATE);
    }
    const Weir__RequestMark mark = mark_of(m);
    rc = receipt_judge(f->txn, f->room, &mark, f->now_ms, &first);
    return rc == 0 ? VERDICT_NONCE_USED : rc;
}

int chat_judge_used_nonce(struct chat_fold *f, const Weir__ChatMessage *m, int64_t first)
{
    Weir__ChatAction *held = NULL;
    int rc = view_get(f->txn, KEY(chat_held, f->room, first), &held);
    if (rc != 0) {
        return rc;
    }
    f->detail = first;
    if (fold_rules(f->txn) < RECEIPT_RULES) {
        return held->record != NULL ? VERDICT_HELD : VERDICT_DUPLICATE;
    }
    return held->record != NULL ? judge_equal(m, held->record->message, VERDICT_HELD)
                                : judge_by_item(f, m, first);
}
