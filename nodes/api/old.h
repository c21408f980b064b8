/* The functions of handlers that are still lists of steps. */
#ifndef NODES_API_OLD_H
#define NODES_API_OLD_H

#define api_old_submit             api_start_submit
#define api_old_submit_counted     api_start_submit_counted
#define api_old_submit_beside      api_start_submit_beside
#define api_old_submit_optional    api_start_submit_optional
#define api_old_submit_noted       api_start_submit_noted
#define api_old_submit_settling    api_submit_settling
#define api_old_catch_up           api_start_catch_up
#define api_old_catch_up_partition api_start_catch_up_partition
#define api_old_try_catch_up       api_start_try_catch_up
#define api_old_put_personal       api_start_put_personal
#define api_old_erase_personal     api_start_erase_personal
#define api_old_erase_private      api_start_erase_private
#define api_old_clear_personal     api_start_clear_personal
#define api_old_limit_rate         api_start_limit_rate
#define api_old_limit_client       api_start_limit_client
#define api_old_limit_count        api_start_limit_count
#define api_old_limit_release      api_start_limit_release
#define api_old_job_request        api_start_job_request
#define api_old_sleep              api_start_sleep
#define api_old_lock               api_lock

#define api_old_ask_home(req, ...)     ((req)->remote = api_ask_home(req, __VA_ARGS__))
#define api_old_try_home(req, ...)     ((req)->remote = api_try_home(req, __VA_ARGS__))
#define api_old_ask_homes_of(req, ...) ((req)->remote = api_ask_homes_of(req, __VA_ARGS__))
#define api_old_try_homes_of(req, ...) ((req)->remote = api_try_homes_of(req, __VA_ARGS__))
#define api_old_list_answers(req, ...) api_list_answers(req, (req)->remote, __VA_ARGS__)
#define api_old_joined(req, member)    api_joined((req)->remote, member)

struct api_list;
void api_old_await_rules(struct api_request *req);
void *api_old_state(struct api_request *req, size_t size);
bool api_old_ask_partitions(struct api_request *req, const struct api_home_step *step);
bool api_old_ask_reachable(struct api_request *req, const struct api_home_step *step);
bool api_old_gather(struct api_request *req, const struct api_home_step *step);
void api_old_fetch(struct api_request *req, struct transfer *transfer);
void api_old_fetch_with(struct api_request *req, struct transfer *transfer,
                        void (*cb)(struct transfer *transfer));
void api_old_take_fetched(struct api_request *req, struct transfer *transfer);
void api_old_call(struct api_request *req, const struct config_node *to,
                  const ProtobufCMessage *request, call_cb cb);
void api_old_fanout(struct api_request *req, const ProtobufCMessage *request,
                    struct fanout_events events);
void api_old_in_slices(struct api_request *req, api_step self,
                       bool (*next)(struct api_request *req));
struct api_list *api_old_list(struct api_request *req, const char *what, char bracket,
                              int (*step)(struct api_list *list));
struct api_list *api_old_list_paged(struct api_request *req, const char *what,
                                    int (*step)(struct api_list *list));

#endif
