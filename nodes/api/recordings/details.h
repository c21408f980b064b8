/* Shared by the endpoints that describe the recording ID of the path. */
#ifndef NODES_API_RECORDINGS_DETAILS_H
#define NODES_API_RECORDINGS_DETAILS_H

#include "nodes/api/request.h"
#include "views/recording/details.h"

#define TITLE_POINTS_MAX  140
#define TITLE_FIELD       OPTIONAL("title", TEXT, .max = TITLE_POINTS_MAX, PRINTABLE)
#define DATE_FIELD        OPTIONAL("date", STRING, .max = 32)
#define DESCRIPTION_FIELD OPTIONAL("description", TEXT, .max = DETAILS_DESCRIPTION_POINTS)

/* The field `description`, with plain line feeds and without blanks around it. */
char *details_read_description(struct api_request *req);
/* Adds the fields `date` and `description` to an edit, if they are given. */
void details_read_texts(struct api_request *req, Weir__RecordingEdit *m);
/* Adds the field `chapters`, of which none may start after `end_ms`. False: the request was
 * answered. In chapters.c. */
bool details_read_chapters(struct api_request *req, int64_t end_ms, Weir__RecordingEdit *m);
/* False: it is missing or still running, and the request was answered. */
bool details_require_ended(struct api_request *req);
/* With its cuts. 0: the request was answered. */
int64_t details_length_ms(struct api_request *req);
/* An empty edit, in the request's memory. NULL: the request was answered. */
Weir__RecordingEdit *details_edit_new(struct api_request *req);
/* Charges its size to the owner's budget, and submits it. */
bool details_submit(struct api_request *req, Weir__RecordingEdit *edit);

/* All of them, for the export of an account. NULL: they can't be read. */
json_t *details_export_json(struct recording *r);

/* Answers with the shape `Video`. */
void details_reply(struct api_request *req);
/* Erases the uploaded thumbnail, if there is one. */
bool thumbnail_erase_image(struct api_request *req);

#endif
