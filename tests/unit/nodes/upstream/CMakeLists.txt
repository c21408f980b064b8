weir_test(sketch SOURCES test_sketch.c DEPS nodes/upstream PKGS jansson)
