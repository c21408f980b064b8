weir_layer(clients/backup
  DEPS base config proto net log clients/log store views
  PKGS jansson libsodium)
