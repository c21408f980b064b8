set(pull_deps media/input media net proto base)
weir_test(source_address SOURCES test_address.c DEPS media net base)
weir_test(pull_clients SOURCES test_clients.c DEPS ${pull_deps}
  LIBS -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
weir_test(rtp_pictures SOURCES test_pictures.c DEPS ${pull_deps})
weir_fuzz(pull_rtsp SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/pull/rtsp.c DEPS ${pull_deps})
weir_fuzz(pull_hls SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/pull/hls.c DEPS ${pull_deps})
