#include "steps.h"

#include "clients/backup/transactions/check.h"
#include "nodes/commands/restore/restore.h"

int try_restore(struct backup *b)
{
    struct restore r = {.env = model.env, .backup = b, .info = backup_info(b)};
    r.facts.time_ms = scene.time_ms;
    r.reported_ns = env_now_ns(model.env);
    if (scene.is_exempt) {
        OK(names_put(&r.facts.exempt, "topic:plain", 0));
    }
    int rc = transactions_read(&r, &model.err);
    for (unsigned i = 0; rc == 0 && i < INPUT; i++) {
        rc = topic_restore(&r, &r.info->partitions[i], &model.err);
    }
    transactions_close(&r);
    restore_facts_close(&r.facts);
    return rc;
}

void restore(void)
{
    struct backup *b = model_open();
    OK(backup_check_files(b, NULL, NULL, &model.err));
    const bool has_cut = backup_info(b)->cut_ms != 0;
    assert_int_equal(backup_check_transactions(b, &model.err), has_cut ? 0 : WEIR_ECORRUPT);
    OK(try_restore(b));
    backup_close(b);
}

void commit(void)
{
    world_run(0, BEGIN);
}

void back_up_one_commit(void)
{
    commit();
    model_pass(1);
}

void change_coordinator(void)
{
    scene.term++;
    scene.n_calls++;
}

void feed(unsigned n)
{
    struct log *log = &world.logs[INPUT];
    for (unsigned i = 0; i < n; i++) {
        log_add_record(log, &(struct batch_record){.offset = LOG_OFFSET(log->n),
                                                   .timestamp_ms = model.now_ms,
                                                   .key = (const uint8_t *)"k",
                                                   .key_len = 1});
    }
}
