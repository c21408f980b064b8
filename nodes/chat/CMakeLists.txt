weir_layer(nodes/chat
  DEPS base config net proto log clients/log store media views nodes/upstream nodes/homes nodes/shared
  PKGS jansson libprotobuf-c libsodium)

weir_embed_text(weir_nodes_chat chat_shapes schema/messages.shapes)
weir_embed_text(weir_nodes_chat chat_glossary schema/fields.txt)
