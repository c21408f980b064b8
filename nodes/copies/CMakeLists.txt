weir_layer(nodes/copies
  DEPS base config net log clients/log store media views nodes/homes nodes/common
  PKGS jansson)
