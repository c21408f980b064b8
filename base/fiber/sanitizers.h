/* Statements that only one sanitizer's build contains. */
#ifndef BASE_FIBER_SANITIZERS_H
#define BASE_FIBER_SANITIZERS_H

#ifdef __has_feature
#define FIBER_HAS_FEATURE(name) __has_feature(name)
#else
#define FIBER_HAS_FEATURE(name) 0
#endif

#if defined(__SANITIZE_ADDRESS__) || FIBER_HAS_FEATURE(address_sanitizer)
#include <sanitizer/asan_interface.h>
#include <sanitizer/lsan_interface.h>
#define FIBER_HAS_ASAN       1
#define ASAN_ONLY(statement) statement
#else
#define FIBER_HAS_ASAN       0
#define ASAN_ONLY(statement) (void)0
#endif

#if defined(__SANITIZE_THREAD__) || FIBER_HAS_FEATURE(thread_sanitizer)
#include <sanitizer/tsan_interface.h>
#define TSAN_ONLY(statement) statement
#else
#define TSAN_ONLY(statement) (void)0
#endif

#endif
