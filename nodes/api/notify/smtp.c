/* A mail as a transfer to mail.server. */
#include <stdio.h>
#include <time.h>

#include "nodes/api/notify/delivery.h"

#define TRANSFER_MS 30000

struct transfer *smtp_transfer(const struct config *config, struct transfer_lane *lane,
                               const struct mail *mail)
{
    time_t created_s = (time_t)(mail->created_ms / 1000);
    struct tm tm;
    char date[64];
    struct transfer *t = transfer_new(lane, 0);
    if (t == NULL) {
        return NULL;
    }
    (void)snprintf(t->url, sizeof(t->url), "%s", config->mail_server);
    t->timeout_ms = TRANSFER_MS;
    transfer_mail(t, config->mail_from, mail->to);
    (void)gmtime_r(&created_s, &tm);
    (void)strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S +0000", &tm);
    bytes_printf(&t->body, "Date: %s\r\nFrom: Weir <%s>\r\nTo: <%s>\r\nSubject: %s\r\n", date,
                 config->mail_from, mail->to, mail->subject);
    bytes_printf(&t->body, "Message-ID: <%s@weir>\r\nAuto-Submitted: auto-generated\r\n%s",
                 mail->id, mail->headers != NULL ? mail->headers : "");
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
