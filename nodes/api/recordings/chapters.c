/* Replaces a recording's chapters, or removes one. */
#include <stdlib.h>
#include <string.h>

#include "nodes/api/limits.h"
#include "nodes/api/recordings/chapter_line.h"
#include "nodes/api/recordings/details.h"
#include "nodes/runtime/json/build.h"
#include "views/text.h"

struct chapter_list {
    size_t n;
    Weir__Chapter items[DETAILS_CHAPTERS_MAX];
    Weir__Chapter *sorted[DETAILS_CHAPTERS_MAX];
};

/* Why the line can't follow the list's items. NULL: it was added, or is empty. */
static const char *add_line(struct chapter_list *list, const char *line, int64_t end_ms)
{
    Weir__Chapter chapter = WEIR__CHAPTER__INIT;
    if (line[0] == '\0') {
        return NULL;
    }
    const char *title = chapter_line_parse(line, &chapter.at_ms);
    if (title == NULL) {
        return "must look like \"2:03 Title\" or \"1:02:03 Title\"";
    }
    if (!text_valid_within(title, LIFECYCLE_TITLE_MAX)) {
        return "has a title that is too long, or has control characters";
    }
    if (chapter.at_ms > end_ms) {
        return "starts after the end of the video";
    }
    for (size_t i = 0; i < list->n; i++) {
        if (list->items[i].at_ms == chapter.at_ms) {
            return "starts at the same position as an earlier one";
        }
    }
    chapter.title = message_text(title);
    list->sorted[list->n] = &list->items[list->n];
    list->items[list->n++] = chapter;
    return NULL;
}

/* The message explains the first invalid entry. Takes the reference to `numbers`. */
static void refuse_entries(struct api_request *req, json_t *numbers, const char *fault)
{
    const struct field field = {.name = "chapters"};
    const json_int_t first = json_integer_value(json_array_get(numbers, 0));
    json_t *failure = field_failure(&field, RULE_FORMAT, "malformed");
    failure =
        json_with_field(failure, "message", json_sprintf("chapters: entry %lld %s", first, fault));
    failure = json_with_field(failure, "entries", numbers);
    api_reply(req, 400, failure);
}

/* False: the request was answered. */
static bool add_lines(struct api_request *req, struct chapter_list *list, char *const *lines,
                      size_t n, int64_t end_ms)
{
    const char *first_fault = NULL;
    json_t *invalid = json_array();
    for (size_t i = 0; i < n; i++) {
        const char *fault = add_line(list, api_line(req, lines[i]), end_ms);
        if (fault != NULL) {
            first_fault = first_fault != NULL ? first_fault : fault;
            invalid = json_with_element(invalid, json_integer((json_int_t)i + 1));
        }
    }
    if (first_fault != NULL) {
        refuse_entries(req, invalid, first_fault);
    } else {
        json_decref(invalid);
    }
    return !req->answered;
}

static int compare_starts(const void *a, const void *b)
{
    const Weir__Chapter *first = a, *second = b;
    return (first->at_ms > second->at_ms) - (first->at_ms < second->at_ms);
}

bool details_read_chapters(struct api_request *req, int64_t end_ms, Weir__RecordingEdit *m)
{
    char *lines[DETAILS_CHAPTERS_MAX];
    const size_t n = api_texts(req, "chapters", lines);
    struct chapter_list *list = api_alloc(req, sizeof(*list));
    if (list == NULL || !add_lines(req, list, lines, n, end_ms)) {
        return false;
    }
    qsort(list->items, list->n, sizeof(list->items[0]), compare_starts);
    m->which |= DETAIL_CHAPTERS;
    m->chapters = list->sorted;
    m->n_chapters = list->n;
    return true;
}

static void put_chapters(struct api_request *req)
{
    Weir__RecordingEdit *m = details_edit_new(req);
    (void)api_check_limits(req, "chapters"); /* this error precedes those about the video */
    if (m != NULL && details_require_ended(req) &&
        details_read_chapters(req, details_length_ms(req), m) && details_submit(req, m)) {
        api_reply(req, 200, JSON_OBJECT(JSON_TEXT("broadcast", req->id)));
    }
}

static void delete_chapter(struct api_request *req)
{
    Weir__ChapterDelete m = WEIR__CHAPTER_DELETE__INIT;
    m.broadcast_id = node_id_parse(req->id);
    m.at_ms = api_number64(req, "at_ms", 0);
    if (!api_require_rules(req, VIEW_LIFECYCLE, req->name, VIEW_RULES_15) ||
        !api_submit(req, "chapter", VIEW_LIFECYCLE, req->name, &m.base, ACCEPT(NOT_FOUND))) {
        return;
    }
    if (req->verdict == VERDICT_NOT_FOUND) {
        api_error(req, 404, "not_found", "no chapter of %s starts at that position", req->id);
        return;
    }
    api_reply(req, 200, JSON_OBJECT(JSON_TEXT("broadcast", req->id)));
}

const struct endpoint api_recording_chapters[] = {
    API_ROW("PUT", "/api/channels/NAME/broadcasts/ID/chapters", API_EDITOR, AT_HOME, PURGES,
            put_chapters, TAKES(REQUIRED("chapters", STRINGS, .items_max = DETAILS_CHAPTERS_MAX)),
            "{broadcast}", "replaces a recording's chapters; each looks like `1:02:03 Title`",
            .pass = true, .limit = LIMIT_VIDEO_EDITS, .catch_up = WITH_LIFECYCLE,
            .scopes = "videos"),
    API_ROW("DELETE", "/api/channels/NAME/broadcasts/ID/chapters", API_EDITOR, AT_HOME, PURGES,
            delete_chapter, TAKES(REQUIRED("at_ms", INTEGER, .max = RECORDING_MS_MAX)),
            "{broadcast}", "removes the chapter that starts at `at_ms`, and keeps its video",
            .pass = true, .limit = LIMIT_CHANNEL_CHANGES, .scopes = "videos"),
    {0},
};
