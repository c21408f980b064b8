weir_layer(nodes/upstream DEPS base config net proto PKGS jansson libsodium libprotobuf-c)
