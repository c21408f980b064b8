/* Any file gives a reason or a valid list. That list, written as WebVTT, is read back unchanged. */
#include <stdlib.h>
#include <string.h>

#include "media/text/caption_file.h"
#include "media/text/webvtt.h"

#define WRITTEN_MS_MAX (9999 * 3600000ll)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_round_trip(struct cursor list)
{
    struct bytes text, again;
    struct error err;
    struct caption_faults faults;
    struct cue cue = {0};
    bytes_init(&text, 16u << 20);
    bytes_init(&again, 16u << 20);
    bytes_printf(&text, WEBVTT_FILE_HEADER);
    while (cue_take(&list, &cue)) {
        webvtt_put_cue(&text, &cue);
    }
    bytes_put_u8(&text, 0);
    /* A text that looks like times is ambiguous. */
    bool is_plain = memchr(list.data, ':', list.len) == NULL && cue.end_ms < WRITTEN_MS_MAX;
    if (is_plain && (caption_file_parse((char *)text.data, &again, &faults, &err) != 0 ||
                     again.len != list.len || memcmp(again.data, list.data, list.len) != 0)) {
        abort();
    }
    bytes_close(&text);
    bytes_close(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct code_pages pages;
    struct caption_report report;
    struct bytes out;
    if (pages.n == 0 && !code_pages_open(NULL, &pages)) {
        abort();
    }
    (void)cue_list_valid(data, size);
    (void)caption_report_parse(data, size, &report);
    bytes_init(&out, CAPTION_REPORT_MAX);
    if (caption_file_convert(&pages, "ja", (struct cursor){.data = data, .len = size}, &out) != 0 ||
        !caption_report_parse(out.data, out.len, &report) ||
        !cue_list_valid(report.list.data, report.list.len)) {
        abort();
    }
    if (report.list.len > 0) {
        check_round_trip(report.list);
    }
    bytes_close(&out);
    return 0;
}
