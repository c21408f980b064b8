/* Requests to one S3 bucket, for recordings and for backups. It signs them, follows the region that
 * the bucket names, and repeats those whose failure may pass. Loop thread. */
#ifndef STORE_S3_CLIENT_H
#define STORE_S3_CLIENT_H

#include "config/config.h"
#include "net/transfer.h"
#include "store/s3.h"

#define S3_FOLDER_MAX 200

struct s3_address {
    char origin[CONFIG_URL_MAX];    /* scheme, host and port */
    char bucket[CONFIG_URL_MAX];    /* "": the host names it */
    char folder[S3_FOLDER_MAX + 2]; /* empty, or with a last slash; not encoded */
    char region[S3_REGION_SIZE], key[129], secret[256];
    char session_token[S3_SESSION_TOKEN_MAX + 1];
    char ca[CONFIG_PATH_MAX]; /* file of authorities; "": the system's */
    uint32_t timeout_ms;
};
/* The first that is not empty: the value of s3.ca, AWS_CA_BUNDLE, SSL_CERT_FILE. */
const char *s3_authorities(const char *option);

/* The caller sets the first four members. It must outlive its requests. */
struct s3_client {
    struct env *env;
    struct transfer_lane *lane;
    struct s3_address address;
    /* No viewer waits: a request may queue for any time, and times out only when it stalls. */
    bool is_bulk;
    bool has_answered;   /* the server, to any request */
    bool keeps_versions; /* an answer has shown it */
    uint64_t warned_ns;
};

enum s3_verb { S3_GET, S3_PUT, S3_DELETE, S3_LIST };
struct s3_call {
    enum s3_verb verb;
    const char *name;        /* below the folder; LIST: the start of the names */
    uint64_t position, size; /* GET; size 0: the whole object, of up to size_max bytes */
    uint64_t size_max;
    struct http_body *body;       /* PUT; takes a reference */
    const struct s3_place *place; /* LIST; NULL: the first page */
    const char *after;            /* LIST: the first page begins behind this name; may be NULL */
    unsigned page_keys;           /* LIST */
    /* A request has three quick tries. With this, more follow for that time, with growing pauses.
     * That needs a server that has answered once, so a wrong address still fails at once. */
    uint32_t retry_ms;
};
struct s3_result {
    /* 0, WEIR_ENOTFOUND (the object), WEIR_ETOOBIG, WEIR_ETIMEOUT, WEIR_ECLOSED, WEIR_EINVAL, or
     * WEIR_EUNAVAILABLE for anything else. */
    int error;
    long status;        /* of HTTP; 0: no answer */
    const char *reason; /* why there was none */
    struct s3_error refusal;
    const char *method;
    unsigned retries;
    struct bytes *body; /* cb may take it */
};
typedef void (*s3_cb)(void *data, const struct s3_result *result);
/* Errors are those of transfer_start. *ret_transfer (may be NULL) is for transfer_cancel, until cb
 * runs. */
int s3_ask(struct s3_client *client, const struct s3_call *call, s3_cb cb, void *data,
           struct transfer **ret_transfer);
bool s3_is_full(const struct s3_result *result);

#endif
