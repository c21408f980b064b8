/* LD_PRELOAD for stopped_folds.test.mjs: decoding a chat record with a certain text crashes. */
#include <dlfcn.h>
#include <stdint.h>
#include <string.h>
#include <sys/prctl.h>

#define TEXT "this crashes the fold"

/* The start of protobuf-c's descriptor of a message. */
struct descriptor {
    uint32_t magic;
    const char *name, *short_name;
};

void *protobuf_c_message_unpack(const struct descriptor *type, void *allocator, size_t len,
                                const uint8_t *data);
void *protobuf_c_message_unpack(const struct descriptor *type, void *allocator, size_t len,
                                const uint8_t *data)
{
    __typeof__(protobuf_c_message_unpack) *unpack = NULL;
    if (strcmp(type->short_name, "ChatRecord") == 0 &&
        memmem(data, len, TEXT, strlen(TEXT)) != NULL) {
        (void)prctl(PR_SET_DUMPABLE, 0);
        __builtin_trap();
    }
    *(void **)&unpack = dlsym(RTLD_NEXT, "protobuf_c_message_unpack");
    return unpack(type, allocator, len, data);
}
