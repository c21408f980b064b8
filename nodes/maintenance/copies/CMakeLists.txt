weir_layer(nodes/maintenance/copies
  DEPS base config proto net log clients/log store media views nodes/homes nodes/shared
  PKGS jansson libprotobuf-c)
