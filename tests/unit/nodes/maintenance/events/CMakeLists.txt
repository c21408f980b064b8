set(events_deps nodes/maintenance/events nodes/shared views clients/log proto log base)
weir_test(events_json SOURCES test_json.c ${CMAKE_SOURCE_DIR}/tests/unit/views/feed.c
  DEPS ${events_deps} PKGS jansson libprotobuf-c)
weir_test(events_queue SOURCES test_queue.c DEPS ${events_deps} PKGS jansson libprotobuf-c)
