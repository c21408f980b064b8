weir_test(upload_convert SOURCES test_file.c DEPS media/input media proto base
  LIBS -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc)
target_compile_definitions(test_upload_convert PRIVATE TESTS_DIR="${CMAKE_SOURCE_DIR}/tests")
weir_test(upload_layouts SOURCES test_file_layouts.c converted.c DEPS media/input media proto base)
weir_fuzz(upload_file SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/upload/upload_file.c
  DEPS media/input media proto base)
weir_fuzz(reencode SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/upload/reencode.c
  DEPS media/input media proto base)
weir_fuzz(alert_image SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/alerts/image.c DEPS media base)
weir_fuzz(alert_sound SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/alerts/sound.c
  DEPS media/input media proto base)
weir_test(srt SOURCES test_srt.c DEPS media/input media proto base)
weir_fuzz(srt SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/srt.c DEPS media/input media proto base)
weir_test(whip SOURCES test_whip.c DEPS media/input media net base
  LIBS -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
weir_test(input_sync SOURCES test_sync.c DEPS media/input media net proto base)
weir_fuzz(whip_sdp SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/whip/sdp.c
  DEPS media/input media net proto base)
weir_fuzz(whip_packets SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/whip/packets.c
  DEPS media/input media net proto base)
weir_fuzz(whip_h264 SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/whip/h264.c
  DEPS media/input media net proto base)
weir_test(input_messages SOURCES test_messages.c ../media_golden.c
  DEPS media/input media proto base)
weir_test(ice_tcp SOURCES test_ice_tcp.c DEPS media/input media net proto base
  LIBS -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
weir_fuzz(ice_framing SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/whip/framing.c DEPS net base)
weir_test(stage_forwarder SOURCES stage/test_forwarder.c DEPS media/input media net proto base
  LIBS -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc)
weir_fuzz(stage_packets SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/whip/stage.c
  DEPS media/input media net proto base)
