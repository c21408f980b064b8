/* `weir captions:LANGUAGE` and `weir captions:=CODE_PAGE` */
#include "media/image/picture.h"
#include "media/text/caption_file.h"

static struct code_pages pages;
static const char *language = "und", *encoding;

static int convert(const uint8_t *data, size_t n, struct bytes *out)
{
    return caption_file_convert(&pages, language, (struct cursor){.data = data, .len = n}, out);
}

static int refuse_encoding(const uint8_t *data, size_t n, struct bytes *out)
{
    (void)data;
    (void)n;
    bytes_printf(out, "encoding: %s is unknown; use a name such as windows-1250", encoding);
    bytes_put_u8(out, 0);
    return bytes_error(out);
}

int caption_file_main(unsigned long memory_bytes, const char *argument)
{
    if (argument[0] == '=') {
        encoding = argument + 1;
    } else {
        language = argument;
    }
    bool is_open = code_pages_open(encoding, &pages);
    return media_picture_main(memory_bytes, is_open ? convert : refuse_encoding);
}
