weir_test(lifecycle SOURCES test_lifecycle.c lifecycle_feed.c DEPS views clients/log log proto config base)
weir_test(lifecycle_walk SOURCES test_walk.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(lifecycle_delete SOURCES test_delete.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(lifecycle_divide SOURCES test_divide.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(upload SOURCES ../upload/test_upload.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(upload_sources SOURCES ../upload/test_sources.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(views_captions SOURCES ../captions/test_captions.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(views_speech SOURCES ../captions/test_speech.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(views_details SOURCES ../recording/test_details.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(views_origin SOURCES ../origin/test_origin.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
if(WEIR_TESTS)
  add_test(NAME views_origin_limits COMMAND test_views_origin limits)
endif()
foreach(name journal preview gaps pending)
  weir_test(lifecycle_${name} SOURCES test_${name}.c published_feed.c lifecycle_feed.c
    DEPS views clients/log log proto config base)
endforeach()
weir_test(lifecycle_pause SOURCES test_pause.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(lifecycle_join SOURCES test_join.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(lifecycle_viewers SOURCES test_viewers.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(recording SOURCES ../recording/test_recording.c lifecycle_feed.c DEPS views clients/log log proto config base)
weir_test(recording_added SOURCES ../recording/test_added.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_fuzz(lifecycle SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/lifecycle.c
  DEPS nodes/maintenance/events nodes/shared views clients/log log proto config base)
weir_test(lifecycle_nomem SOURCES test_nomem.c lifecycle_feed.c
  LIBS -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc -Wl,--wrap=views_feed
  DEPS views clients/log log proto config base)
weir_test(video_history SOURCES ../changes/test_history.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(lifecycle_task SOURCES test_task.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
weir_test(lifecycle_statistics SOURCES test_statistics.c lifecycle_feed.c
  DEPS views clients/log log proto config base)
