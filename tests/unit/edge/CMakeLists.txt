weir_test(sketch SOURCES test_sketch.c DEPS nodes/edge)
weir_test(edge_path SOURCES test_edge_path.c
  DEPS nodes/edge nodes store media views net clients/log log proto config base)
weir_test(edge_text SOURCES test_edge_text.c
  DEPS nodes/edge nodes store media views net clients/log log proto config base PKGS jansson)
foreach(t edge edge_page edge_renditions edge_streams)
  weir_test(${t} SOURCES test_${t}.c edge_node.c ../lifecycle/lifecycle_feed.c
    DEPS nodes/edge nodes store media views net clients/log log proto config base PKGS libuv jansson)
endforeach()
weir_fuzz(edge_path SOURCES ${CMAKE_SOURCE_DIR}/tests/fuzz/edge_path.c DEPS nodes/edge config base views proto)
weir_test(edge_instant SOURCES test_instant.c DEPS nodes/edge nodes store media views net clients/log log proto config base)
