weir_layer(restream
  SOURCES rtmp_client.c sender.c target.c
  DEPS base net media
  PKGS libcurl)
