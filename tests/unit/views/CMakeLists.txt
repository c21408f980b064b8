set(views_deps views clients/log log proto base)
weir_test(views_engine SOURCES test_engine.c feed.c DEPS ${views_deps})
weir_test(views_golden SOURCES test_golden.c feed.c DEPS ${views_deps})
weir_test(views_records SOURCES test_records.c feed.c DEPS ${views_deps})
weir_test(views_rules SOURCES test_rules.c feed.c DEPS ${views_deps})
weir_test(views_schema SOURCES test_schema.c feed.c DEPS ${views_deps})
weir_test(views_store SOURCES test_store.c feed.c DEPS ${views_deps})
weir_test(views_ages SOURCES test_ages.c feed.c DEPS ${views_deps})
weir_test(views_compact SOURCES test_compact.c feed.c DEPS ${views_deps} PKGS rocksdb libsodium
  LIBS -Wl,--wrap=env_wall_ms,--wrap=rocksdb_compact_range_opt,--wrap=view_store_bytes)
weir_test(views_verify SOURCES test_verify.c feed.c DEPS ${views_deps} PKGS rocksdb
  LIBS -Wl,--wrap=view_cursor_step,--wrap=rocksdb_block_based_options_set_checksum
    -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
weir_fuzz(store_table SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/views/store_table.c DEPS ${views_deps})
weir_test(views_buffer SOURCES test_buffer.c DEPS ${views_deps} PKGS rocksdb
  LIBS -Wl,--wrap=arena_alloc,--wrap=rocksdb_write)
weir_test(views_accounts SOURCES accounts/test_accounts.c feed.c DEPS ${views_deps})
weir_test(views_relays SOURCES accounts/test_relays.c feed.c DEPS ${views_deps})
weir_test(views_restored SOURCES accounts/test_restored.c feed.c DEPS ${views_deps})
weir_test(views_groups SOURCES accounts/test_groups.c feed.c DEPS ${views_deps})
weir_test(views_personal SOURCES accounts/test_personal.c feed.c DEPS ${views_deps})
weir_test(views_attempts SOURCES idempotency/test_attempts.c feed.c DEPS ${views_deps})
weir_test(views_stage SOURCES stage/test_stage.c stage/broadcasts.c stage/records.c feed.c
  DEPS ${views_deps})
weir_test(views_stage_nomem SOURCES stage/test_nomem.c stage/broadcasts.c stage/records.c feed.c
  DEPS ${views_deps}
  LIBS -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=arena_alloc
    -Wl,--wrap=fold_put,--wrap=fold_delete,--wrap=views_feed)
weir_test(views_people SOURCES accounts/test_people.c feed.c DEPS ${views_deps})
weir_test(views_follows SOURCES follows/test_follows.c feed.c DEPS ${views_deps})
weir_test(views_chat SOURCES chat/test_chat.c feed.c DEPS ${views_deps})
weir_test(views_ledger SOURCES ledger/test_ledger.c feed.c DEPS ${views_deps})
weir_test(views_plans SOURCES ledger/test_plans.c feed.c DEPS ${views_deps})
weir_test(views_periods SOURCES ledger/test_periods.c feed.c DEPS ${views_deps})
weir_test(views_consume
  SOURCES test_consume.c feed.c
    fake_log.c
  DEPS ${views_deps}
  PKGS libuv
  LIBS -Wl,--wrap=weir_topic,--wrap=weir_produce,--wrap=weir_offsets,--wrap=weir_consume
    -Wl,--wrap=weir_consumer_close,--wrap=weir_consumer_pause,--wrap=view_store_write)
weir_test(views_stop SOURCES test_stop.c feed.c fake_log.c DEPS ${views_deps} PKGS libuv
  LIBS -Wl,--wrap=weir_topic,--wrap=weir_produce,--wrap=weir_offsets,--wrap=weir_consume
    -Wl,--wrap=weir_consumer_close,--wrap=weir_consumer_pause,--wrap=record_fold
    -Wl,--wrap=weir_consumer_resume,--wrap=timer_create)
weir_test(views_division SOURCES test_division.c feed.c fake_log.c DEPS ${views_deps} PKGS libuv
  LIBS -Wl,--wrap=weir_topic,--wrap=weir_produce,--wrap=weir_offsets,--wrap=weir_consume
    -Wl,--wrap=weir_consumer_close,--wrap=weir_consumer_pause)
weir_test(views_combined SOURCES chat/test_combined.c feed.c fake_log.c DEPS ${views_deps} PKGS libuv
  LIBS -Wl,--wrap=weir_topic,--wrap=weir_produce,--wrap=weir_offsets,--wrap=weir_consume
    -Wl,--wrap=weir_consumer_close,--wrap=weir_consumer_pause)
weir_test(views_stuck_store SOURCES test_stuck_store.c feed.c fake_log.c DEPS ${views_deps} PKGS libuv
  LIBS -Wl,--wrap=weir_topic,--wrap=weir_produce,--wrap=weir_offsets,--wrap=weir_consume
    -Wl,--wrap=weir_consumer_close,--wrap=weir_consumer_pause,--wrap=statvfs)
set(fold_deps nodes/maintenance/events nodes/shared ${views_deps})
foreach(t accounts chat ledger private)
  weir_fuzz(views_${t} SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/views_fold.c DEPS ${fold_deps})
  if(TARGET fuzz_views_${t})
    string(TOUPPER ${t} upper)
    target_compile_definitions(fuzz_views_${t} PRIVATE FUZZ_TOPIC=VIEW_${upper})
  endif()
endforeach()
weir_fuzz(views_moderation SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/views_fold.c DEPS ${fold_deps})
if(TARGET fuzz_views_moderation)
  target_compile_definitions(fuzz_views_moderation PRIVATE FUZZ_TOPIC=VIEW_CHAT FUZZ_LEVEL=VIEW_RULES_NEWEST)
endif()
weir_fuzz(views_audiences SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/views_fold.c DEPS ${fold_deps})
if(TARGET fuzz_views_audiences)
  target_compile_definitions(fuzz_views_audiences PRIVATE FUZZ_TOPIC=VIEW_ACCOUNTS
    FUZZ_LEVEL=VIEW_RULES_NEWEST)
endif()
weir_test(views_moderation SOURCES chat/test_moderation.c feed.c DEPS ${views_deps}
  LIBS -Wl,--wrap=fold_read,--wrap=fold_put,--wrap=fold_alloc)
weir_test(views_standing SOURCES accounts/test_standing.c feed.c DEPS ${views_deps})
weir_test(views_addresses SOURCES accounts/test_addresses.c feed.c DEPS ${views_deps})
weir_test(views_audience SOURCES accounts/test_audience.c feed.c DEPS ${views_deps})
weir_test(views_signings SOURCES accounts/test_signings.c feed.c DEPS ${views_deps})
weir_test(views_titles SOURCES accounts/test_titles.c feed.c DEPS ${views_deps})
weir_test(views_audience_rule SOURCES accounts/test_audience_rule.c DEPS ${views_deps})
weir_test(views_migrate SOURCES test_migrate.c feed.c DEPS ${views_deps}
  LIBS -Wl,--wrap=view_cursor_step,--wrap=view_store_put,--wrap=view_store_delete)
weir_test(views_snapshot SOURCES snapshot/test_snapshot.c feed.c DEPS ${views_deps}
  LIBS -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc)
weir_test(views_ballots SOURCES snapshot/test_ballots.c DEPS ${views_deps})
weir_fuzz(snapshot SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/snapshot.c DEPS ${views_deps})
weir_test(views_erasure SOURCES chat/test_erasure.c feed.c DEPS ${views_deps}
  LIBS -Wl,--wrap=fold_read,--wrap=fold_put,--wrap=fold_delete,--wrap=fold_alloc
    -Wl,--wrap=lifecycle_broadcasts_with_trash)
weir_test(views_blocks SOURCES chat/test_blocks.c feed.c DEPS ${views_deps}
  LIBS -Wl,--wrap=fold_get,--wrap=fold_put,--wrap=fold_delete,--wrap=fold_alloc
    -Wl,--wrap=buffer_edit,--wrap=buffer_make_space)
weir_fuzz(chat_block SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/views/chat_block.c DEPS ${views_deps})
