weir_layer(media
  DEPS base net
  PKGS libavcodec libswscale libswresample libavutil libseccomp libcurl
  LIBS m)
