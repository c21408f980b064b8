weir_layer(nodes/upkeep/uploads
  DEPS base config proto log net store media media/input clients/log views nodes/homes nodes/common
  PKGS libprotobuf-c)
