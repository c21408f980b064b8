foreach(name search_index search_file search_golden search_pages)
  weir_test(${name} SOURCES test_${name}.c indexed.c
    DEPS nodes/api nodes/shared views net store media clients/log proto log config base
    PKGS jansson libuv sqlite3)
endforeach()
weir_fuzz(search_file SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/search/search_file.c
  ${CMAKE_SOURCE_DIR}/tests/fuzz/search/stored.c
  DEPS nodes/api nodes/shared views net store media clients/log proto log config base)
weir_test(search_away SOURCES test_search_away.c
  DEPS nodes/api nodes/shared nodes/homes views net store media clients/log proto log config base
  PKGS jansson
  LIBS -Wl,--wrap=homes_route,--wrap=homes_front,--wrap=homes_rules_known,--wrap=home_is_forwarded
    -Wl,--wrap=api_take_exchange,--wrap=home_forward_to_other)
set(failing_wraps -Wl,--wrap=pthread_create,--wrap=realloc,--wrap=channel_shown_name)
foreach(name search search_resume sitemap)
  weir_test(${name}
    SOURCES test_${name}.c served.c failing.c ../../../views/lifecycle/lifecycle_feed.c
    DEPS nodes/api nodes/shared nodes/homes views net store media clients/log proto log config base
    PKGS jansson libuv sqlite3
    LIBS ${failing_wraps})
endforeach()
weir_test(search_work
  SOURCES test_search_work.c served.c failing.c ../../../views/lifecycle/lifecycle_feed.c
  DEPS nodes/api nodes/shared nodes/homes views net store media clients/log proto log config base
  PKGS jansson libuv sqlite3
  LIBS ${failing_wraps} -Wl,--wrap=search_index_query,--wrap=transcript_index_find
    -Wl,--wrap=passages_of_video,--wrap=http_budget_charge,--wrap=api_start_catch_up)
weir_test(channel_list
  SOURCES test_channel_list.c served.c failing.c ../../../views/lifecycle/lifecycle_feed.c
  DEPS nodes/api nodes/shared nodes/homes views net store media clients/log proto log config base
  PKGS jansson libuv sqlite3
  LIBS ${failing_wraps} -Wl,--wrap=watch_channel_is_public)
weir_test(search_allocations SOURCES test_search_allocations.c indexed.c failing.c
  DEPS nodes/api nodes/shared views net store media clients/log proto log config base
  PKGS jansson libuv sqlite3
  LIBS ${failing_wraps})
