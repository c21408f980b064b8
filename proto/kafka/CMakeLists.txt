# The codec of Kafka's protocol. table/ describes the messages; messages.h explains its rows.
weir_layer(proto/kafka DEPS base)
