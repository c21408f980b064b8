weir_layer(base
  PKGS libuv)
