# Connections between nodes avoid bad links (docs/internals/detours.md).
weir_layer(nodes/detour
  DEPS base config net proto)
