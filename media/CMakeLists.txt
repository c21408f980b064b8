weir_layer(media
  DEPS base net
  PKGS libavcodec libswscale libavutil libseccomp libcurl
  LIBS m)
