weir_layer(log
  DEPS base
  PKGS libsodium)
