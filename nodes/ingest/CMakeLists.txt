weir_layer(nodes/ingest
  DEPS base config net proto log clients/log store media media/input views nodes/homes nodes/shared
  PKGS libprotobuf-c jansson)
