#include "clients/cli/recording/thumbnail.h"

#include <string.h>

#include "clients/cli/admin.h"
#include "net/http.h"

#define IMAGE_BYTES_MAX (8U << 20)

enum cli_exit cli_thumbnail_read(const char *path, struct http_body **ret_image)
{
    const struct admin_file file = {path, IMAGE_BYTES_MAX, "8 MiB", "a smaller image"};
    struct bytes content;
    bytes_init(&content, IMAGE_BYTES_MAX);
    enum cli_exit rv = admin_read_file(&file, &content);
    if (rv == CLI_OK && content.len == 0) {
        rv = cli_fail(CLI_USAGE, "%s is empty; expected an image", path);
    }
    if (rv == CLI_OK) {
        *ret_image = http_body_copy(content.data, content.len);
        rv = *ret_image != NULL ? CLI_OK : cli_fail(CLI_FAILED, "out of memory");
    }
    bytes_close(&content);
    return rv;
}

bool cli_thumbnail_is_pending(const json_t *import)
{
    const json_t *steps = json_object_get(import, "pending");
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const char *step = json_string_value(json_array_get(steps, i));
        if (step != NULL && strcmp(step, THUMBNAIL_STEP) == 0) {
            return true;
        }
    }
    return false;
}

static enum cli_exit put_image(struct admin_call *call, struct http_body *image)
{
    static const struct admin_request put = {"PUT", "/api/channels/$0/broadcasts/$1/thumbnail",
                                             .is_repeatable = true};
    call->file = image;
    const enum cli_exit rv = admin_ask(call, &put);
    call->file = NULL;
    return rv;
}

static enum cli_exit finish_step(struct admin_call *call)
{
    static const struct admin_request finish = {"DELETE", "/api/channels/$0/imports/pending",
                                                .is_repeatable = true};
    call->body = json_pack("{s[s]s[s]}", "broadcasts", call->words[1], "steps", THUMBNAIL_STEP);
    return call->body != NULL ? admin_ask(call, &finish) : cli_fail(CLI_FAILED, "out of memory");
}

enum cli_exit cli_thumbnail_send(const struct cli_cluster *cluster,
                                 const struct cli_thumbnail *thumbnail)
{
    struct admin_call call = {.cluster = *cluster,
                              .words = {thumbnail->channel, thumbnail->recording}};
    enum cli_exit rv = put_image(&call, thumbnail->image);
    if (rv != CLI_OK) {
        rv = cli_fail(rv, "%s has not become the thumbnail of recording %s", thumbnail->path,
                      thumbnail->recording);
    } else if (thumbnail->is_step) {
        rv = finish_step(&call);
    }
    json_decref(call.body);
    json_decref(call.answer);
    return rv;
}
