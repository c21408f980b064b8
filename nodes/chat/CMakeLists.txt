weir_layer(nodes/chat
  SOURCES chat.c arrivals.c conn.c login.c revoke.c room.c fan_out.c sample.c event.c json_out.c members.c
    command.c submit.c join.c send.c moderation.c lists.c community.c person.c trial.c replay.c
    text.c words.c filter.c policy.c evasion.c
    irc/answers.c irc/commands.c irc/events.c irc/line.c irc/server.c irc/session.c irc/slash.c
  DEPS base config net proto log clients/log store media views nodes
  PKGS jansson libprotobuf-c libutf8proc libpcre2-8 libsodium)
