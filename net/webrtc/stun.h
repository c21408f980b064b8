/* The STUN of an ICE-lite agent, which answers binding requests (RFC 8489; RFC 8445, 7.3). It may
 * also send one, to check that an address wants its packets (RFC 7675). Pure. */
#ifndef NET_WEBRTC_STUN_H
#define NET_WEBRTC_STUN_H

#include "net/webrtc/datagrams.h"

#define STUN_RESPONSE_MAX 76
#define STUN_ID_SIZE      12
#define STUN_USERNAME_MAX 132 /* of a check */
#define STUN_CHECK_MAX    (76 + STUN_USERNAME_MAX)

/* Points into the datagram. */
struct stun_message {
    const uint8_t *data;
    size_t signed_len;       /* the bytes before MESSAGE-INTEGRITY */
    const uint8_t *username; /* "RECEIVER:SENDER" */
    size_t username_len;
    bool nominates;
};

/* False: it is no binding request with a user name and a signature. */
bool stun_parse(const uint8_t *data, size_t len, struct stun_message *ret_request);
bool stun_is_authentic(const struct stun_message *request, const char *ufrag, const char *password);
/* Returns the length of the success response; 0: out of memory. */
size_t stun_respond(const struct stun_message *request, const struct datagram_path *from,
                    const char *password, uint8_t ret_response[STUN_RESPONSE_MAX]);

/* Not pure: the id is unpredictable. False: OpenSSL has no randomness. */
bool stun_make_id(uint8_t ret_id[STUN_ID_SIZE]);
/* A request of a controlled agent. Returns its length, stun_check_size; 0: out of memory. */
size_t stun_check(const uint8_t id[STUN_ID_SIZE], const char *username, const char *password,
                  uint8_t ret_request[STUN_CHECK_MAX]);
size_t stun_check_size(size_t username_len);
/* False: it is no success response with a signature. */
bool stun_parse_answer(const uint8_t *data, size_t len, struct stun_message *ret_answer);
/* True for an authentic answer to the check with this id. */
bool stun_answers(const struct stun_message *answer, const uint8_t id[STUN_ID_SIZE],
                  const char *password);

#endif
