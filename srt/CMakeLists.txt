# libsrt and libavformat are loaded at run time (libraries.h): only their headers are used here.
weir_layer(srt
  SOURCES demux.c libraries.c receiver.c tags.c wire.c
  DEPS base proto media
  LIBS ${CMAKE_DL_LIBS})
pkg_check_modules(srt_headers REQUIRED srt libavformat)
target_include_directories(weir_srt SYSTEM PRIVATE ${srt_headers_INCLUDE_DIRS})
