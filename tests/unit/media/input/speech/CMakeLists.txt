set(speech_deps media/input media proto base)
weir_test(speech_splitter SOURCES test_splitter.c sounds.c DEPS ${speech_deps} LIBS m)
weir_test(speech_process SOURCES test_process.c sounds.c ../../media_golden.c DEPS ${speech_deps}
  PKGS libavcodec libavutil LIBS m)
weir_fuzz(utterances SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/inputs/utterances.c DEPS ${speech_deps})
