#include "nodes/runtime/json/chat.h"

#include "nodes/runtime/json/members.h"
#include "nodes/runtime/json/out.h"
#include "views/accounts/standing.h"
#include "views/ledger/ledger.h"

static void put_badge(struct bytes *out, const char *kind)
{
    json_put_comma(out);
    bytes_printf(out, "{\"kind\":");
    json_put_string(out, kind);
    bytes_put_u8(out, '}');
}

static void put_badges(struct bytes *out, const char *role, const struct chat_badge *sub,
                       unsigned flags)
{
    json_put_raw(out, ",\"badges\":[");
    if (role[0] != '\0') {
        put_badge(out, role);
    }
    if (sub->tier > 0) {
        json_put_comma(out);
        bytes_printf(out, "{\"kind\":\"sub\",\"tier\":%u,\"months\":%u}", sub->tier, sub->months);
    }
    if ((flags & CHAT_GIFTER) != 0) {
        put_badge(out, "gifter");
    }
    bytes_put_u8(out, ']');
}

void chat_json_put_appearance(struct bytes *out, const Weir__ChatMessage *m, const char *role,
                              const struct chat_badge *sub, unsigned flags)
{
    put_badges(out, role, sub, flags);
    if (m->color != NULL && m->color[0] != '\0') {
        json_put_member(out, "color", m->color);
    }
    if (m->style != NULL && m->style[0] != '\0') {
        json_put_member(out, "style", m->style);
    }
    if ((flags & CHAT_FIRST) != 0) {
        json_put_raw(out, ",\"first\":true");
    }
}

void chat_json_put_details(struct bytes *out, const Weir__ChatRecord *r)
{
    if (r->body_case != WEIR__CHAT_RECORD__BODY_NOTICE) {
        return;
    }
    if (r->notice->tip != NULL) {
        members_put(out, "minor currency digits message anonymous", &r->notice->tip->base);
    }
    if (r->notice->cause[0] != '\0') {
        json_put_member(out, "cause", r->notice->cause);
    }
}

bool chat_json_hides_payer(struct views *views, const Weir__ChatNotice *n, int64_t ms)
{
    Weir__LedgerRecord *booked = NULL;
    int rc = ledger_entry_record(views, n->source_partition, n->source_offset, &booked);
    if (rc != 0) {
        return false;
    }
    bool is_hidden = accounts_hides_author(views, ledger_payer(booked), ms);
    weir__ledger_record__free_unpacked(booked, NULL);
    return is_hidden;
}
