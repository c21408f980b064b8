#include "clients/cli/kafka/properties.h"

#include <string.h>
#include <strings.h>

#define BLANKS          " \t\f"
#define LINE_ENDS       "\r\n"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

enum property {
    PROTOCOL,
    MECHANISM,
    JAAS,
    USER,
    PASSWORD,
    CA,
    TRUST_STORE,
    TRUST_TYPE,
    CERT,
    KEY,
    KEY_PASSWORD,
    KEY_STORE,
    KEY_STORE_TYPE,
    KEY_STORE_PASSWORD,
    HOST_CHECK,
    INLINE_PEM,
    PROPERTIES,
};

static const struct {
    const char *name;
    enum property property;
} names[] = {
    {"security.protocol", PROTOCOL},
    {"sasl.mechanism", MECHANISM},
    {"sasl.mechanisms", MECHANISM},
    {"sasl.jaas.config", JAAS},
    {"sasl.username", USER},
    {"sasl.password", PASSWORD},
    {"ssl.ca.location", CA},
    {"ssl.truststore.location", TRUST_STORE},
    {"ssl.truststore.type", TRUST_TYPE},
    {"ssl.certificate.location", CERT},
    {"ssl.key.location", KEY},
    {"ssl.key.password", KEY_PASSWORD},
    {"ssl.keystore.location", KEY_STORE},
    {"ssl.keystore.type", KEY_STORE_TYPE},
    {"ssl.keystore.password", KEY_STORE_PASSWORD},
    {"ssl.endpoint.identification.algorithm", HOST_CHECK},
    {"ssl.truststore.certificates", INLINE_PEM},
    {"ssl.keystore.key", INLINE_PEM},
    {"ssl.ca.pem", INLINE_PEM},
    {"ssl.key.pem", INLINE_PEM},
};

/* --- Lines --- */

/* Ends the line in place, with its continuations joined. Returns the rest of the text. */
static char *cut_line(char *line)
{
    char *in = line, *out = line;
    while (*in != '\0' && strchr(LINE_ENDS, *in) == NULL) {
        if (in[0] == '\\' && (in[1] == '\r' || in[1] == '\n')) {
            in += in[1] == '\r' && in[2] == '\n' ? 3 : 2;
            in += strspn(in, BLANKS);
            continue;
        }
        if (in[0] == '\\' && in[1] != '\0' && strchr("\\=:#!\"' ", in[1]) != NULL) {
            in++;
        }
        *out++ = *in++;
    }
    char *rest = *in != '\0' ? in + 1 : in;
    while (out > line && strchr(BLANKS, out[-1]) != NULL) {
        out--;
    }
    *out = '\0';
    return rest;
}

static void take_line(char *line, char *values[PROPERTIES])
{
    char *name_end = line + strcspn(line, BLANKS "=:");
    char *value = name_end + strspn(name_end, BLANKS);
    if (*value == '=' || *value == ':') {
        value += 1 + strspn(value + 1, BLANKS);
    }
    *name_end = '\0';
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(names[i].name, line) == 0) {
            values[names[i].property] = value;
        }
    }
}

static void take_lines(char *text, char *values[PROPERTIES])
{
    while (*text != '\0') {
        char *line = text + strspn(text, BLANKS LINE_ENDS);
        if (*line == '#' || *line == '!') {
            text = line + strcspn(line, LINE_ENDS);
        } else {
            text = cut_line(line);
            take_line(line, values);
        }
    }
}

/* --- JAAS: MODULE FLAG NAME="VALUE" ...; --- */

/* Ends the value in place, without its quotes. Returns the rest of the text. */
static char *cut_jaas_value(char *value)
{
    const char quote[] = {value[0], '\0'};
    bool is_quoted = value[0] == '"' || value[0] == '\'';
    const char *ends = is_quoted ? quote : BLANKS ";";
    char *in = is_quoted ? value + 1 : value, *out = value;
    while (*in != '\0' && strchr(ends, *in) == NULL) {
        if (in[0] == '\\' && in[1] != '\0') {
            in++;
        }
        *out++ = *in++;
    }
    char *rest = *in != '\0' ? in + 1 : in;
    *out = '\0';
    return rest;
}

static void take_jaas(char *text, char *values[PROPERTIES])
{
    while (*text != '\0') {
        char *name = text + strspn(text, BLANKS), *name_end = name + strcspn(name, BLANKS "=");
        text = name_end + strspn(name_end, BLANKS);
        if (*text != '=') {
            continue;
        }
        char *value = text + 1 + strspn(text + 1, BLANKS);
        *name_end = '\0';
        text = cut_jaas_value(value);
        if (strcmp(name, "username") == 0) {
            values[USER] = value;
        } else if (strcmp(name, "password") == 0) {
            values[PASSWORD] = value;
        }
    }
}

/* --- Meanings --- */

static bool is(const char *value, const char *word)
{
    return value != NULL && strcasecmp(value, word) == 0;
}

static int take_tls(char *const values[PROPERTIES], struct kafka_security *s, struct error *err)
{
    if (values[INLINE_PEM] != NULL) {
        return error_set(err, WEIR_ECONFIG,
                         "certificates and keys must be files: set ssl.ca.location, "
                         "ssl.certificate.location and ssl.key.location instead");
    }
    if (values[CA] == NULL && values[TRUST_STORE] != NULL && !is(values[TRUST_TYPE], "PEM")) {
        return error_set(err, WEIR_ECONFIG,
                         "ssl.truststore.type must be PEM: run `keytool -list -rfc -keystore STORE "
                         "> ca.pem`, and add ssl.ca.location=ca.pem");
    }
    s->has_tls = true;
    s->skips_host_check = is(values[HOST_CHECK], "") || is(values[HOST_CHECK], "none");
    s->ca = values[CA] != NULL ? values[CA] : values[TRUST_STORE];
    s->cert = values[CERT];
    s->key = values[KEY];
    s->key_password = values[KEY_PASSWORD];
    if (s->cert != NULL || values[KEY_STORE] == NULL) {
        return 0;
    }
    if (is(values[KEY_STORE_TYPE], "JKS")) {
        return error_set(err, WEIR_ECONFIG,
                         "ssl.keystore.type must be PEM or PKCS12: convert the store with `keytool "
                         "-importkeystore -deststoretype PKCS12`");
    }
    s->cert = values[KEY_STORE];
    s->is_pkcs12 = !is(values[KEY_STORE_TYPE], "PEM");
    if (s->is_pkcs12) {
        s->key_password = values[KEY_STORE_PASSWORD];
    }
    return 0;
}

static int take_sasl(char *const values[PROPERTIES], struct kafka_security *s, struct error *err)
{
    if (is(values[MECHANISM], scram_name(SCRAM_SHA256))) {
        s->hash = SCRAM_SHA256;
    } else if (is(values[MECHANISM], scram_name(SCRAM_SHA512))) {
        s->hash = SCRAM_SHA512;
    } else if (!is(values[MECHANISM], "PLAIN")) {
        return error_set(err, WEIR_ECONFIG,
                         "sasl.mechanism must be PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512");
    }
    s->mechanism = s->hash != 0 ? scram_name(s->hash) : "PLAIN";
    s->user = values[USER];
    s->password = values[PASSWORD];
    if (s->user == NULL || s->password == NULL) {
        return error_set(err, WEIR_ECONFIG,
                         "SASL needs a username and a password: set sasl.jaas.config, or "
                         "sasl.username and sasl.password");
    }
    if (strlen(s->user) >= SCRAM_USER_SIZE || strlen(s->password) > SCRAM_PASSWORD_MAX) {
        return error_set(err, WEIR_ECONFIG, "a username has at most %d bytes, and a password %d",
                         SCRAM_USER_SIZE - 1, SCRAM_PASSWORD_MAX);
    }
    return 0;
}

int kafka_properties_parse(char *text, struct kafka_security *ret_security, struct error *err)
{
    char *values[PROPERTIES] = {0};
    struct kafka_security security = {0};
    if (strncmp(text, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0) {
        text += strlen(BYTE_ORDER_MARK);
    }
    take_lines(text, values);
    if (values[JAAS] != NULL) {
        take_jaas(values[JAAS], values);
    }
    const char *protocol = values[PROTOCOL];
    bool has_tls = is(protocol, "SSL") || is(protocol, "SASL_SSL");
    bool has_sasl = is(protocol, "SASL_PLAINTEXT") || is(protocol, "SASL_SSL");
    if (protocol != NULL && !has_tls && !has_sasl && !is(protocol, "PLAINTEXT")) {
        return error_set(err, WEIR_ECONFIG,
                         "security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
    }
    if ((has_tls && take_tls(values, &security, err) != 0) ||
        (has_sasl && take_sasl(values, &security, err) != 0)) {
        return WEIR_ECONFIG;
    }
    *ret_security = security;
    return 0;
}
