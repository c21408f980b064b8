/* `weir captions:CODE_PAGE` */
#include "media/image/picture.h"
#include "media/text/caption_file.h"

static struct code_page page;

static int convert(const uint8_t *data, size_t n, struct bytes *out)
{
    return caption_file_convert(&page, (struct cursor){.data = data, .len = n}, out);
}

static int refuse_encoding(const uint8_t *data, size_t n, struct bytes *out)
{
    (void)data;
    (void)n;
    bytes_printf(out, "encoding: %s is unknown; use a name such as windows-1250", page.name);
    bytes_put_u8(out, 0);
    return bytes_error(out);
}

int caption_file_main(unsigned long memory_bytes, const char *code_page)
{
    return media_picture_main(memory_bytes,
                              code_page_open(code_page, &page) ? convert : refuse_encoding);
}
