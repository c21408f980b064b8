#include "media/text/caption_report.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/utf8.h"

static_assert(CUE_TEXT_MAX == 1000, "a message states it");

const struct cue_fault_text cue_fault_texts[CUE_FAULTS] = {
    [CUE_BAD_TIMES] = {"times", "expected times such as 00:01:02,500 --> 00:01:04,000"},
    [CUE_REVERSED] = {"duration", "this cue ends before it starts"},
    [CUE_NO_DURATION] = {"duration", "this cue ends when it starts"},
    [CUE_TOO_LONG] = {"duration", "this cue lasts too many hours"},
    [CUE_TOO_MUCH_TEXT] = {"length", "this cue has more than 1000 bytes of text"},
    [CUE_BAD_ENCODING] = {"encoding", "this is no text in the file's encoding; save it in UTF-8"},
};

void caption_faults_add(struct caption_faults *faults, uint32_t line, enum cue_fault kind)
{
    if (faults->n < CAPTION_FAULTS_LISTED) {
        faults->listed[faults->n] = (struct caption_fault){line, kind};
    }
    faults->n++;
}

uint32_t caption_faults_listed(const struct caption_faults *faults)
{
    return MIN(faults->n, CAPTION_FAULTS_LISTED);
}

void caption_report_put(struct bytes *out, const struct caption_report *report)
{
    bytes_put(out, report->note, strlen(report->note) + 1);
    if (report->list.len == 0) {
        return;
    }
    bytes_put_be32(out, report->faults.n);
    for (uint32_t i = 0; i < caption_faults_listed(&report->faults); i++) {
        bytes_put_be32(out, report->faults.listed[i].line);
        bytes_put_u8(out, (uint8_t)report->faults.listed[i].kind);
    }
    bytes_put(out, report->list.data, report->list.len);
}

bool caption_report_parse(const uint8_t *data, size_t len, struct caption_report *ret_report)
{
    struct caption_report r = {.note = (const char *)data};
    size_t note_len = strnlen(r.note, len);
    if (note_len == len || note_len > CAPTION_NOTE_MAX || !utf8_valid(r.note, note_len)) {
        return false;
    }
    struct cursor c = {.data = data, .len = len, .pos = note_len + 1};
    r.faults.n = cursor_left(&c) > 0 ? cursor_be32(&c) : 0;
    for (uint32_t i = 0; i < caption_faults_listed(&r.faults); i++) {
        uint32_t line = cursor_be32(&c);
        uint8_t kind = cursor_u8(&c);
        if (kind >= CUE_FAULTS) {
            return false;
        }
        r.faults.listed[i] = (struct caption_fault){line, (enum cue_fault)kind};
    }
    if (!cursor_ok(&c)) {
        return false;
    }
    r.list = (struct cursor){.data = data + c.pos, .len = cursor_left(&c)};
    *ret_report = r;
    return true;
}
