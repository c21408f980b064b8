#include "jepsen/hosts/failure.h"

#include <stdio.h>

#define COMMAND_SIZE 2048
#define OUTPUT_SIZE  2048
#define PATH_SIZE    512

static _Thread_local struct failure {
    int status; /* 0: none */
    char command[COMMAND_SIZE];
    char output[OUTPUT_SIZE + 1]; /* its end */
} last;

void failure_note(const char *commands, long start, int status)
{
    last = (struct failure){.status = status};
    FILE *f = fopen(commands, "re");
    if (f == NULL) {
        return;
    }
    if (fseek(f, start, SEEK_SET) == 0 && fgets(last.command, COMMAND_SIZE, f) != NULL) {
        long output_start = ftell(f);
        if (fseek(f, -OUTPUT_SIZE, SEEK_END) != 0 || ftell(f) < output_start) {
            (void)fseek(f, output_start, SEEK_SET);
        }
        last.output[fread(last.output, 1, OUTPUT_SIZE, f)] = '\0';
    }
    (void)fclose(f);
}

void failure_forget(void)
{
    last.status = 0;
}

void failure_save(const char *dir)
{
    char path[PATH_SIZE];
    if (last.status == 0) {
        return;
    }
    (void)snprintf(path, sizeof(path), "%s/" FAILURE_FILE, dir);
    FILE *f = fopen(path, "ae");
    if (f != NULL) {
        (void)fprintf(f, "exit status %d: %s%s", last.status, last.command, last.output);
        (void)fclose(f);
    }
    failure_forget();
}
