#include "clients/backup/bucket_address.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/text/affix.h"
#include "base/text/strbuf.h"
#include "base/text/url.h"

#define TIMEOUT_MS_DEFAULT 10000
#define REGION_DEFAULT     "us-east-1"
#define FORMS              "expected https://SERVER/BUCKET/FOLDER or s3://BUCKET/FOLDER"
#define BUCKET_LETTERS     "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

/* The first of the two variables that is set, else `otherwise`. */
static const char *variable(const char *name, const char *other_name, const char *otherwise)
{
    const char *value = getenv(name);
    if ((value == NULL || value[0] == '\0') && other_name != NULL) {
        value = getenv(other_name);
    }
    return value != NULL && value[0] != '\0' ? value : otherwise;
}

static bool copy_text(char *out, size_t size, const char *text, size_t len)
{
    return len > 0 && str_copy_n(out, size, text, len);
}

/* Returns the URL's path; NULL: it has no server of HTTP. */
static const char *take_origin(const char *url, struct s3_address *a)
{
    const char *host = url_after_http(url);
    if (host == NULL) {
        return NULL;
    }
    size_t len = strcspn(host, "/");
    if (len == 0 || strcspn(host, " ?#") < len ||
        !copy_text(a->origin, sizeof(a->origin), url, (size_t)(host - url) + len)) {
        return NULL;
    }
    return host + len;
}

/* Repeated slashes count once. */
static bool take_path(const char *path, struct s3_address *a)
{
    path += strspn(path, "/");
    size_t len = strcspn(path, "/"), used = 0;
    if (strspn(path, BUCKET_LETTERS) != len ||
        !copy_text(a->bucket, sizeof(a->bucket), path, len)) {
        return false;
    }
    for (path += len; *(path += strspn(path, "/")) != '\0'; path += len) {
        len = strcspn(path, "/");
        if (used + len > S3_FOLDER_MAX || strspn(path, ".") == len) {
            return false;
        }
        memcpy(a->folder + used, path, len);
        used += len;
        a->folder[used++] = '/';
    }
    return true;
}

static int take_location(const struct target_options *options, struct s3_address *a,
                         struct error *err)
{
    const char *location = options->location, *path = NULL;
    if (str_starts_with_nocase(location, "s3://")) {
        const char *server = variable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL",
                                      options->config != NULL ? options->config->s3_url : "");
        if (take_origin(server, a) == NULL) {
            return error_set(err, WEIR_EINVAL,
                             "%.80s names no server: set AWS_ENDPOINT_URL, or write "
                             "https://SERVER/BUCKET/FOLDER",
                             location);
        }
        path = location + strlen("s3://");
    } else {
        path = take_origin(location, a);
    }
    if (strchr(a->origin, '@') != NULL) {
        return error_set(err, WEIR_EINVAL,
                         "the target has credentials in its URL; set AWS_ACCESS_KEY_ID and "
                         "AWS_SECRET_ACCESS_KEY instead");
    }
    if (path == NULL || !take_path(path, a)) {
        return error_set(err, WEIR_EINVAL, "'%.120s' is no bucket: " FORMS, location);
    }
    return 0;
}

/* s3.ca may be meant for another server, or name a file that a restore has yet to write. */
static const char *configured_authorities(const struct config *config, const struct s3_address *a)
{
    if (config == NULL) {
        return "";
    }
    bool is_for_other =
        config->s3_url[0] != '\0' && !str_starts_with_nocase(config->s3_url, a->origin);
    bool has_variable = s3_authorities("")[0] != '\0';
    if (access(config->s3_ca, R_OK) != 0 || (is_for_other && has_variable)) {
        return "";
    }
    return config->s3_ca;
}

static int take_authorities(const struct config *config, struct s3_address *a, struct error *err)
{
    const char *path = s3_authorities(configured_authorities(config, a));
    if (path[0] == '\0' || strncasecmp(a->origin, "https:", strlen("https:")) != 0) {
        return 0;
    }
    FILE *file = str_copy(a->ca, sizeof(a->ca), path) ? fopen(path, "re") : NULL;
    if (file == NULL) {
        return error_set(err, WEIR_EINVAL,
                         "%.120s can't be read; correct AWS_CA_BUNDLE or SSL_CERT_FILE", path);
    }
    (void)fclose(file);
    return 0;
}

int bucket_address_parse(const struct target_options *options, struct s3_address *ret_address,
                         struct error *err)
{
    const struct config *config = options->config;
    struct s3_address a = {.timeout_ms = TIMEOUT_MS_DEFAULT};
    const char *key = variable("AWS_ACCESS_KEY_ID", NULL, "");
    const char *secret = variable("AWS_SECRET_ACCESS_KEY", NULL, "");
    const char *token = variable("AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN", "");
    const char *region = REGION_DEFAULT;
    int rc = take_location(options, &a, err);
    if (rc == 0) {
        rc = take_authorities(config, &a, err);
    }
    if (rc != 0) {
        return rc;
    }
    if (config != NULL) {
        a.timeout_ms = config->s3_timeout_ms;
        region = config->s3_region;
    }
    if (config != NULL && key[0] == '\0' && secret[0] == '\0') {
        key = config->s3_key;
        secret = config->s3_secret;
        token = ""; /* it belongs to the key of the environment */
    }
    region = variable("AWS_REGION", "AWS_DEFAULT_REGION", region);
    if (!copy_text(a.key, sizeof(a.key), key, strlen(key)) ||
        !copy_text(a.secret, sizeof(a.secret), secret, strlen(secret))) {
        return error_set(
            err, WEIR_EINVAL,
            "%.120s needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
            options->location);
    }
    if (!copy_text(a.region, sizeof(a.region), region, strlen(region))) {
        return error_set(err, WEIR_EINVAL, "'%.80s' is no region", region);
    }
    if (!str_copy(a.session_token, sizeof(a.session_token), token) ||
        strpbrk(token, " \t\r\n") != NULL) {
        return error_set(err, WEIR_EINVAL,
                         "AWS_SESSION_TOKEN has white space, or more than %d bytes",
                         S3_SESSION_TOKEN_MAX);
    }
    *ret_address = a;
    return 0;
}
