#include "nodes/services/speech/request.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text/cues.h"
#include "config/speech.h"

#define FORM_BYTES_MAX     (2u << 20)
#define RESPONSE_BYTES_MAX (512u << 10)
#define BOUNDARY_SIZE      40

#define CHECK_URL "check that speech.url leads to a server with the route " SPEECH_PATH

/* --- The request --- */

struct form_writer {
    struct bytes *body;
    char boundary[BOUNDARY_SIZE];
};

static void put_field(const struct form_writer *w, const struct speech_field *field)
{
    bytes_printf(w->body, "--%s\r\nContent-Disposition: form-data; name=\"%.*s\"\r\n\r\n%.*s\r\n",
                 w->boundary, field->name_len, field->name, field->value_len, field->value);
}

static void put_text(const struct form_writer *w, const char *name, const char *value)
{
    put_field(w, &(struct speech_field){name, value, (int)strlen(name), (int)strlen(value)});
}

/* Servers take a code of ISO 639-1 without a region. Whisper has other codes for two languages. */
static void put_language(const struct form_writer *w, const char *tag)
{
    static const char *const aliases[][2] = {{"nb", "no"}, {"fil", "tl"}};
    char primary[CUE_LANGUAGE_MAX + 1];
    const char *code = primary;
    (void)snprintf(primary, sizeof(primary), "%.*s", (int)strcspn(tag, "-"), tag);
    for (size_t i = 0; i < sizeof(aliases) / sizeof(aliases[0]); i++) {
        if (strcmp(primary, aliases[i][0]) == 0) {
            code = aliases[i][1];
        }
    }
    put_text(w, "language", code);
}

static void put_form(const struct form_writer *w, const struct config *config,
                     const struct speech_form *form)
{
    struct speech_fields fields = {0};
    (void)speech_fields_parse(config->speech_fields, &fields, NULL); /* checked at the start */
    put_text(w, "model", config->speech_model);
    put_language(w, form->language);
    if (form->prompt[0] != '\0') {
        put_text(w, "prompt", form->prompt);
    }
    put_text(w, "response_format", "verbose_json");
    for (unsigned i = 0; i < fields.n; i++) {
        put_field(w, &fields.at[i]);
    }
    bytes_printf(
        w->body,
        "--%s\r\nContent-Disposition: form-data; name=\"file\"; filename=\"speech.wav\"\r\n"
        "Content-Type: audio/wav\r\n\r\n",
        w->boundary);
    bytes_put(w->body, form->wav, form->wav_len);
    bytes_printf(w->body, "\r\n--%s--\r\n", w->boundary);
}

void speech_request_fill(struct transfer *t, const struct config *config,
                         const struct speech_form *form)
{
    struct form_writer writer = {.body = &t->body};
    struct speech_url url;
    const int rc = speech_url_parse(config->speech_url, &url, NULL);
    assert(rc == 0);
    (void)snprintf(writer.boundary, sizeof(writer.boundary), "weir%016" PRIx64 "%016" PRIx64,
                   form->random[0], form->random[1]);
    (void)snprintf(t->url, sizeof(t->url), "%s", url.text);
    t->ca = config->speech_ca;
    t->direct = url.is_loopback;
    t->body.max = FORM_BYTES_MAX;
    t->answer.max = RESPONSE_BYTES_MAX;
    transfer_header(t, "Content-Type: multipart/form-data; boundary=%s", writer.boundary);
    if (config_speech_key(config)[0] != '\0') {
        transfer_header(t, "Authorization: Bearer %s", config_speech_key(config));
    }
    put_form(&writer, config, form);
}

/* --- The response --- */

static void describe(struct speech_fault *fault, const char *what, const char *remedy)
{
    *fault = (struct speech_fault){.remedy = remedy};
    (void)snprintf(fault->summary, sizeof(fault->summary), "%s", what);
    service_text_add(&fault->what, "", what, NULL);
}

static int describe_failure(const struct speech_response *r, struct speech_fault *fault)
{
    char what[80];
    if (r->error == WEIR_ETIMEOUT) {
        (void)snprintf(what, sizeof(what), "has not responded within %g s", r->timeout_ms / 1000.0);
        describe(fault, what,
                 "see whether it hangs, or give it a smaller model or more processors");
        return WEIR_ETIMEOUT;
    }
    if (r->status != 0) {
        describe(fault, "has broken off its response, or made it too long", "see its log");
    } else if (strcasestr(r->refusal.text, "certificate") != NULL) {
        describe(fault, "has no trusted certificate",
                 "use the name in its certificate, and set speech.ca for a private authority");
    } else {
        describe(fault, "can't be reached",
                 "start it, and check the scheme, host and port of speech.url");
    }
    service_text_add(&fault->what, ": ", r->refusal.text, NULL);
    return WEIR_EUNAVAILABLE;
}

static const char *remedy_of_status(const struct config *config, long status)
{
    switch (status) {
    case 401:
    case 403:
        return config->speech_key[0] != '\0' ? "correct speech.key" : "set speech.key";
    case 404:
    case 405:
        return "check speech.url and speech.model, or start whisper-server with "
               "--inference-path " SPEECH_PATH;
    case 413:
        return "let it and its proxy accept requests of 2 MB";
    case 429:
        return "check the account's quota, or lower speech.requests_max";
    default:
        break;
    }
    if (status < 400) {
        return "write its final URL into speech.url, because redirects are not followed";
    }
    return status < 500 ? "check speech.model, speech.fields, and that the model knows the language"
                        : "see its log";
}

/* Only a page or an error is quoted. Any other body may be the text of a protected video. */
static void describe_body(const struct config *config, const struct speech_response *r,
                          enum speech_reading reading, struct speech_fault *fault)
{
    struct service_secrets secrets = {0};
    const bool is_page = reading == SPEECH_NOT_JSON && r->len > 0 && r->body[0] == '<';
    if (reading == SPEECH_LACKS_TIMES) {
        describe(fault, "responds without timed segments",
                 "choose a speech.model that supports verbose_json, and leave its timestamps on");
    } else if (reading == SPEECH_IS_ERROR) {
        describe(fault, "responds with an error", "see its log");
    } else if (is_page) {
        describe(fault, "responds with a web page", CHECK_URL);
    } else if (reading == SPEECH_NOT_JSON) {
        describe(fault, "responds with something other than JSON", CHECK_URL);
    } else {
        describe(fault, "responds with JSON that is no transcription", CHECK_URL);
    }
    if (is_page || reading == SPEECH_IS_ERROR) {
        service_secrets_add(&secrets, config_speech_key(config));
        service_text_add_body(&fault->what, ": ", r->body, r->len, &secrets);
    }
}

int speech_response_read(const struct config *config, const struct speech_response *r,
                         uint32_t duration_ms, struct speech_memory *memory,
                         struct speech_transcript *ret_transcript, struct speech_fault *ret_fault)
{
    char what[80];
    if (r->error != 0 || r->len > RESPONSE_BYTES_MAX) {
        return describe_failure(r, ret_fault);
    }
    if (r->status >= 300) {
        (void)snprintf(what, sizeof(what), "responds with status %ld", r->status);
        describe(ret_fault, what, remedy_of_status(config, r->status));
        service_text_add(&ret_fault->what, ": ", r->refusal.text, NULL);
        const bool blames_request = r->status == 400 || r->status == 413 || r->status == 422;
        return blames_request ? WEIR_EINVAL : WEIR_EUNAVAILABLE;
    }
    const enum speech_reading reading =
        speech_transcript_read(r->body, r->len, duration_ms, memory, ret_transcript);
    if (reading != SPEECH_READ) {
        describe_body(config, r, reading, ret_fault);
        return WEIR_EPROTO;
    }
    return 0;
}
