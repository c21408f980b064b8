#include "nodes/api/mail/mail_html.h"

#include <string.h>

#define LOGO_PIXELS 48

static const char *entity_of(char c)
{
    switch (c) {
    case '&':
        return "&amp;";
    case '<':
        return "&lt;";
    case '>':
        return "&gt;";
    case '"':
        return "&quot;";
    default:
        return NULL;
    }
}

/* As content, or as an attribute's value in double quotes. */
static void put_text(struct bytes *out, const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        const char *entity = entity_of(text[i]);
        if (entity != NULL) {
            bytes_put(out, entity, strlen(entity));
        } else {
            bytes_put_u8(out, (uint8_t)text[i]);
        }
    }
}

static void put_link(struct bytes *out, const char *url, size_t url_len, const char *label,
                     size_t label_len)
{
    bytes_printf(out, "<a href=\"");
    put_text(out, url, url_len);
    bytes_printf(out, "\">");
    put_text(out, label, label_len);
    bytes_printf(out, "</a>");
}

/* The colour is a rule without text on it, so everything stays readable, also in a dark theme. */
static void put_header(const struct mail_html *html, struct bytes *out)
{
    bytes_printf(out, "<div style=\"padding:12px 0;font-size:20px;border-bottom:4px solid %s\">",
                 html->color != NULL ? html->color : "gray");
    if (html->logo_url != NULL) {
        bytes_printf(out, "<img alt=\"\" width=\"%d\" height=\"%d\" src=\"", LOGO_PIXELS,
                     LOGO_PIXELS);
        put_text(out, html->logo_url, strlen(html->logo_url));
        bytes_printf(out, "\" style=\"vertical-align:middle\"> ");
    }
    bytes_printf(out, "<b dir=\"auto\">");
    put_text(out, html->site_name, strlen(html->site_name));
    bytes_printf(out, "</b></div>\r\n");
}

/* Each line has its own direction: a title may be in another script than the mail. */
static void put_lines(const struct mail_html *html, struct bytes *out)
{
    uint64_t links = html->link_lines;
    bytes_printf(out, "<div style=\"margin:20px 0\">\r\n");
    for (const char *line = html->text; *line != '\0'; links >>= 1) {
        size_t len = strcspn(line, "\n");
        bytes_printf(out, "<div dir=\"auto\">");
        if (len == 0) {
            bytes_printf(out, "<br>");
        } else if ((links & 1) != 0) {
            put_link(out, line, len, line, len);
        } else {
            put_text(out, line, len);
        }
        bytes_printf(out, "</div>\r\n");
        line += line[len] == '\n' ? len + 1 : len;
    }
    bytes_printf(out, "</div>\r\n");
}

static void put_footer(const struct mail_html *html, struct bytes *out)
{
    bytes_printf(out, "<p style=\"font-size:13px\">");
    for (size_t i = 0; i < MAIL_LINKS_MAX && html->footer[i].url != NULL; i++) {
        const struct mail_link *link = &html->footer[i];
        bytes_printf(out, "%s", i > 0 ? " &middot; " : "");
        put_link(out, link->url, strlen(link->url), link->label, strlen(link->label));
    }
    bytes_printf(out, "</p>\r\n");
}

void mail_html_put(const struct mail_html *html, struct bytes *out)
{
    bytes_printf(out, "<!doctype html>\r\n<html><head><meta charset=\"utf-8\">"
                      "<meta name=\"viewport\" content=\"width=device-width\"></head><body>\r\n"
                      "<div style=\"max-width:560px;margin:auto;font:16px/1.5 sans-serif;"
                      "overflow-wrap:anywhere\">\r\n");
    put_header(html, out);
    put_lines(html, out);
    put_footer(html, out);
    bytes_printf(out, "</div></body></html>\r\n");
}
