weir_layer(nodes/ingest
  DEPS base config net proto log clients/log store media media/input views nodes/homes nodes/shared
    nodes/upstream
  PKGS libprotobuf-c jansson)
