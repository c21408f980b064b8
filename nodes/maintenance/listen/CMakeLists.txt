weir_layer(nodes/maintenance/listen
  DEPS base config proto log net store media media/input clients/log views nodes/homes nodes/shared
  PKGS jansson libprotobuf-c)
