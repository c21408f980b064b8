#include "nodes/api/uploads/copy.h"

#include "nodes/api/recordings/details.h"
#include "views/text.h"

struct copy {
    char description[DETAILS_DESCRIPTION_MAX + 1];
    size_t n_chapters; /* at the end of these arrays, because the newest comes first */
    Weir__Chapter chapters[DETAILS_CHAPTERS_MAX], *sorted[DETAILS_CHAPTERS_MAX];
    char titles[DETAILS_CHAPTERS_MAX][LIFECYCLE_TITLE_MAX + 1];
};

static int add_chapter(void *data, int64_t at_ms, const char *title, const char *category)
{
    struct copy *c = data;
    (void)category;
    if (c->n_chapters == DETAILS_CHAPTERS_MAX) {
        return 0;
    }
    const size_t i = DETAILS_CHAPTERS_MAX - ++c->n_chapters;
    text_copy(c->titles[i], sizeof(c->titles[i]), title);
    weir__chapter__init(&c->chapters[i]);
    c->chapters[i].at_ms = at_ms;
    c->chapters[i].title = c->titles[i];
    c->sorted[i] = &c->chapters[i];
    return 0;
}

static int read_details(struct recording *r, struct copy *c, Weir__RecordingEdit *edit)
{
    Weir__RecordingDetails *stored = NULL;
    int rc = recording_details_get(r, &stored);
    if (rc != 0) {
        return rc;
    }
    if ((edit->which & DETAIL_DESCRIPTION) != 0) {
        text_copy(c->description, sizeof(c->description), stored->description);
        edit->details->description = c->description;
    }
    edit->details->date_ms = stored->date_ms;
    c->n_chapters = 0;
    rc = (edit->which & DETAIL_CHAPTERS) != 0 ? recording_chapters(r, add_chapter, c) : 0;
    edit->n_chapters = c->n_chapters;
    edit->chapters = c->sorted + DETAILS_CHAPTERS_MAX - c->n_chapters;
    return rc;
}

bool copy_given_details(struct api_request *req, const struct upload *u,
                        Weir__RecordingEdit **ret_edit)
{
    struct recording r;
    if (u->given == 0) {
        return true;
    }
    Weir__RecordingEdit *edit = details_edit_new(req);
    struct copy *c = api_alloc(req, sizeof(*c));
    if (edit == NULL || c == NULL) {
        return false;
    }
    edit->broadcast_id = 0;
    edit->which = u->given;
    int rc = recording_open(req->views, req->name, u->id, &r);
    if (rc == 0) {
        rc = read_details(&r, c, edit);
    }
    recording_close(&r);
    *ret_edit = edit;
    return api_check(req, rc, "broadcast");
}
