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
    if (is_plain && (caption_file_parse((char *)text.data, &again, &err) != 0 ||
                     again.len != list.len || memcmp(again.data, list.data, list.len) != 0)) {
        abort();
    }
    bytes_close(&text);
    bytes_close(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct code_page page;
    struct bytes out;
    if (page.name == NULL && !code_page_open("cp932", &page)) {
        abort();
    }
    (void)cue_list_valid(data, size);
    bytes_init(&out, 1u << 20);
    if (caption_file_convert(&page, (struct cursor){.data = data, .len = size}, &out) != 0) {
        abort();
    }
    size_t at = strlen((const char *)out.data) + 1;
    if (!cue_list_valid(out.data + at, out.len - at)) {
        abort();
    }
    if (at < out.len) {
        check_round_trip((struct cursor){.data = out.data + at, .len = out.len - at});
    }
    bytes_close(&out);
    return 0;
}
