/* The speech server must recognise a spoken sample, and be fast enough for live captions.
 *
 * speech_sample.wav is synthetic: `flite -voice slt -t SENTENCE -o speech_sample.wav` has made it,
 * with the sentence of `sample_words`. */
#include <ctype.h>
#include <string.h>

#include "config/speech.h"
#include "nodes/doctor/request.h"
#include "nodes/services/speech/request.h"

#define WAV_HEADER_BYTES 44
#define WAV_BYTES_PER_MS 32

extern const char speech_sample[];
extern const size_t speech_sample_len;
static const char *const sample_words[] = {"good", "morning", "and",    "welcome",
                                           "to",   "the",     "meeting"};
#define SAMPLE_WORDS (sizeof(sample_words) / sizeof(sample_words[0]))

static uint32_t sample_ms(void)
{
    return (uint32_t)((speech_sample_len - WAV_HEADER_BYTES) / WAV_BYTES_PER_MS);
}

static struct speech_response send_sample(struct doctor *d)
{
    struct transfer *t = doctor_new_transfer(d);
    const struct speech_form form = {
        .wav = (const uint8_t *)speech_sample,
        .wav_len = speech_sample_len,
        .language = "en",
        .prompt = "",
        .random = {env_random_u64(blocking_env()), env_random_u64(blocking_env())}};
    speech_request_fill(t, d->config, &form);
    const struct doctor_answer answer = doctor_transfer(d, t);
    return (struct speech_response){.error = answer.error,
                                    .status = answer.status,
                                    .refusal = answer.refusal,
                                    .body = answer.body,
                                    .len = strlen(answer.body),
                                    .timeout_ms = d->timeout_ms};
}

static void report_fault(const struct doctor *d, const char *host, int rc,
                         const struct speech_fault *fault)
{
    const struct doctor_text remedy =
        doctor_text("%c%s.%s", toupper((unsigned char)fault->remedy[0]), fault->remedy + 1,
                    rc == WEIR_ETIMEOUT ? " If it is only busy or slow, raise --timeout." : "");
    doctor_report(d, FINDING_PROBLEM, remedy.text, "%s %s", host, fault->what.text);
}

static bool resembles_sample(const char *text)
{
    size_t n_found = 0;
    for (size_t i = 0; i < SAMPLE_WORDS; i++) {
        n_found += strcasestr(text, sample_words[i]) != NULL;
    }
    return 2 * n_found > SAMPLE_WORDS;
}

static void report_text(const struct doctor *d, const char *host, const char *text)
{
    static const char remedy[] = "Give it a trained model that knows English, and check "
                                 "speech.fields and the threshold of its voice detection.";
    struct service_secrets secrets = {0};
    struct service_text heard = {0};
    service_secrets_add(&secrets, config_speech_key(d->config));
    service_text_add(&heard, "", text, &secrets);
    if (text[0] == '\0') {
        doctor_report(d, FINDING_PROBLEM, remedy,
                      "%s accepts the sample, but finds no speech in it", host);
    } else if (!resembles_sample(text)) {
        doctor_report(d, FINDING_WARNING, remedy,
                      "%s recognises \"%s\" instead of \"Good morning and welcome to the meeting\"",
                      host, heard.text);
    } else {
        doctor_good(d, "%s recognises \"%s\"", host, heard.text);
    }
}

/* Live utterances are about as short as the sample. */
static void report_speed(const struct doctor *d, const char *host, uint64_t took_ms)
{
    const struct doctor_text speed = doctor_text("%s takes %.1f s for %.1f s of speech", host,
                                                 (double)took_ms / 1000, sample_ms() / 1000.0);
    if (took_ms < sample_ms()) {
        doctor_good(d, "%s", speed.text);
    } else {
        doctor_report(d, FINDING_WARNING,
                      "Unless it was busy, give it a smaller model, more processors or a GPU. "
                      "Recordings are captioned at any speed.",
                      "%s, which is too slow for live captions", speed.text);
    }
}

void doctor_check_speech(struct doctor *d)
{
    struct speech_url url;
    struct speech_transcript transcript;
    struct speech_fault fault;
    if (speech_url_parse(d->config->speech_url, &url, NULL) != 0) {
        doctor_report(d, FINDING_UNUSED, "For automatic captions, set speech.url.",
                      "no speech server is named");
        return;
    }
    const uint64_t began_ns = blocking_now_ns();
    const struct speech_response response = send_sample(d);
    const uint64_t took_ms = (blocking_now_ns() - began_ns) / 1000000;
    const int rc =
        speech_response_read(d->config, &response, sample_ms(), NULL, &transcript, &fault);
    if (rc != 0) {
        report_fault(d, url.host, rc, &fault);
    } else {
        report_text(d, url.host, transcript.text);
        report_speed(d, url.host, took_ms);
    }
    if (!url.is_loopback && !transfer_url_is_secure(url.text)) {
        doctor_report(d, FINDING_WARNING, "Use https in speech.url, unless the network is private.",
                      "audio and speech.key travel to %s without encryption", url.host);
    }
}
