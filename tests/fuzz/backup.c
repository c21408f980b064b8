/* The formats of a backup that are read before, or without, a check by the private key. The first
 * byte chooses one. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "clients/backup/block.h"
#include "clients/backup/environment/variables.h"
#include "clients/backup/manifest.h"
#include "clients/backup/media_list.h"
#include "clients/backup/settings.h"

#define BYTES_MAX (16u << 20)

enum format { MANIFEST, MEDIA_LIST, BLOCKS, SETTINGS, KEY, VARIABLES, SUMMARY, FORMATS };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* le16 length of the manifest, the manifest without its hash, the index. */
static void fuzz_manifest(struct cursor *c)
{
    uint8_t hash[MANIFEST_HASH_SIZE];
    struct manifest m = {0};
    struct bytes bytes;
    size_t len = cursor_le16(c);
    const uint8_t *manifest = cursor_take(c, len);
    if (manifest == NULL) {
        return;
    }
    bytes_init(&bytes, BYTES_MAX);
    manifest_hash(manifest, len, hash);
    bytes_put(&bytes, manifest, len);
    bytes_put(&bytes, hash, sizeof(hash));
    if (manifest_decode(&m, bytes.data, bytes.len) == 0 &&
        manifest_decode_index(&m, c->data + c->pos, cursor_left(c)) == 0) {
        bytes_reset(&bytes);
        manifest_encode(&m, &bytes);
        assert(bytes.len == len + sizeof(hash));
        bytes_reset(&bytes);
        manifest_encode_index(&m, &bytes);
        assert(bytes.len == cursor_left(c));
    }
    manifest_close(&m);
    bytes_close(&bytes);
}

/* Without its hash. */
static void fuzz_summary(const uint8_t *data, size_t size)
{
    uint8_t file[2 * SUMMARY_SIZE];
    struct summary s;
    struct bytes again;
    if (size + MANIFEST_HASH_SIZE > sizeof(file)) {
        return;
    }
    memcpy(file, data, size);
    manifest_hash(data, size, file + size);
    if (summary_decode(file, size + MANIFEST_HASH_SIZE, &s) == 0) {
        bytes_init(&again, BYTES_MAX);
        summary_encode(&s, &again);
        assert(again.len == SUMMARY_SIZE && memcmp(again.data, file, again.len) == 0);
        bytes_close(&again);
    }
}

static void fuzz_blocks(struct cursor *c)
{
    static const struct backup_key key = {{9}, {1}};
    struct block block;
    struct bytes contents;
    bytes_init(&contents, BYTES_MAX);
    while (block_next(c, &block) == 0) {
        assert(block_open(&block, &key, &contents) != 0);
    }
    bytes_close(&contents);
}

static void fuzz_variables(const uint8_t *data, size_t size)
{
    struct variables variables;
    char *words[VARIABLES_WORDS_MAX];
    const char *target = NULL;
    char *text = strndup((const char *)data, size);
    if (text != NULL && variables_parse("file", text, &variables, NULL) == 0 && variables.n > 0) {
        (void)variables_target("file", &variables, &target, NULL);
        (void)variables_split(variables.at[0].value, words);
    }
    free(text);
}

static int check_file(void *data, const struct backup_file *file)
{
    assert(strlen(file->option) + strlen(file->path) + file->len < *(const size_t *)data);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct media_list list = {0};
    struct backup_key key;
    struct cursor c;
    if (size == 0) {
        return 0;
    }
    enum format format = (enum format)(*data++ % FORMATS);
    cursor_init(&c, data, --size);
    if (format == MANIFEST) {
        fuzz_manifest(&c);
    } else if (format == MEDIA_LIST) {
        (void)media_list_decode(&list, 1, data, size);
        media_list_close(&list);
    } else if (format == BLOCKS) {
        fuzz_blocks(&c);
    } else if (format == SETTINGS) {
        (void)settings_each(data, size, check_file, &size);
    } else if (format == SUMMARY) {
        fuzz_summary(data, size);
    } else if (format == VARIABLES) {
        fuzz_variables(data, size);
    } else {
        (void)backup_key_parse("key", data, size, BACKUP_KEY_PRIVATE, &key, NULL);
    }
    return 0;
}
