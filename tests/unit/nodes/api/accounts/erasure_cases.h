/* The engine's erasure in single cases. They are a part of test_owned. */
#ifndef TESTS_UNIT_NODES_API_ACCOUNTS_ERASURE_CASES_H
#define TESTS_UNIT_NODES_API_ACCOUNTS_ERASURE_CASES_H

#define WITH_NODE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

/* Into `answer`. */
void export_ursula(void);
int run_erasure_cases(void);

#endif
