/* Generators unite the bodies of all 2xx responses into one type, and those of all errors into
 * another. So each body has a schema, and a JSON route names no other kind of body. */
#include "nodes/api/openapi/responses.h"

#include <string.h>

#include "nodes/api/openapi/headers.h"
#include "nodes/runtime/json/build.h"

static json_t *shared(const char *name)
{
    return JSON_OBJECT(JSON_TAKE("$ref", json_sprintf("#/components/responses/%s", name)));
}

json_t *media_of_file(const char *type, size_t len)
{
    const bool is_text =
        strncmp(type, "text/", strlen("text/")) == 0 && memchr(type, '*', len) == NULL;
    return JSON_OBJECT(
        JSON_TAKE("schema", JSON_OBJECT(JSON_TEXT("type", "string"),
                                        JSON_WHEN(!is_text, JSON_TEXT("format", "binary")))));
}

static const char *meaning_of(const char *status)
{
    static const struct {
        const char *status, *meaning;
    } known[] = {
        {"101", "The connection is a WebSocket now."},
        {"201", "It was created."},
        {"202", "The work has begun, and continues after this response."},
        {"204", "The request has succeeded. The response has no body."},
        {"302", "Request the URL in `Location` instead."},
        {"303", "Continue at the URL in `Location`."},
    };
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        if (strcmp(status, known[i].status) == 0) {
            return known[i].meaning;
        }
    }
    return status[0] == '2' ? "The request has succeeded." : "The request was refused.";
}

static json_t *empty_response(const struct endpoint *e, const struct operation *operation,
                              const char *status)
{
    json_t *headers = headers_of_response(e, operation, status);
    const bool has_headers = headers == NULL || json_object_size(headers) > 0;
    json_t *response = JSON_OBJECT(JSON_TEXT("description", meaning_of(status)),
                                   JSON_WHEN(has_headers, JSON_SHARE("headers", headers)),
                                   JSON_TAKE("content", json_object()));
    json_decref(headers);
    return response;
}

/* One of the answers of `returns`. */
static json_t *put_response(struct shape_reader *r, const struct endpoint *e,
                            const struct operation *operation, json_t *responses)
{
    char status[] = "200";
    if (strspn(r->at, "0123456789") == strlen(status)) {
        memcpy(status, r->at, sizeof(status) - 1);
        r->at += strspn(r->at, "0123456789 ");
    }
    if (json_object_get(responses, status) == NULL) {
        responses = json_with_field(responses, status, empty_response(e, operation, status));
    }
    json_t *content = json_object_get(json_object_get(responses, status), "content");
    size_t len = strcspn(r->at, ";");
    if (memchr(r->at, '/', len) != NULL) {
        responses = json_unless_failed(
            responses, json_object_setn_new(content, r->at, len, media_of_file(r->at, len)));
        r->at += len;
    } else if (len > 0) {
        responses = json_unless_failed(
            responses, json_object_set_new(content, JSON_TYPE,
                                           JSON_OBJECT(JSON_TAKE("schema", shape_read(r)))));
    }
    return responses;
}

/* A range of a file has the file's type. */
static json_t *put_range(json_t *responses)
{
    json_t *content = json_object_get(json_object_get(responses, "200"), "content");
    if (json_object_size(content) == 0 || json_object_get(content, JSON_TYPE) != NULL) {
        return responses;
    }
    return json_with_field(responses, "206",
                           JSON_OBJECT(JSON_TEXT("description", "The bytes that `Range` names."),
                                       JSON_SHARE("content", content)));
}

json_t *responses_of(const struct endpoint *e, const struct operation *operation,
                     struct shape_reader *reader)
{
    json_t *responses = json_object();
    do {
        responses = put_response(reader, e, operation, responses);
    } while (shape_accept(reader, "; "));
    if (strcmp(e->method, "GET") == 0) {
        responses = json_with_field(put_range(responses), "304", shared("Unchanged"));
    }
    const bool is_of_api = strncmp(e->path, "/api/", strlen("/api/")) == 0;
    const char *error = is_of_api ? "Error" : "ErrorOrText";
    return json_with_fields(responses, JSON_OBJECT(JSON_TAKE("308", shared("Https")),
                                                   JSON_TAKE("4XX", shared(error)),
                                                   JSON_TAKE("default", shared(error))));
}

static json_t *error_response(const char *about, bool may_be_text)
{
    static const char text_type[] = "text/plain";
    json_t *failure = JSON_OBJECT(JSON_TEXT("$ref", "#/components/schemas/Failure"));
    json_t *content = JSON_OBJECT(
        JSON_TAKE(JSON_TYPE, JSON_OBJECT(JSON_TAKE("schema", failure))),
        JSON_WHEN(may_be_text, JSON_TAKE(text_type, media_of_file(text_type, strlen(text_type)))));
    return JSON_OBJECT(JSON_TEXT("description", about), JSON_TAKE("headers", headers_of_error()),
                       JSON_TAKE("content", content));
}

json_t *responses_shared(void)
{
    static const char error[] =
        "An error, with a code for programs. Send `Accept: application/json`; "
        "without it, some errors are a line of text.";
    json_t *unchanged = JSON_OBJECT(JSON_TEXT("description", "`If-None-Match` names this answer."));
    json_t *https = JSON_OBJECT(JSON_TEXT("description", "Request the same URL with HTTPS."),
                                JSON_TAKE("headers", headers_of_redirect()));
    return JSON_OBJECT(
        JSON_TAKE("Error", error_response(error, false)),
        JSON_TAKE("ErrorOrText", error_response("An error, as JSON or as a line of text.", true)),
        JSON_TAKE("Unchanged", unchanged), JSON_TAKE("Https", https));
}
