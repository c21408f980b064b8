weir_layer(nodes/homes DEPS base config net proto log clients/log PKGS libprotobuf-c jansson)
