weir_layer(clients/log
  DEPS base config proto log)
