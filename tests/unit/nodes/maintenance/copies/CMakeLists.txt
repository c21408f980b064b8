foreach(name copies copies_scrub)
  weir_test(${name} SOURCES test_${name}.c keeper.c
    ../../../views/lifecycle/lifecycle_feed.c
    LIBS -Wl,--wrap=env_timer_start,--wrap=views_catch_up_partition
    DEPS nodes/maintenance/copies nodes/shared nodes/homes store media views net
      clients/log log proto config base
    PKGS libuv jansson)
endforeach()
weir_test(copies_nomem SOURCES test_copies_nomem.c keeper.c
  ../../../views/lifecycle/lifecycle_feed.c
  LIBS -Wl,--wrap=env_timer_start,--wrap=views_catch_up_partition
    -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc
  DEPS nodes/maintenance/copies nodes/shared nodes/homes store media views net clients/log log
    proto config base
  PKGS libuv jansson)
set(wrapped env_timer_start homes_state homes_targets
  homes_report_kept homes_report_ready views_hold views_catch_up_partition)
list(TRANSFORM wrapped PREPEND -Wl,--wrap=)
weir_test(copies_handover
  SOURCES test_copies_handover.c keeper.c ../../../views/lifecycle/lifecycle_feed.c LIBS ${wrapped}
  DEPS nodes/maintenance/copies nodes/shared nodes/homes store media views net clients/log log
    proto config base
  PKGS libuv jansson)
