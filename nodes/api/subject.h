/* A subject is a folder of nodes/api. If it has state, jobs or steps at homes, it exports one
 * struct, which role.c lists. routes.c lists its endpoints. Loop thread. */
#ifndef NODES_API_SUBJECT_H
#define NODES_API_SUBJECT_H

#include "nodes/api/api.h"

/* Each member may be NULL. The subject keeps its state in `struct api`. */
struct api_subject {
    const struct api_job *const *jobs;
    const struct api_home_step *const *home_steps;
    int (*start)(struct api *api, struct error *err);
    /* These two also run if `start` has failed or has not run. `stop` may take holds (api_hold).
     * `release` frees memory, once all holds and requests have ended. */
    void (*stop)(struct api *api);
    void (*release)(struct api *api);
};

#define API_JOBS(...)       ((const struct api_job *const[]){__VA_ARGS__, NULL})
#define API_HOME_STEPS(...) ((const struct api_home_step *const[]){__VA_ARGS__, NULL})

extern const struct api_subject api_subject_accounts, api_subject_bridge, api_subject_cluster,
    api_subject_disks, api_subject_follows, api_subject_idempotency, api_subject_keys,
    api_subject_mail, api_subject_moderation, api_subject_notify, api_subject_ownership,
    api_subject_payments, api_subject_personal, api_subject_recordings, api_subject_requests,
    api_subject_schedule, api_subject_search, api_subject_sso, api_subject_webhooks;
extern const struct api_subject *const api_subjects[]; /* ends with NULL */

/* `it` points to each element of that list of each subject. */
#define API_SUBJECTS_FOREACH(it, list)                                                             \
    for (const struct api_subject *const *subject_ = api_subjects; *subject_ != NULL; subject_++)  \
        for (__auto_type(it) = (*subject_)->list; (it) != NULL && *(it) != NULL; (it)++)

#endif
