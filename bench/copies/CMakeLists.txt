add_library(copy_meter MODULE copy_meter.c)
target_link_libraries(copy_meter PRIVATE weir_flags)
