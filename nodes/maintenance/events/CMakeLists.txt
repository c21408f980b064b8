weir_layer(nodes/maintenance/events
  DEPS base config proto log net store media clients/log views nodes/homes nodes/shared
  PKGS jansson libprotobuf-c)
