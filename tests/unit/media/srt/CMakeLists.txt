weir_test(srt SOURCES test_srt.c DEPS media/srt media proto base)
weir_fuzz(srt SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/srt.c DEPS media/srt media proto base)
