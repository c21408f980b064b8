weir_layer(nodes/transcode
  SOURCES role.c stream.c commit.c hardware.c relay.c
  DEPS base config net proto log clients/log store media views nodes
  PKGS libsodium libprotobuf-c)
