# Replaces the log of a stopped node. Used by commands, and by a node that starts.
weir_layer(nodes/bootstrap
  DEPS base config proto log consensus nodes/broker nodes/homes)
