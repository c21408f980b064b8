#include "nodes/api/field_error.h"

#include "nodes/runtime/json/build.h"

void api_field_error(struct api_request *req, const char *field, int status, const char *code,
                     const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    json_t *message = api_message(fmt, args);
    va_end(args);
    api_reply(req, status,
              JSON_OBJECT(JSON_TEXT("error", code), JSON_TAKE("message", message),
                          JSON_TEXT("field", field)));
}
