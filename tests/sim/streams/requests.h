/* Requests of the checks and stories, each to a random node. The simulation runs during them. */
#ifndef TESTS_SIM_STREAMS_REQUESTS_H
#define TESTS_SIM_STREAMS_REQUESTS_H

#include "net/http.h"

#define REQUEST_PATH_SIZE 128

void requests_start(struct env *env);
/* Requests and pauses are repeated for so long from now on. */
void requests_limit(unsigned seconds);
/* Waits before another try. False: the limit has passed, or there was a violation. */
bool requests_pause(void);
/* Repeats it until the status is 200. NULL: there was a violation. */
struct http_body *request_get(const char *path);
/* Sends it once, as the operator. Returns the status. */
int request_post(const char *path, const char *json);

#endif
