#include <stdbool.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <sodium.h>

#include "media/sandbox.h"
#include "nodes/api/accounts/hasher.h"

/* OWASP's minimum for argon2id: 19 MiB and two passes, about 20 ms. */
#define HASH_BYTES (19u << 20)
#define PASSES     2
#define NICE       15 /* viewers come first, but a busy machine must not stop log-ins */

/* Without memory, right passwords would count as wrong. An exit tells the node. */
static void hash_new(char hash[PASSWORD_HASH_SIZE], const char *password, size_t n)
{
    if (crypto_pwhash_str(hash, password, n, PASSES, HASH_BYTES) != 0) {
        _exit(1);
    }
}

int hasher_main(unsigned long memory_bytes)
{
    char unknown[PASSWORD_HASH_SIZE], random[32];
    struct hasher_request request;
    struct error err = {0};
    (void)setpriority(PRIO_PROCESS, 0, NICE);
    if (sodium_init() < 0 || sandbox_enter(PROCESS_FD, memory_bytes, &err) != 0) {
        _exit(1);
    }
    randombytes_buf(random, sizeof(random));
    hash_new(unknown, random, sizeof(random));
    while (sandbox_move(PROCESS_FD, (uint8_t *)&request, sizeof(request), false)) {
        struct hasher_reply reply = {0};
        size_t n = strnlen(request.password, PASSWORD_BYTES_MAX);
        bool known = request.hash[0] != '\0';
        memcpy(reply.hash, request.hash, sizeof(reply.hash));
        if (request.verify == 0) {
            hash_new(reply.hash, request.password, n);
        } else {
            int rv = crypto_pwhash_str_verify(known ? request.hash : unknown, request.password, n);
            reply.status = rv == 0 && known ? 0 : WEIR_EAUTH;
        }
        sodium_memzero(&request, sizeof(request));
        if (write(PROCESS_FD, &reply, sizeof(reply)) != (ssize_t)sizeof(reply)) {
            break;
        }
    }
    _exit(0);
}
