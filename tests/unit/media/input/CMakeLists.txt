weir_test(srt SOURCES test_srt.c DEPS media/input media proto base)
weir_fuzz(srt SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/srt.c DEPS media/input media proto base)
