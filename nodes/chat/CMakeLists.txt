weir_layer(nodes/chat
  DEPS base config net proto log clients/log store media views nodes/upstream nodes/homes nodes/shared
  PKGS jansson libprotobuf-c libsodium)
