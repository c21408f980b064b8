weir_layer(nodes/edge
  DEPS base config proto net log clients/log store media views nodes/upstream nodes/homes nodes/shared
  PKGS jansson libsodium)
