/* A request to the route POST /v1/audio/transcriptions, and the meaning of its outcome. Nodes and
 * the doctor share it. Pure. */
#ifndef NODES_SERVICES_SPEECH_REQUEST_H
#define NODES_SERVICES_SPEECH_REQUEST_H

#include "base/text/service_text.h"
#include "config/config.h"
#include "net/transfer.h"
#include "nodes/site/transcript/transcript.h"

struct speech_form {
    const uint8_t *wav;
    size_t wav_len;
    const char *language; /* a tag, such as "pt-br" */
    const char *prompt;   /* "": none */
    uint64_t random[2];   /* for the boundary, which the audio must not contain */
};

/* `config` has a speech.url, and outlives the transfer. transfer_start reports a failure. */
void speech_request_fill(struct transfer *transfer, const struct config *config,
                         const struct speech_form *form);

struct speech_response {
    int error; /* these two as in struct transfer */
    long status;
    struct service_text refusal; /* of transfer_refusal */
    const char *body;
    size_t len;
    uint32_t timeout_ms;
};

struct speech_fault {
    char summary[80];         /* follows "the speech server" */
    struct service_text what; /* the same with the server's words, but no key and no speech */
    const char *remedy;       /* static, in lower case */
};

/* The transcript is that of speech_transcript_read. WEIR_ETIMEOUT; WEIR_EUNAVAILABLE: the server is
 * absent or fails; WEIR_EINVAL: it rejects this request; WEIR_EPROTO: its response is no
 * transcription. These fill the fault. */
int speech_response_read(const struct config *config, const struct speech_response *response,
                         uint32_t duration_ms, struct speech_memory *memory,
                         struct speech_transcript *ret_transcript, struct speech_fault *ret_fault);

#endif
