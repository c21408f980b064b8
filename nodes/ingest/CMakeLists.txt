weir_layer(nodes/ingest
  DEPS base config net proto log clients/log store media media/input views nodes/homes nodes/common
  PKGS libprotobuf-c jansson)
