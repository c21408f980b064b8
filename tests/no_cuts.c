/* In Weir, `(void)snprintf` states that its text always fits. A program that links the target
 * weir_no_cuts checks that. A cut goes where the sanitizers' reports go, and ends the process. */
#include <sanitizer/common_interface_defs.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define REPORT_SIZE 512

int checked_snprintf(char *out, size_t size, const char *fmt, ...) __asm__("__wrap_snprintf")
    __attribute__((format(printf, 3, 4)));

__attribute__((format(printf, 1, 2), noreturn)) static void report(const char *fmt, ...)
{
    char text[REPORT_SIZE];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    __sanitizer_report_error_summary(text);
    __sanitizer_print_stack_trace();
    abort();
}

int checked_snprintf(char *out, size_t size, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    int len = vsnprintf(out, size, fmt, args);
    va_end(args);
    if (size > 0 && (size_t)len >= size) {
        report("ERROR: CutSanitizer: snprintf has cut %d bytes to %zu, with the format \"%s\"", len,
               size - 1, fmt);
    }
    return len;
}
