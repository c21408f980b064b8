weir_layer(nodes/common
  DEPS base config net log clients/log store media views proto
    nodes/detour nodes/homes nodes/upstream
  PKGS libsodium jansson libprotobuf-c libutf8proc libpcre2-8 fribidi)
