weir_layer(views
  SOURCES open.c views.c txn.c store.c arena.c overlay.c records.c rules.c submit.c catch_up.c consume.c hash.c text.c
    accounts.c accounts_tokens.c accounts_roles.c accounts_follow.c accounts_invites.c private.c
    cache.c values.c effects.c outbox.c look_alike.c
    chat.c chat_settings.c chat_state.c chat_query.c chat_room.c chat_record.c
    chat_keep.c chat_message.c chat_moderation.c chat_target.c chat_undo.c chat_contest.c chat_notice.c
    ledger.c ledger_state.c ledger_count.c ledger_subs.c ledger_refund.c ledger_statement.c ledger_goal.c ledger_query.c
    lifecycle.c lifecycle_delete.c lifecycle_info.c lifecycle_viewers.c lifecycle_query.c lifecycle_state.c lifecycle_walk.c
    recording.c recording_clip.c recording_cut.c recording_files.c recording_limits.c recording_marks.c recording_seek.c recording_task.c
    chat_replay.c
  DEPS base proto log clients/log
  PKGS rocksdb libsodium)
