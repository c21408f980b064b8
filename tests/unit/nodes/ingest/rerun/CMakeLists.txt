set(wraps)
foreach(f events_each event_get zones_find hold_get watch_broadcast_audience reading_object
        reading_segment process_spawn process_write process_queued_bytes process_free)
  list(APPEND wraps -Wl,--wrap=${f})
endforeach()
weir_test(rerun_playout
  SOURCES test_playout.c studio.c ${CMAKE_SOURCE_DIR}/tests/unit/views/lifecycle/lifecycle_feed.c
  LIBS virtual_env ${wraps}
  DEPS nodes/ingest nodes/shared nodes/homes views store media/input media net clients/log log proto
    config base
  PKGS jansson libprotobuf-c)
weir_fuzz(splice SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/inputs/splice.c
  DEPS media/input media proto base)
