#include "nodes/api/uploads/json.h"

#include <inttypes.h>

#include "base/text/strbuf.h"
#include "nodes/runtime/json/build.h"
#include "views/upload/loss_note.h"

#define MESSAGE_SIZE 1024

static const struct {
    const char *name, *words, *without_amount;
    bool is_duration;
} kinds[LOSS_NOTE_KINDS] = {
    [UPLOAD_LOSS_VIDEO] = {"video", "of video", "some video", true},
    [UPLOAD_LOSS_AUDIO] = {"audio", "of audio", "some audio", true},
    [UPLOAD_LOSS_END] = {"end", "at the file's end", "the file's end", true},
    [UPLOAD_LOSS_VIDEO_TRACKS] = {"video_tracks", "video track", "video tracks", false},
    [UPLOAD_LOSS_AUDIO_TRACKS] = {"audio_tracks", "audio track", "audio tracks", false},
    [UPLOAD_LOSS_SUBTITLE_TRACKS] = {"subtitle_tracks", "subtitle track", "subtitles", false},
    [UPLOAD_LOSS_CHAPTERS] = {"chapters", "chapter", "chapters", false},
    [LOSS_NOTE_TITLE] = {"title", .without_amount = "the file's title"},
    [LOSS_NOTE_DATE] = {"date", .without_amount = "the file's date"},
    [LOSS_NOTE_DESCRIPTION] = {"description", .without_amount = "the file's description"},
    [LOSS_NOTE_COVER] = {"cover", .without_amount = "the file's cover"},
};

static void put_position(struct strbuf *out, const char *word, uint32_t ms)
{
    const unsigned seconds = ms / 1000;
    strbuf_printf(out, " %s %u:%02u:%02u", word, seconds / 3600, seconds / 60 % 60, seconds % 60);
}

static void put_loss(struct strbuf *out, unsigned kind, const struct upload_loss *loss)
{
    if (loss->amount == 0) {
        strbuf_put(out, kinds[kind].without_amount);
        return;
    }
    if (!kinds[kind].is_duration) {
        strbuf_printf(out, "%" PRIu32 " %s%s", loss->amount, kinds[kind].words,
                      loss->amount == 1 ? "" : "s");
        return;
    }
    strbuf_printf(out, "%g s %s", loss->amount / 1000.0, kinds[kind].words);
    if (kind != UPLOAD_LOSS_END) {
        put_position(out, "between", loss->from_ms);
        put_position(out, "and", loss->to_ms + 999);
    }
}

static json_t *loss_json(unsigned kind, const struct upload_loss *loss)
{
    if (loss->amount == 0) {
        return JSON_OBJECT(JSON_TEXT("what", kinds[kind].name));
    }
    if (!kinds[kind].is_duration) {
        return JSON_OBJECT(JSON_TEXT("what", kinds[kind].name), JSON_INT("count", loss->amount));
    }
    return JSON_OBJECT(JSON_TEXT("what", kinds[kind].name), JSON_INT("duration_ms", loss->amount),
                       JSON_INT("from_ms", loss->from_ms), JSON_INT("to_ms", loss->to_ms));
}

static json_t *losses_json(const struct upload *u)
{
    char text[MESSAGE_SIZE];
    struct strbuf message = strbuf_over(text, sizeof(text));
    const char *separator = "the recording lacks ";
    json_t *missing = json_array();
    for (unsigned kind = 0; kind < LOSS_NOTE_KINDS; kind++) {
        const struct upload_loss loss =
            kind < UPLOAD_LOSS_KINDS ? u->losses[kind] : (struct upload_loss){0};
        if (loss.amount > 0 || (u->noted_losses & (1U << kind)) != 0) {
            strbuf_put(&message, separator);
            separator = ", ";
            put_loss(&message, kind, &loss);
            missing = json_with_element(missing, loss_json(kind, &loss));
        }
    }
    const char *warning = "incomplete";
    if (u->reason[0] != '\0') {
        warning = u->reason;
        strbuf_printf(&message, "; %s", u->message);
    }
    if ((u->noted_losses & ~LOSS_NOTE_TAGS) != 0 && !u->keeps_original) {
        strbuf_put(&message, "; keep your file, because the site stores no originals during its "
                             "upgrade");
    }
    if (u->has_dropped_original) {
        strbuf_put(&message, "; keep your file, because the allowance for originals is full");
    }
    return JSON_OBJECT(JSON_TEXT("warning", warning), JSON_TEXT("message", text),
                       JSON_TAKE("missing", missing),
                       JSON_WHEN(u->has_dropped_original, JSON_FLAG("original_dropped", true)));
}

static json_t *result_json(const struct upload *u)
{
    if (u->state == UPLOAD_REFUSED) {
        return JSON_OBJECT(JSON_TEXT("reason", u->reason), JSON_TEXT("message", u->message));
    }
    if (u->state == UPLOAD_DONE && u->has_losses) {
        return losses_json(u);
    }
    if (u->reason[0] != '\0') {
        return JSON_OBJECT(JSON_TEXT("warning", u->reason), JSON_TEXT("message", u->message));
    }
    return json_object();
}

static json_t *original_json(const char *channel, const struct upload *u)
{
    if (u->file_id != u->id) {
        return JSON_OBJECT(JSON_TAKE("converted_from", json_sprintf("%016" PRIx64, u->file_id)));
    }
    if (!u->keeps_original) {
        return json_object();
    }
    json_t *tracks = json_array();
    for (unsigned i = 0; i < u->n_audio_tracks; i++) {
        const struct upload_track *t = &u->audio_tracks[i];
        json_t *track =
            JSON_OBJECT(JSON_INT("number", t->number), JSON_FLAG("used", t->is_used),
                        JSON_INT("channels", t->channels), JSON_TEXT("language", t->language),
                        JSON_TEXT("title", t->title));
        tracks = json_with_element(tracks, track);
    }
    json_t *path = json_sprintf("/api/channels/%s/uploads/%016" PRIx64 "/original", channel, u->id);
    return JSON_OBJECT(JSON_TAKE("original", path), JSON_TAKE("audio_tracks", tracks));
}

json_t *upload_json(const char *channel, const struct upload *u)
{
    static const char *const states[] = {[UPLOAD_RECEIVING] = "receiving",
                                         [UPLOAD_CONVERTING] = "converting",
                                         [UPLOAD_DONE] = "done",
                                         [UPLOAD_REFUSED] = "refused"};
    json_t *json = JSON_OBJECT(
        JSON_TAKE("upload", json_sprintf("%016" PRIx64, u->id)),
        JSON_TEXT("state", states[u->state]), JSON_TEXT("title", u->title),
        JSON_TEXT("metadata", u->metadata), JSON_INT("length", u->length),
        JSON_INT("offset", u->offset), JSON_INT("percent", u->percent),
        JSON_INT("created_ms", u->created_ms),
        JSON_TEXT_IF_ANY("source", u->source[0] != '\0' ? u->source : NULL),
        JSON_TAKE("expires_ms", u->expires_ms != 0 ? json_integer(u->expires_ms) : json_null()));
    if (json_object_update_new(json, result_json(u)) != 0 ||
        json_object_update_new(json, original_json(channel, u)) != 0) {
        json_decref(json);
        return NULL;
    }
    return json;
}
