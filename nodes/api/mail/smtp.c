/* A mail as a transfer to mail.server. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "nodes/api/mail/delivery.h"
#include "nodes/api/mail/mail_server.h"

#define TRANSFER_MS 30000
#define WORD_BYTES  39 /* so that a line with an encoded word has at most 76 characters */
#define LINE_BYTES  57 /* the same for a line of base64 */

static const char *domain_of(const char *address)
{
    const char *at = strrchr(address, '@');
    return at != NULL ? at + 1 : "weir.invalid";
}

/* Its context is the sender's address. */
static struct transfer *server_transfer(const struct config *config, struct transfer_lane *lane,
                                        const char *to)
{
    struct mail_server server = {0};
    struct transfer *t = transfer_new(lane, CONFIG_URL_MAX);
    if (t == NULL) {
        return NULL;
    }
    (void)mail_server_parse(config->mail_server, &server); /* mailer_new has checked it */
    (void)snprintf(t->url, sizeof(t->url), "%s", server.url);
    t->require_tls = server.needs_tls;
    t->ca = config->mail_ca;
    t->timeout_ms = TRANSFER_MS;
    mail_sender_address(config->mail_from, t->context);
    transfer_mail(t, t->context, to);
    return t;
}

static bool is_plain(const char *text)
{
    for (const char *c = text; *c != '\0'; c++) {
        if ((uint8_t)*c < ' ' || (uint8_t)*c > '~') {
            return false;
        }
    }
    return strstr(text, "=?") == NULL;
}

/* Encoded words, each with whole characters and on a line of its own (RFC 2047). */
static void put_encoded(struct bytes *out, const char *text)
{
    char word[sodium_base64_ENCODED_LEN(WORD_BYTES, sodium_base64_VARIANT_ORIGINAL)];
    for (const uint8_t *at = (const uint8_t *)text; *at != '\0';) {
        size_t n = strnlen((const char *)at, WORD_BYTES);
        while (n > 1 && (at[n] & 0xc0) == 0x80) {
            n--;
        }
        (void)sodium_bin2base64(word, sizeof(word), at, n, sodium_base64_VARIANT_ORIGINAL);
        bytes_printf(out, " =?UTF-8?B?%s?=\r\n", word);
        at += n;
    }
}

static void put_subject(struct bytes *out, const char *subject)
{
    if (is_plain(subject)) {
        bytes_printf(out, "Subject: %s\r\n", subject);
    } else {
        bytes_printf(out, "Subject:");
        put_encoded(out, subject);
    }
}

static void put_sender(struct bytes *out, const char *configured, const char *name,
                       const char *address)
{
    if (configured[0] != '<' && strchr(configured, '<') != NULL) {
        bytes_printf(out, "From: %s\r\n", configured);
    } else if (name == NULL) {
        bytes_printf(out, "From: Weir <%s>\r\n", address);
    } else if (is_plain(name) && strpbrk(name, "\"\\") == NULL) {
        bytes_printf(out, "From: \"%s\" <%s>\r\n", name, address);
    } else {
        bytes_printf(out, "From:");
        put_encoded(out, name);
        bytes_printf(out, " <%s>\r\n", address);
    }
}

static void put_text_part(struct bytes *out, const char *text)
{
    bytes_printf(out, "Content-Type: text/plain; charset=utf-8\r\n"
                      "Content-Transfer-Encoding: 8bit\r\n\r\n");
    for (const char *c = text; *c != '\0'; c++) {
        if (*c == '\n') {
            bytes_put_u8(out, '\r');
        }
        bytes_put_u8(out, (uint8_t)*c);
    }
}

/* In base64, because its lines may be longer than SMTP allows. */
static void put_html_part(struct bytes *out, const char *html)
{
    char line[sodium_base64_ENCODED_LEN(LINE_BYTES, sodium_base64_VARIANT_ORIGINAL)];
    bytes_printf(out, "Content-Type: text/html; charset=utf-8\r\n"
                      "Content-Transfer-Encoding: base64\r\n\r\n");
    for (const char *at = html; *at != '\0';) {
        size_t n = strnlen(at, LINE_BYTES);
        (void)sodium_bin2base64(line, sizeof(line), (const uint8_t *)at, n,
                                sodium_base64_VARIANT_ORIGINAL);
        bytes_printf(out, "%s\r\n", line);
        at += n;
    }
}

/* Nobody can guess the id, so no text contains the boundary. */
static void put_content(struct bytes *out, const struct mail *mail)
{
    bytes_printf(out, "MIME-Version: 1.0\r\n");
    if (mail->html == NULL) {
        put_text_part(out, mail->text);
        return;
    }
    bytes_printf(out, "Content-Type: multipart/alternative;\r\n boundary=\"=_%s\"\r\n", mail->id);
    bytes_printf(out, "Content-Transfer-Encoding: 8bit\r\n\r\n--=_%s\r\n", mail->id);
    put_text_part(out, mail->text);
    bytes_printf(out, "\r\n--=_%s\r\n", mail->id);
    put_html_part(out, mail->html);
    bytes_printf(out, "--=_%s--\r\n", mail->id);
}

struct transfer *smtp_probe(const struct config *config, struct transfer_lane *lane)
{
    return server_transfer(config, lane, NULL);
}

struct transfer *smtp_transfer(const struct config *config, struct transfer_lane *lane,
                               const struct mail *mail)
{
    time_t created_s = (time_t)(mail->created_ms / 1000);
    struct tm tm;
    char date[64];
    struct transfer *t = server_transfer(config, lane, mail->to);
    if (t == NULL) {
        return NULL;
    }
    const char *from = t->context;
    (void)gmtime_r(&created_s, &tm);
    (void)strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S +0000", &tm);
    put_sender(&t->body, config->mail_from, mail->sender, from);
    bytes_printf(&t->body, "Date: %s\r\nTo: <%s>\r\n", date, mail->to);
    put_subject(&t->body, mail->subject);
    bytes_printf(&t->body, "Message-ID: <%s@%s>\r\nAuto-Submitted: auto-generated\r\n%s", mail->id,
                 domain_of(from), mail->headers != NULL ? mail->headers : "");
    put_content(&t->body, mail);
    return t;
}
