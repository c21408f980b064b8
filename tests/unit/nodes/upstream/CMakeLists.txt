weir_test(sketch SOURCES test_sketch.c DEPS nodes/upstream PKGS jansson)
weir_test(relay_tree SOURCES test_tree.c DEPS nodes/upstream config base PKGS jansson)
weir_test(relay_control SOURCES test_control.c DEPS nodes/upstream net proto config base
  PKGS jansson libuv LIBS -Wl,--wrap=env_now_ns)
weir_test(relay_audience SOURCES test_audience.c DEPS nodes/upstream net proto config base
  PKGS jansson libuv)
weir_fuzz(relay_list SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/relay_list.c
  DEPS nodes/upstream net config base)
weir_test(relay_link SOURCES test_link.c DEPS nodes/upstream net proto config base
  PKGS jansson libuv)
weir_test(hop_link SOURCES test_hop_link.c DEPS nodes/upstream net proto config base PKGS libuv
  LIBS -Wl,--wrap=env_timer_start)
weir_test(home_health SOURCES test_home_health.c DEPS nodes/upstream nodes/homes net config base)
weir_test(hop_progress SOURCES test_progress.c DEPS nodes/upstream nodes/homes net config base
  LIBS -Wl,--wrap=http_call,--wrap=env_timer_start)
weir_test(relay_rights SOURCES test_rights.c DEPS nodes/upstream nodes/homes net config base
  LIBS -Wl,--wrap=http_call,--wrap=http_call_cancel,--wrap=upstream_failed,--wrap=env_now_ns
    -Wl,--wrap=env_timer_start,--wrap=env_timer_start_aligned)
