/* The API role: JSON over the node's HTTP server, and the tasks that send mails and notifications
 * and copy events into chat rooms. Internals of nodes/api.
 *
 * Every change is a record. The API produces it, waits until this node's view has folded it, and
 * answers with the fold's verdict. */
#ifndef NODES_API_API_H
#define NODES_API_API_H

#include "nodes/api/memo.h"
#include "nodes/runtime/endpoint.h"
#include "nodes/site/secrets/seal.h"
#include "proto/messages.h"

#define API_RESETS 1024

struct api {
    struct node *node;
    void *routes;
    struct seal seal;
    struct list waiting; /* requests */
    unsigned n_waiting, n_local_steps;
    struct transfer_lane *login_provider, *payment_provider;
    struct backup_gauge *backup_gauge;
    struct bridge *bridge;
    struct follows_mover *follows_mover;
    struct hasher *hasher;
    struct mailbox_filler *mailboxes;
    struct mailer *mailer;             /* NULL: no mail.server */
    struct oidc *oidc;                 /* NULL: no oidc.issuer */
    struct payments *payments;         /* NULL: no payments.provider */
    struct plan_stopper *plan_stopper; /* the same */
    struct api_jobs *jobs;
    struct notifier *notifier;
    struct reminders *reminders;
    struct zones *zones;
    struct rotation *rotation;
    struct search *search;
    struct setup_announcer *setup_announcer;
    struct api_lists *lists;
    struct webhooks *webhooks;
    struct memo follow_lists;     /* follows/list.c */
    struct memo refusals;         /* limits.c */
    unsigned n_pictures;          /* being converted */
    int64_t reset_ms[API_RESETS]; /* accounts/password.c */
    uint64_t rules_wait_end_ns;   /* api_await_rules; 0: no request has waited */

    bool stopping;
    unsigned n_holds; /* of parts that are still stopping */
    void (*stop_cb)(void *data);
    void *stop_data;
    struct env_defer stopped;
};

/* The role stops only after each hold has been released. */
void api_hold(struct api *api);
void api_release(void *api);
/* Frees the queue under a hold. Its owner must stay until the role has stopped. */
struct task_queue;
void api_stop_queue(struct api *api, struct task_queue *queue);

/* One table per file. */
extern const struct endpoint api_payee[], api_first_steps[], api_paid[];
extern const struct endpoint api_statistics[], api_whip[];
extern const struct endpoint api_backups[], api_backup_media[], api_setup[], api_relays[];
extern const struct endpoint api_users[], api_tokens[], api_session[], api_signup[], api_password[],
    api_factor[], api_email[], api_roles[], api_me[], api_oidc[], api_picture[], api_removal[],
    api_channels[], api_audience[], api_follow[], api_bans[], api_broadcasts[], api_ledger[],
    api_views[], api_openapi[], api_search[], api_notifications[], api_unsubscribe[], api_reports[],
    api_health[], api_playback[], api_nodes[], api_payments[], api_payments_stripe[],
    api_earnings[], api_goal[], api_settings[], api_restream[], api_pull[], api_emotes[],
    api_clips[], api_editing[], api_storage[], api_payments_test[], api_site[], api_staff[],
    api_channel_trash[], api_recording_trash[], api_restore[];
extern const struct endpoint api_shown_name[], api_artwork[], api_address[], api_recording_title[];
extern const struct endpoint api_live_captions[], api_caption_files[];

#endif
