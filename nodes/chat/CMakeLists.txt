weir_layer(nodes/chat
  DEPS base config net proto log clients/log store media views nodes/common
  PKGS jansson libprotobuf-c libsodium)
