/* Any bytes as a list of users: the result ascends, and each report is valid text. */
#include <assert.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "base/text/utf8.h"
#include "nodes/api/groups/user_list.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static enum row_problem find_user(void *data, const char *cell, char ret_user[NAME_LEN_MAX + 1])
{
    (void)data;
    if (!name_valid(cell) || !str_copy(ret_user, NAME_LEN_MAX + 1, cell)) {
        return ROW_INVALID;
    }
    return cell[0] <= 'n' ? ROW_OK : ROW_UNKNOWN;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct user_list list = {.find_user = find_user};
    list.n_users = list.n_bad = 0;
    (void)user_list_parse(&list, data, size);
    for (size_t i = 0; i < list.n_users; i++) {
        assert(name_valid(list.users[i]));
        assert(i == 0 || strcmp(list.users[i - 1], list.users[i]) < 0);
    }
    for (size_t i = 0; i < list.n_bad; i++) {
        assert(list.bad[i].line > 0 && utf8_valid(list.bad[i].text, strlen(list.bad[i].text)));
    }
    return 0;
}
