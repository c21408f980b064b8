weir_layer(views
  DEPS base proto log clients/log
  PKGS rocksdb libsodium libzstd liblz4)
