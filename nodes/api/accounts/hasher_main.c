#include <stdbool.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <sodium.h>

#include "media/sandbox.h"
#include "nodes/api/accounts/hasher.h"

/* OWASP's minimum for argon2id: 19 MiB and two passes, about 20 ms. */
#define HASH_BYTES   (19u << 20)
#define PASSES       2
#define NICE         15          /* viewers come first, but a busy machine must not stop log-ins */
#define MEMORY_BYTES (2ul << 30) /* libraries included */

static int hash_new(char hash[PASSWORD_HASH_SIZE], const char *password, size_t n)
{
    return crypto_pwhash_str(hash, password, n, PASSES, HASH_BYTES) == 0 ? 0 : WEIR_ENOMEM;
}

static bool take(int fd, struct hasher_request *request)
{
    size_t done = 0;
    while (done < sizeof(*request)) {
        ssize_t n = read(fd, (char *)request + done, sizeof(*request) - done);
        if (n <= 0) {
            return false;
        }
        done += (size_t)n;
    }
    return true;
}

int hasher_main(int fd)
{
    char unknown[PASSWORD_HASH_SIZE], random[32];
    struct hasher_request request;
    struct hasher_reply reply;
    struct error err = {0};
    (void)setpriority(PRIO_PROCESS, 0, NICE);
    if (sodium_init() < 0 || sandbox_enter(fd, MEMORY_BYTES, &err) != 0) {
        _exit(1);
    }
    randombytes_buf(random, sizeof(random));
    (void)hash_new(unknown, random, sizeof(random));
    while (take(fd, &request)) {
        size_t n = strnlen(request.password, PASSWORD_BYTES_MAX);
        bool known = request.hash[0] != '\0';
        memcpy(reply.hash, request.hash, sizeof(reply.hash));
        if (request.verify == 0) {
            reply.status = hash_new(reply.hash, request.password, n);
        } else {
            int rv = crypto_pwhash_str_verify(known ? request.hash : unknown, request.password, n);
            reply.status = rv == 0 && known ? 0 : WEIR_EAUTH;
        }
        sodium_memzero(&request, sizeof(request));
        if (write(fd, &reply, sizeof(reply)) != (ssize_t)sizeof(reply)) {
            break;
        }
    }
    _exit(0);
}
