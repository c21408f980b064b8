weir_layer(nodes/api
  SOURCES role.c endpoint.c auth.c session.c signup.c password.c email.c mailer.c factor.c me.c roles.c follow.c bans.c record.c
    fetch.c identity.c oidc.c oidc_token.c picture.c removal.c
    openapi.c hasher.c hasher_main.c reply.c request.c accounts.c access.c broadcasts.c reserved.c ledger.c list.c views.c bridge.c
    search.c search_index.c search_query.c search_text.c search_words.c search_worker.c notifications.c notifier.c reports.c health.c nodes.c
    notify_job.c notify_reports.c notify_send.c notify_text.c notify_user.c push_host.c nodes_ask.c nodes_state.c
    payments/payments.c payments/book.c payments/once.c payments/goal.c payments/earnings.c payments/stripe.c payments/stripe_events.c payments/test.c
    nodes_quorum.c activity.c activity_request.c activity_views.c settings.c restream.c bridge_source.c conversion.c emotes.c
    clips.c editing.c storage.c
  DEPS base config proto log net store media restream clients/log views nodes
  PKGS jansson libsodium libcurl sqlite3 openssl)
