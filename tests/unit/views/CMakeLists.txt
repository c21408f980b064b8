set(views_deps views clients/log log proto base)
foreach(t accounts people chat ledger plans engine golden records rules store)
  weir_test(views_${t}
    SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/test_views_${t}.c ${CMAKE_CURRENT_SOURCE_DIR}/feed.c
    DEPS ${views_deps})
endforeach()
weir_test(views_consume
  SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/test_views_consume.c ${CMAKE_CURRENT_SOURCE_DIR}/feed.c
    ${CMAKE_CURRENT_SOURCE_DIR}/fake_log.c
  DEPS ${views_deps}
  PKGS libuv
  LIBS -Wl,--wrap=weir_topic,--wrap=weir_produce,--wrap=weir_offsets,--wrap=weir_consume
    -Wl,--wrap=weir_consumer_close,--wrap=weir_consumer_pause,--wrap=view_store_write)
foreach(t accounts chat ledger private)
  weir_fuzz(views_${t} SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/views_fold.c DEPS ${views_deps})
  if(TARGET fuzz_views_${t})
    string(TOUPPER ${t} upper)
    target_compile_definitions(fuzz_views_${t} PRIVATE FUZZ_TOPIC=VIEW_${upper})
  endif()
endforeach()
weir_fuzz(views_moderation SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/views_fold.c DEPS ${views_deps})
if(TARGET fuzz_views_moderation)
  target_compile_definitions(fuzz_views_moderation PRIVATE FUZZ_TOPIC=VIEW_CHAT FUZZ_LEVEL=VIEW_RULES_NEWEST)
endif()
weir_test(views_moderation SOURCES test_views_moderation.c feed.c DEPS ${views_deps}
  LIBS -Wl,--wrap=fold_read,--wrap=fold_put,--wrap=fold_alloc)
