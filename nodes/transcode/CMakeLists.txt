weir_layer(nodes/transcode
  DEPS base config net proto log clients/log store media views nodes/homes nodes/shared
  PKGS libsodium libprotobuf-c)
