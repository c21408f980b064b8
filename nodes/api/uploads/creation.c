#include "nodes/api/uploads/creation.h"

#include <assert.h>
#include <inttypes.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "nodes/api/budget/budget.h"
#include "views/accounts/audience.h"

#define MIB (1U << 20)

static_assert(CONFIG_LADDER_MAX <= UPLOAD_LADDER_MAX + 1, "any ladder fits into the record");

uint64_t creation_length_max(const struct node *node)
{
    return (uint64_t)node->config->upload_max_mib * MIB;
}

bool creation_check_length(struct api_request *req, const struct creation *c)
{
    if (creation_length_max(req->node) == 0) {
        api_error(req, 403, "uploads_off", "this site takes no uploads (upload.max_mib)");
    } else if (c->record.length == 0) {
        api_error(req, 400, "empty", "the file is empty");
    } else if (c->record.length > creation_length_max(req->node)) {
        api_error(req, 413, "file_too_big",
                  "the file has %" PRIu64 " MiB; this site takes up to %" PRIu32
                  " MiB (upload.max_mib)",
                  howmany(c->record.length, MIB), req->node->config->upload_max_mib);
    }
    return !req->answered;
}

bool creation_take_metadata(const struct api_request *req, struct creation *c, const char *metadata)
{
    if (!upload_metadata_parse(metadata, &c->parsed) ||
        !str_copy(c->metadata, sizeof(c->metadata), metadata)) {
        return false;
    }
    c->record.title = c->parsed.title;
    c->record.prefers_file_title =
        upload_metadata_prefers_tag(&c->parsed) &&
        views_support(req->views, VIEW_LIFECYCLE, req->name, UPLOAD_CONTENTS_RULES);
    c->record.metadata = c->metadata;
    return true;
}

static bool require_room(struct api_request *req, const struct creation *c, enum verdict verdict)
{
    if (verdict == VERDICT_RATE) {
        api_error(req, 403, "too_many_uploads",
                  "%s has %d unfinished uploads; wait for one, or cancel one", req->name,
                  UPLOADS_OPEN_MAX);
    } else if (verdict == VERDICT_LIMIT && c->originals_bytes > 0) {
        api_error(req, 413, "quota",
                  "the file does not fit beside %" PRIu64 " MiB of kept originals; accept "
                  "incomplete recordings, or delete recordings and empty the trash",
                  howmany(c->originals_bytes, MIB));
    } else if (verdict == VERDICT_LIMIT) {
        api_error(req, 413, "quota",
                  "the file has %" PRIu64 " MiB, and %s has %" PRIu64
                  " MiB left for all its uploads; delete recordings first",
                  howmany(c->record.length, MIB), req->name, c->record.room_bytes / MIB);
    }
    return !req->answered;
}

/* The audience comes first, so no failure leaves a public recording. */
static bool submit_records(struct api_request *req, struct creation *c)
{
    const Weir__AudienceSet begun = audience_of_draft(req->name, c->record.id, DRAFT_BEGUN);
    if (!api_require_rules(req, VIEW_ACCOUNTS, req->name, AUDIENCE_RULES) ||
        !api_submit(req, "audience", VIEW_ACCOUNTS, req->name, &begun.base, 0) ||
        !api_submit(req, "upload", VIEW_LIFECYCLE, req->name, &c->record.base,
                    ACCEPT(RATE) | ACCEPT(LIMIT) | ACCEPT(DUPLICATE) | ACCEPT(NOT_FOUND) |
                        ACCEPT(EXISTS))) {
        return false;
    }
    const enum verdict verdict = req->verdict;
    if (verdict == VERDICT_OK || verdict == VERDICT_DUPLICATE) {
        return true;
    }
    c->is_repeat = verdict == VERDICT_EXISTS;
    const Weir__AudienceSet dropped = audience_of_draft(req->name, c->record.id, DRAFT_DROPPED);
    return api_submit(req, "audience", VIEW_ACCOUNTS, req->name, &dropped.base, 0) &&
           require_room(req, c, verdict);
}

static bool charge_details(struct api_request *req, const Weir__RecordingEdit *edit)
{
    return edit == NULL || budget_charge_text(req, weir__recording_edit__get_packed_size(edit));
}

bool creation_submit(struct api_request *req, struct creation *c)
{
    const struct config *config = req->node->config;
    struct upload_room room = {0};
    if (!api_find_channel(req, NULL) ||
        !api_require_rules(req, VIEW_LIFECYCLE, req->name, UPLOAD_RULES) ||
        !budget_channel_left(req, c->record.length, &room.bytes) ||
        !api_check(req, upload_room_add_open(req->views, req->name, &room), "storage")) {
        return false;
    }
    stream_settings_get(req->node, req->name, &c->settings);
    stream_ladder_or_default(config, c->settings.ladder);
    c->record.id = env_random_u64(req->node->env) | 1; /* never 0 */
    c->record.keep_ms = config->upload_keep_ms;
    c->record.room_bytes = room.bytes;
    c->originals_bytes = room.originals;
    c->record.ladder = c->settings.ladder;
    c->record.adapts_timing = views_support(req->views, VIEW_LIFECYCLE, req->name, VIEW_RULES_15);
    c->record.segment_ms = config->media_segment_ms;
    (void)snprintf(req->id, sizeof(req->id), "%016" PRIx64, c->record.id);
    return require_room(req, c, upload_room_check(&room, c->record.length)) &&
           budget_admit_upload(req, c->record.length) && charge_details(req, c->record.edit) &&
           submit_records(req, c);
}
