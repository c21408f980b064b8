/* WRAP(int, name, (parameters)) { ... } replaces a function, which stays available as __real_name.
 * weir_wrap_functions finds these lines, and tells the linker. */
#ifndef TESTS_SIM_WRAP_H
#define TESTS_SIM_WRAP_H

#define WRAP(type, name, parameters)                                                               \
    __typeof__(name) __real_##name, __wrap_##name;                                                 \
    type __wrap_##name parameters

#endif
