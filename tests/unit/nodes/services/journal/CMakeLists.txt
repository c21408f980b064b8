set(deps nodes/shared nodes/upstream nodes/homes store media views proto net clients/log log config
    base)
weir_test(journal_sender SOURCES test_sender.c DEPS ${deps})
weir_test(journal_settler SOURCES test_settler.c DEPS ${deps})
weir_test(journal_wire SOURCES test_wire.c DEPS ${deps})
weir_test(journal_service
  SOURCES test_service.c trio.c ../../../views/lifecycle/lifecycle_feed.c DEPS ${deps} PKGS libuv
  LIBS -Wl,--wrap=views_submit,--wrap=views_catch_up,--wrap=upstream_home_failed
    -Wl,--wrap=env_now_ns,--wrap=env_timer_start,--wrap=env_timer_start_aligned
    -Wl,--wrap=views_state,--wrap=store_get_start,--wrap=store_put_start,--wrap=store_put_pieces
    -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
weir_fuzz(journal_link SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/live/journal_link.c DEPS ${deps})
set(restarted restarted.c ../../../log/fault_env.c ../../../log/fault_disk.c)
weir_test(journal_kept SOURCES test_kept.c ${restarted} DEPS ${deps}
  LIBS -Wl,--wrap=journal_writers_save,--wrap=malloc,--wrap=calloc,--wrap=realloc)
weir_fuzz(journal_backlog
  SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/live/journal_backlog.c ${restarted} DEPS ${deps})
