/* A mail as a transfer to mail.server. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "nodes/api/notify/delivery.h"
#include "nodes/api/notify/mail_server.h"

#define TRANSFER_MS 30000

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
    if (config->mail_from[0] != '<' && strchr(config->mail_from, '<') != NULL) {
        bytes_printf(&t->body, "From: %s\r\n", config->mail_from);
    } else {
        bytes_printf(&t->body, "From: Weir <%s>\r\n", from);
    }
    bytes_printf(&t->body, "Date: %s\r\nTo: <%s>\r\nSubject: %s\r\n", date, mail->to,
                 mail->subject);
    bytes_printf(&t->body, "Message-ID: <%s@%s>\r\nAuto-Submitted: auto-generated\r\n%s", mail->id,
                 domain_of(from), mail->headers != NULL ? mail->headers : "");
    bytes_printf(&t->body, "MIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n"
                           "Content-Transfer-Encoding: 8bit\r\n\r\n");
    for (const char *c = mail->text; *c != '\0'; c++) {
        if (*c == '\n') {
            bytes_put_u8(&t->body, '\r');
        }
        bytes_put_u8(&t->body, (uint8_t)*c);
    }
    return t;
}
