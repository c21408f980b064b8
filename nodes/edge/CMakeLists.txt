weir_layer(nodes/edge
  SOURCES edge.c viewers.c sketch.c edge_address.c edge_aligned.c edge_api.c edge_categories.c edge_feed.c edge_json.c edge_kept.c
    edge_live.c edge_master.c edge_media.c edge_oembed.c edge_page.c edge_page_head.c edge_path.c edge_profiles.c edge_static.c edge_streams.c edge_subject.c
    edge_clip.c edge_download.c edge_movies.c edge_overview.c edge_text.c edge_timeline.c edge_variants.c edge_vod.c instant.c instant_source.c
  DEPS base config proto net log clients/log store media restream views nodes
  PKGS jansson libsodium)
