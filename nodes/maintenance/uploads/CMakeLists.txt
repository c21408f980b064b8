weir_layer(nodes/maintenance/uploads
  DEPS base config proto log net store media media/input clients/log views nodes/homes nodes/shared
  PKGS libprotobuf-c)
