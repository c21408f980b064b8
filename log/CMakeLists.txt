weir_layer(log
  DEPS base
  PKGS libsodium zlib snappy liblz4 libzstd)
