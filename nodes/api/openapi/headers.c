#include "nodes/api/openapi/headers.h"

#include <string.h>

#include "nodes/api/openapi/security.h"
#include "nodes/runtime/json/build.h"

#define HEADERS_MAX 5

struct header {
    struct field field;
    const char *about;
};

#define BYTES(name) REQUIRED(name, INTEGER, .max = BYTES_MAX)
#define BYTES_MAX   ((INT64_C(1) << 53) - 1) /* exact in every language */
#define TUS_VERSION "1.0.0"

static const struct header secret = {
    OPTIONAL(SECRET_HEADER, STRING),
    "For operators' programs: `cluster.secret`, instead of a token.",
};
static const struct header idempotency_key = {
    OPTIONAL("Idempotency-Key", TEXT, .min = 1, .max = 255),
    "A unique text. A repetition with it gets the first response, and changes nothing.",
};
static const struct header idempotency_status = {
    OPTIONAL("Idempotency-Status", STRING),
    "What has happened to the request's `Idempotency-Key`, such as `stored` or `replayed`.",
};
static const struct header location = {REQUIRED("Location", STRING), "The URL to go on with."};
static const struct header retry_after = {
    OPTIONAL("Retry-After", INTEGER),
    "With 429 and 503: the seconds to wait before the next attempt.",
};
static const struct header stripe_signature = {
    REQUIRED("Stripe-Signature", STRING),
    "Stripe's signature of the event, made with `payments.signing`.",
};

static const struct header tus = {REQUIRED("Tus-Resumable", STRING, ONE_OF(TUS_VERSION)),
                                  "The version of tus."};
static const struct header tus_if_any = {
    OPTIONAL("Tus-Resumable", STRING, ONE_OF(TUS_VERSION)),
    "The version of tus.",
};
static const struct header tus_versions = {
    REQUIRED("Tus-Version", STRING),
    "The supported versions of tus.",
};
static const struct header tus_extensions = {
    REQUIRED("Tus-Extension", STRING),
    "The supported extensions of tus, between commas.",
};
static const struct header tus_max_size = {BYTES("Tus-Max-Size"), "The largest file, in bytes."};
static const struct header upload_length = {BYTES("Upload-Length"), "The file's size in bytes."};
static const struct header upload_offset = {
    BYTES("Upload-Offset"),
    "The number of bytes that the site has. The next piece begins there.",
};
static const struct header upload_metadata = {
    OPTIONAL("Upload-Metadata", STRING),
    "Pairs between commas: a key such as `title` or `filename`, a blank, and a value in base64.",
};
static const struct header upload_expires = {
    OPTIONAL("Upload-Expires", STRING),
    "When an unfinished upload expires, as an HTTP date.",
};

/* Each list ends with NULL. */
static const struct {
    const struct header *request[HEADERS_MAX + 1], *success[HEADERS_MAX + 1];
} sets[HEADER_SETS] = {
    [HEADERS_TUS_OPTIONS] = {.success = {&tus_versions, &tus_extensions, &tus_max_size}},
    [HEADERS_TUS_CREATE] = {{&tus, &upload_length, &upload_metadata},
                            {&tus, &location, &upload_offset, &upload_length, &upload_expires}},
    [HEADERS_TUS_STATE] = {{&tus_if_any},
                           {&tus, &upload_offset, &upload_length, &upload_expires,
                            &upload_metadata}},
    [HEADERS_TUS_APPEND] = {{&tus, &upload_offset},
                            {&tus, &upload_offset, &upload_length, &upload_expires}},
    [HEADERS_TUS_CANCEL] = {{&tus_if_any}, {&tus}},
    [HEADERS_TUS_CONVERT] = {.success = {&location, &upload_offset, &upload_length}},
    [HEADERS_WHIP_OFFER] = {.success = {&location}},
    [HEADERS_STRIPE] = {.request = {&stripe_signature}},
};

static json_t *describe(const struct header *h)
{
    return JSON_OBJECT(JSON_TEXT("description", h->about),
                       JSON_FLAG("required", h->field.is_required),
                       JSON_TAKE("schema", field_schema(&h->field)));
}

static json_t *with_parameter(json_t *parameters, const struct header *h)
{
    json_t *place = JSON_OBJECT(JSON_TEXT("name", h->field.name), JSON_TEXT("in", "header"));
    return json_with_element(parameters, json_with_fields(place, describe(h)));
}

static json_t *with_header(json_t *headers, const struct header *h)
{
    return json_with_field(headers, h->field.name, describe(h));
}

/* The offset of an upload's piece makes it safe to repeat. */
static bool takes_idempotency_key(const struct endpoint *e, const struct operation *operation)
{
    return e->right != API_ANYONE && strcmp(e->method, "GET") != 0 &&
           operation->headers != HEADERS_TUS_APPEND;
}

json_t *headers_of_request(const struct endpoint *e, const struct operation *operation)
{
    json_t *parameters = json_array();
    for (const struct header *const *h = sets[operation->headers].request; *h != NULL; h++) {
        parameters = with_parameter(parameters, *h);
    }
    if (takes_idempotency_key(e, operation)) {
        parameters = with_parameter(parameters, &idempotency_key);
    }
    if (e->right != API_ANYONE && operation->callers != CALLERS_SECRET) {
        parameters = with_parameter(parameters, &secret);
    }
    return parameters;
}

json_t *headers_of_response(const struct endpoint *e, const struct operation *operation,
                            const char *status)
{
    if (status[0] == '3') {
        return headers_of_redirect();
    }
    json_t *headers = json_object();
    if (status[0] != '2') {
        return headers;
    }
    for (const struct header *const *h = sets[operation->headers].success; *h != NULL; h++) {
        headers = with_header(headers, *h);
    }
    if (takes_idempotency_key(e, operation)) {
        headers = with_header(headers, &idempotency_status);
    }
    return headers;
}

json_t *headers_of_redirect(void)
{
    return with_header(json_object(), &location);
}

json_t *headers_of_error(void)
{
    return with_header(with_header(json_object(), &retry_after), &idempotency_status);
}
