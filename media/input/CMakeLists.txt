# libsrt and libavformat are loaded at run time (libraries.h): only their headers are used here.
weir_layer(media/input
  DEPS base net proto media
  PKGS libavcodec libavutil libcurl libswresample libswscale
  LIBS ${CMAKE_DL_LIBS})
pkg_check_modules(srt_headers REQUIRED srt libavformat)
target_include_directories(weir_media_input SYSTEM PRIVATE ${srt_headers_INCLUDE_DIRS})
