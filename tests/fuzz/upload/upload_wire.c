/* What a node parses of an upload: its metadata, and the frames of its converter. */
#include <stdlib.h>
#include <string.h>

#include "media/input/file/wire.h"
#include "views/text.h"
#include "views/upload/metadata.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_texts(const struct wire_frame *f)
{
    struct file_tags tags;
    struct file_audio_track audio;
    struct file_chapter chapter;
    struct file_subtitles subtitles;
    struct file_losses losses;
    const char *description = NULL;
    if ((file_get_tags(f, &tags) == 0 && strlen(tags.title) > FILE_TITLE_MAX) ||
        (file_get_audio_track(f, &audio) == 0 && strlen(audio.language) > CUE_LANGUAGE_MAX) ||
        (file_get_chapter(f, &chapter) == 0 && strlen(chapter.title) > FILE_TITLE_MAX) ||
        (file_get_subtitles(f, &subtitles) == 0 &&
         subtitles.cues + subtitles.len != f->payload + f->len) ||
        (file_get_description(f, &description) == 0 &&
         !text_lines_valid(description, (size_t)FILE_DESCRIPTION_MAX)) ||
        (file_check_cover(f) == 0 && f->payload[0] != 'R') ||
        (file_get_losses(f, &losses) == 0 && f->len != sizeof(losses))) {
        abort();
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct wire_frame f = {.payload = data, .len = size};
    struct upload_metadata metadata;
    struct file_refusal refusal;
    struct file_job job;
    struct file_plan plan;
    struct file_range range;
    char *header = size > 0 ? strndup((const char *)data, size) : NULL;
    if (header != NULL && upload_metadata_parse(header, &metadata) &&
        !text_valid_within(metadata.title, LIFECYCLE_TITLE_MAX)) {
        abort();
    }
    free(header);
    check_texts(&f);
    if (file_get_refusal(&f, &refusal) == 0 &&
        (!text_valid_within(refusal.reason, UPLOAD_REASON_MAX) ||
         !text_valid_within(refusal.message, UPLOAD_MESSAGE_MAX))) {
        abort();
    }
    if (file_get_job(&f, &job) == 0 && strlen(job.ladder) >= sizeof(job.ladder)) {
        abort();
    }
    if (file_get_plan(&f, &plan) == 0 &&
        !text_is_word(plan.renditions.names[1], 0, WIRE_NAME_SIZE - 1)) {
        abort();
    }
    if (file_get_range(&f, &range) == 0 && range.data + range.len != data + size) {
        abort();
    }
    return 0;
}
