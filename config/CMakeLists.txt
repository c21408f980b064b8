weir_layer(config SOURCES config.c ladder.c languages.c path.c table.c text.c topics.c shard.c DEPS base)
