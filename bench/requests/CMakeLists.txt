add_library(turn_meter MODULE turn_meter.c)
target_link_libraries(turn_meter PRIVATE weir_flags)
