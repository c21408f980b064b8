/* libuv closes descriptors with syscall(), which ThreadSanitizer does not see. It would report a
 * race when another thread gets the same number. This replacement lets it see the close. */
#include <dlfcn.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <unistd.h>

#define ARGUMENTS 6 /* the most that a system call has */

typedef long (*syscall_fn)(long number, ...);

long syscall(long sysno, ...)
{
    long a[ARGUMENTS];
    va_list args;
    va_start(args, sysno);
    for (int i = 0; i < ARGUMENTS; i++) {
        a[i] = va_arg(args, long);
    }
    va_end(args);
    if (sysno == SYS_close) {
        return close((int)a[0]);
    }
    syscall_fn real = (syscall_fn)dlsym(RTLD_NEXT, "syscall");
    return real(sysno, a[0], a[1], a[2], a[3], a[4], a[5]);
}
