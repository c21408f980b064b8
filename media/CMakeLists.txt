weir_layer(media
  DEPS base net
  PKGS libavcodec libswscale libswresample libavutil libseccomp libcurl libutf8proc
  LIBS m)
include(text/entities.cmake)
