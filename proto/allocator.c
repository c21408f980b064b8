#include "proto/allocator.h"

#include <stdlib.h>

static void *allocate(void *has_failed, size_t size)
{
    void *memory = malloc(size);
    if (memory == NULL && size > 0) {
        *(bool *)has_failed = true;
    }
    return memory;
}

static void release(void *has_failed, void *memory)
{
    (void)has_failed;
    free(memory);
}

ProtobufCAllocator allocator_noting_failure(bool *has_failed)
{
    return (ProtobufCAllocator){.alloc = allocate, .free = release, .allocator_data = has_failed};
}
