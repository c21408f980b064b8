weir_layer(nodes/chat
  SOURCES bans.c chat.c command.c conn.c event.c json_out.c login.c revoke.c room.c submit.c text.c
  DEPS base config net proto log clients/log store media views nodes
  PKGS jansson libprotobuf-c libutf8proc)
