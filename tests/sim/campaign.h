/* Runs seeds, each in a process of its own. */
#ifndef TESTS_SIM_CAMPAIGN_H
#define TESTS_SIM_CAMPAIGN_H

#include <getopt.h>

#include "sim.h"

/* What a program simulates. */
struct sim_mode {
    const char *usage; /* lines about its own options */
    void (*run)(void); /* one seed, after sim_init */
    /* Prints its own options that reproduce a run. */
    void (*say_options)(const struct sim_options *options);
    /* Ends the line with the counts of an average run. */
    void (*say_mean)(const struct sim_options *options, const struct sim_counts *sum,
                     unsigned n_runs);
};

struct campaign {
    const struct sim_mode *mode;
    struct sim_options run;
    uint64_t first, last;
    unsigned seconds; /* of real time; 0: run up to `last` */
    unsigned jobs;
    bool twice, expect;
    bool has_fault; /* a deliberate one */
};

/* Rows for getopt_long, whose results go to campaign_take_option. */
#define CAMPAIGN_OPTIONS                                                                           \
    {"seed", required_argument, NULL, 's'}, {"seeds", required_argument, NULL, 'S'},               \
        {"for", required_argument, NULL, 'f'}, {"jobs", required_argument, NULL, 'j'},             \
        {"nodes", required_argument, NULL, 'n'}, {"shards", required_argument, NULL, 'h'},         \
        {"twice", no_argument, NULL, '2'}, {"expect-violation", no_argument, NULL, 'e'},           \
        {"verbose", no_argument, NULL, 'v'}, {"fault", required_argument, NULL, 'F'}

struct campaign campaign_default(const struct sim_mode *mode);
_Noreturn void campaign_usage(const struct campaign *o);
/* Both end the program for wrong input. */
void campaign_take_option(struct campaign *o, int letter);
uint64_t campaign_number(const struct campaign *o, const char *text);
/* Returns the program's exit status. */
int campaign_run(const struct campaign *o);

#endif
