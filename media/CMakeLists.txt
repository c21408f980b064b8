weir_layer(media
  DEPS base net
  PKGS libavcodec libswscale libswresample libavutil libseccomp libcurl libutf8proc zimg
  LIBS m)
include(text/entities.cmake)
