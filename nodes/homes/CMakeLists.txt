weir_layer(nodes/homes DEPS base config proto log clients/log PKGS libprotobuf-c)
