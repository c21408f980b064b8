weir_layer(consensus
  DEPS base proto log
  PKGS raft libsodium)
