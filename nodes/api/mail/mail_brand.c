#include "nodes/api/mail/mail_brand.h"

#include <stdio.h>
#include <string.h>

#include "nodes/api/mail/mail_html.h"
#include "nodes/api/mail/mail_words.h"
#include "nodes/api/site.h"
#include "nodes/site/branding.h"

#define PART_MAX 65536 /* bytes of the text, and of the HTML */
#define URL_SIZE (CONFIG_URL_MAX + SITE_IMAGE_PATH_SIZE)

_Static_assert(1 + SITE_PAGES <= MAIL_LINKS_MAX, "the footer links the site and its pages");

struct brand {
    bool has_name, has_color, has_logo;
    char name[SITE_NAME_SIZE];
    char url[CONFIG_URL_MAX], logo_url[URL_SIZE];
    struct site_value color;
    size_t n_pages;
    struct {
        char label[MAIL_LABEL_SIZE], url[URL_SIZE];
    } pages[SITE_PAGES];
};

/* False: the operator has set nothing. */
static bool brand_read(const struct node *node, const char *language, struct brand *b)
{
    char logo[SITE_IMAGE_PATH_SIZE] = "";
    const char *pages[SITE_PAGES];
    site_url(node, b->url);
    b->has_name = site_name(node, b->name);
    b->has_color = site_setting_get(node, "color", &b->color);
    b->has_logo = site_image_path(node, SITE_LOGO, logo);
    (void)snprintf(b->logo_url, sizeof(b->logo_url), "%s%s", b->url, logo);
    b->n_pages = site_pages_present(node, pages);
    for (size_t i = 0; i < b->n_pages; i++) {
        char url[URL_SIZE];
        mail_words_label(language, "pages", pages[i], b->pages[i].label);
        (void)snprintf(url, sizeof(url), "%s/-/page/%s", b->url, pages[i]);
        memcpy(b->pages[i].url, url, sizeof(url));
    }
    return b->has_name || b->has_color || b->has_logo || b->n_pages > 0;
}

/* "-- " begins a signature (RFC 3676). */
static void put_text(const struct brand *b, const struct mail *mail, struct bytes *out)
{
    bytes_printf(out, "%s\n-- \n%s\n%s\n", mail->text, b->name, b->url);
    for (size_t i = 0; i < b->n_pages; i++) {
        bytes_printf(out, "%s: %s\n", b->pages[i].label, b->pages[i].url);
    }
    bytes_put_u8(out, '\0');
}

static void put_html(const struct brand *b, const struct mail *mail, struct bytes *out)
{
    struct mail_html html = {.site_name = b->name,
                             .color = b->has_color ? b->color.text : NULL,
                             .logo_url = b->has_logo ? b->logo_url : NULL,
                             .text = mail->text,
                             .link_lines = mail->link_lines,
                             .footer = {{b->name, b->url}}};
    for (size_t i = 0; i < b->n_pages; i++) {
        html.footer[1 + i] = (struct mail_link){b->pages[i].label, b->pages[i].url};
    }
    mail_html_put(&html, out);
    bytes_put_u8(out, '\0');
}

struct transfer *mail_brand_transfer(const struct node *node, struct transfer_lane *lane,
                                     const struct mail *mail)
{
    struct brand brand;
    struct bytes text, html;
    struct mail branded = *mail;
    struct transfer *transfer = NULL;
    char subject[SITE_NAME_SIZE + MAIL_SUBJECT_SIZE + sizeof("[] ")];
    if (!brand_read(node, mail->language, &brand)) {
        return smtp_transfer(node->config, lane, mail);
    }
    if (brand.has_name) {
        (void)snprintf(subject, sizeof(subject), "[%s] %s", brand.name, mail->subject);
        branded.subject = subject;
        branded.sender = brand.name;
    }
    bytes_init(&text, PART_MAX);
    bytes_init(&html, PART_MAX);
    put_text(&brand, mail, &text);
    put_html(&brand, mail, &html);
    if (bytes_error(&text) == 0 && bytes_error(&html) == 0) {
        branded.text = (const char *)text.data;
        branded.html = (const char *)html.data;
        transfer = smtp_transfer(node->config, lane, &branded);
    }
    bytes_close(&text);
    bytes_close(&html);
    return transfer;
}
