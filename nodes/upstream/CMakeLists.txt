weir_layer(nodes/upstream DEPS base config net proto nodes/homes
  PKGS jansson libsodium libprotobuf-c)
