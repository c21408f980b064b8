/* Any bytes on a journal's link. What parses is written back the same, and a member survives it. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "journal_checksum.h"
#include "nodes/services/journal/item.h"
#include "nodes/services/journal/protocol/member.h"
#include "nodes/services/journal/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void write_back(const struct journal_reader *r)
{
    struct bytes out;
    bytes_init(&out, JOURNAL_FRAME_MAX);
    journal_message_put(&out, &r->message);
    assert(out.len == r->frame_len && memcmp(out.data, r->frame, out.len) == 0);
    bytes_close(&out);
}

static void receive(struct journal_member *member, const struct journal_message *m)
{
    struct journal_update update = m->update;
    struct journal_item *item = NULL;
    struct journal_ack ack;
    if (update.kind == JOURNAL_ENTRY) {
        if (journal_item_new(m->record, m->record_len, &item) != 0) {
            return;
        }
        update.entry = item->entry;
    }
    if (!journal_member_receive(member, &update, &ack)) {
        journal_item_free(item);
    }
    journal_member_trim(member, &update.steps);
    assert(journal_member_visible(member) <= ack.last);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct journal_reader reader = {0};
    struct journal_member member;
    struct cursor input;
    uint8_t *copy = malloc(size + 1);
    assert(copy != NULL);
    memcpy(copy, data, size);
    cursor_init(&input, copy, size);
    journal_member_init(&member, 7, journal_item_free);
    mend_checksum(copy, size);
    while (journal_reader_next(&reader, &input) == 1) {
        write_back(&reader);
        receive(&member, &reader.message);
        mend_checksum(copy + input.pos, cursor_left(&input));
    }
    journal_member_close(&member);
    journal_reader_close(&reader);
    free(copy);
    return 0;
}
