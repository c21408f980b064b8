/* Any response of a speech server gives valid cues within the piece, with at most two lines, and
 * without the blocked term. The first byte is the piece's duration, in eighths of a second. */
#include <stdlib.h>
#include <string.h>

#include "base/text/cues.h"
#include "nodes/site/transcript/layout.h"
#include "nodes/site/transcript/mask.h"
#include "proto/messages.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_cues(const struct bytes *list, uint32_t duration_ms)
{
    struct cursor all = {.data = list->data, .len = list->len};
    int64_t last_end_ms = 0;
    if (bytes_error(list) != 0 || !cue_list_valid(list->data, list->len)) {
        abort();
    }
    for (struct cue cue; cue_take(&all, &cue); last_end_ms = cue.end_ms) {
        if (cue.start_ms < last_end_ms || cue.end_ms > duration_ms ||
            strchr(cue.text, '\n') != strrchr(cue.text, '\n') ||
            strstr(cue.text, " darn ") != NULL) {
            abort();
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct filter *filter;
    Weir__ChatFilter blocked = WEIR__CHAT_FILTER__INIT;
    struct speech_transcript transcript;
    struct speech_words words;
    struct bytes list;
    blocked.pattern = message_text("darn");
    if (size == 0) {
        return 0;
    }
    const uint32_t duration_ms = data[0] * 125U;
    (void)speech_transcript_read((const char *)data + 1, size - 1, duration_ms, NULL, &transcript);
    if ((filter == NULL && filter_new(&blocked, &filter, NULL) != 0) ||
        speech_words_split(&transcript, &words) != 0) {
        abort();
    }
    speech_mask(&words, filter, NULL);
    bytes_init(&list, CUE_MINUTE_BYTES_MAX);
    speech_layout(&words, duration_ms, &list);
    check_cues(&list, duration_ms);
    bytes_close(&list);
    speech_words_close(&words);
    return 0;
}
