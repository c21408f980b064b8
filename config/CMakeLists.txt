weir_layer(config DEPS base)
