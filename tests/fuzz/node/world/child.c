/* A node starts its own program as a child, which here is the fuzzer. It then acts as `weir`. */
#include <sodium.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "media/sandbox.h"
#include "world/world.h"
#include "wrap.h"

int weir_main(int argc, char **argv);

void child_take_over(int argc, char **argv)
{
    if (strcmp(argv[0], "weir") == 0) {
        _exit(weir_main(argc, argv));
    }
}

/* Sanitizers read files for their reports. */
WRAP(int, sandbox_enter, (int keep_fd, unsigned long memory_bytes, struct error *err))
{
    (void)keep_fd, (void)memory_bytes, (void)err;
    return 0;
}

WRAP(int, sandbox_enter_with, (const struct sandbox_options *options, struct error *err))
{
    (void)options, (void)err;
    return 0;
}

/* The fuzzer waits for background work, so that must not yield to other programs. */
WRAP(void, sandbox_yield, (void))
{
}

WRAP(int, setpriority, (__priority_which_t which, id_t who, int priority))
{
    (void)which, (void)who, (void)priority;
    return 0;
}

WRAP(int, crypto_pwhash_str,
     (char hash[crypto_pwhash_STRBYTES], const char *password, unsigned long long n,
      unsigned long long passes, size_t memory_bytes))
{
    (void)passes, (void)memory_bytes;
    return __real_crypto_pwhash_str(hash, password, n, crypto_pwhash_OPSLIMIT_MIN,
                                    crypto_pwhash_MEMLIMIT_MIN);
}
