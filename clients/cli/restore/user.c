#include "clients/cli/restore/user.h"

#include <linux/capability.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Root may lack this right in a container. The user's own rights then apply. */
static void keep_right_to_read(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};
    if (syscall(SYS_capget, &header, sets) == 0) {
        sets[0].effective = sets[0].permitted & (1U << CAP_DAC_READ_SEARCH);
        (void)syscall(SYS_capset, &header, sets);
    }
}

int user_act_as_node(const struct machine *m, struct error *err)
{
    if (!m->is_packaged) {
        return 0;
    }
    if (setegid(m->gid) != 0 || seteuid(m->uid) != 0) {
        return error_errno(err, "change to the user " MACHINE_USER);
    }
    keep_right_to_read();
    return 0;
}

int user_act_as_root(const struct machine *m, struct error *err)
{
    if (m->is_packaged && (seteuid(0) != 0 || setegid(getgid()) != 0)) {
        return error_errno(err, "change back to root");
    }
    return 0;
}
