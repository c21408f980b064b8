/* Runs a fuzzer on a file, or on each file of a folder, in builds without libFuzzer. */
#include <dirent.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerInitialize(int *argc, char ***argv) __attribute__((weak));

static int is_input(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

static void replay(int folder, const char *name)
{
    struct stat status;
    int fd = openat(folder, name, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &status) != 0) {
        err(EXIT_FAILURE, "%s", name);
    }
    /* Without spare room, ASan reports each read beyond the input. */
    size_t size = (size_t)status.st_size;
    uint8_t *data = malloc(size);
    if (data == NULL || read(fd, data, size) != status.st_size) {
        err(EXIT_FAILURE, "%s", name);
    }
    (void)close(fd);
    (void)fprintf(stderr, "input %s\n", name);
    (void)LLVMFuzzerTestOneInput(data, size);
    free(data);
}

int main(int argc, char **argv)
{
    if (LLVMFuzzerInitialize != NULL) {
        (void)LLVMFuzzerInitialize(&argc, &argv);
    }
    if (argc != 2) {
        errx(EXIT_FAILURE, "expected one input, or one folder of them");
    }
    struct dirent **entries = NULL;
    int folder = open(argv[1], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0 && errno == ENOTDIR) {
        replay(AT_FDCWD, argv[1]);
        return EXIT_SUCCESS;
    }
    int n = scandir(argv[1], &entries, is_input, alphasort);
    if (folder < 0 || n <= 0) {
        errx(EXIT_FAILURE, "%s has no inputs", argv[1]);
    }
    for (int i = 0; i < n; i++) {
        replay(folder, entries[i]->d_name);
        free(entries[i]);
    }
    free(entries);
    (void)close(folder);
    return EXIT_SUCCESS;
}
