weir_test(sketch SOURCES test_sketch.c DEPS nodes/upstream PKGS jansson)
weir_test(relay_tree SOURCES test_tree.c DEPS nodes/upstream config base PKGS jansson)
