weir_test(playback SOURCES playback/test_playback.c
  DEPS nodes/edge nodes/shared views config base PKGS jansson)
weir_fuzz(playback SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/playback.c
  DEPS nodes/edge nodes/shared config base views proto)
weir_test(edge_path SOURCES hls/test_path.c
  DEPS nodes/edge nodes/shared store media views net clients/log log proto config base)
weir_test(edge_text SOURCES site/test_text.c
  DEPS nodes/edge nodes/shared store media views net clients/log log proto config base PKGS jansson)
function(edge_test name source)
  weir_test(${name} SOURCES ${source} edge_node.c ../../views/lifecycle/lifecycle_feed.c
    DEPS nodes/edge nodes/shared nodes/homes nodes/upstream store media views net clients/log log
      proto config base
    PKGS libuv jansson)
  target_link_options(test_${name} PRIVATE -Wl,--wrap=ladder_note_viewer)
endfunction()
edge_test(edge test_edge.c)
edge_test(edge_page site/test_page.c)
target_link_options(test_edge_page PRIVATE -Wl,--wrap=private_is_complete)
edge_test(edge_priority hls/test_priority.c)
target_link_options(test_edge_priority PRIVATE
  -Wl,--wrap=store_get_start,--wrap=store_put_start,--wrap=store_request_cancel)
edge_test(edge_renditions hls/test_renditions.c)
edge_test(edge_seams hls/test_seams.c)
edge_test(edge_posters hls/test_posters.c)
target_link_options(test_edge_posters PRIVATE -Wl,--wrap=movie_start,--wrap=movie_cancel)
edge_test(edge_bitrates hls/test_bitrates.c)
edge_test(edge_published hls/test_published.c)
target_link_options(test_edge_published PRIVATE -Wl,--wrap=published_live,--wrap=published_is_known
  -Wl,--wrap=home_playlist_need_us,--wrap=call_node,--wrap=env_now_ns)
edge_test(edge_captions hls/test_captions.c)
target_link_options(test_edge_captions PRIVATE -Wl,--wrap=captions_between)
edge_test(edge_library library/test_library.c)
edge_test(edge_passages library/test_passages.c)
target_link_options(test_edge_passages PRIVATE
  -Wl,--wrap=transcript_worker_changes,--wrap=transcript_worker_change
  -Wl,--wrap=transcript_index_find,--wrap=passages_of_video,--wrap=http_budget_charge)
edge_test(edge_streams listings/test_streams.c)
edge_test(edge_directory listings/test_directory.c)
weir_test(live_set SOURCES listings/test_live_set.c DEPS nodes/shared views base)
weir_fuzz(edge_path SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/edge_path.c DEPS media base)
weir_test(edge_instant SOURCES instant/test_instant.c
  DEPS nodes/edge nodes/shared store media views net clients/log log proto config base)
weir_test(edge_switch SOURCES instant/test_switch.c
  DEPS nodes/edge nodes/shared store media views net clients/log log proto config base)
