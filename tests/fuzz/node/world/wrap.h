/* WRAP(int, name, (parameters)) { ... } replaces a function, which stays available as __real_name.
 * CMakeLists.txt finds these lines, and tells the linker. */
#ifndef TESTS_FUZZ_NODE_WORLD_WRAP_H
#define TESTS_FUZZ_NODE_WORLD_WRAP_H

#define WRAP(type, name, parameters)                                                               \
    __typeof__(name) __real_##name, __wrap_##name;                                                 \
    type __wrap_##name parameters

#endif
