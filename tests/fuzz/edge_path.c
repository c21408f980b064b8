/* Paths and delivery directives from players and other clients. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "media/package/omission.h"
#include "media/package/path.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = malloc(size + 1);
    struct edge_path path;
    struct edge_reload reload;
    if (text == NULL) {
        return 0;
    }
    memcpy(text, data, size);
    text[size] = 0;
    if (edge_path_parse(text, &path) && path.target >= EDGE_TARGETS) {
        abort();
    }
    size_t n = strlen(text);
    const char *second = n < size ? text + n + 1 : NULL;
    if (edge_reload_parse(text, second, second, &reload) == NULL && reload.part > 9999) {
        abort();
    }
    struct omission omission, again;
    char folder[OMISSION_FOLDER_SIZE];
    if (omission_parse_folder(text, &omission) &&
        (!omission_folder(&omission, folder) || !omission_parse_folder(folder, &again) ||
         !omission_equal(&omission, &again))) {
        abort();
    }
    free(text);
    return 0;
}
