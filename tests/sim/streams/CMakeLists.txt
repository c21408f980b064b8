# Whole nodes with live streams (streams.h). The programs link the objects of `weir`.
weir_folder_sources(sources)
set(world campaign.c disk.c disk_ops.c env.c machines.c net.c world.c)
list(TRANSFORM world PREPEND ../)
get_target_property(libraries weir LINK_LIBRARIES)

function(weir_streams_program program)
  add_executable(${program} ${sources} ${world} ${ARGN})
  target_link_libraries(${program} PRIVATE ${libraries} weir_consensus)
  target_include_directories(${program} PRIVATE .. $<TARGET_PROPERTY:weir,INCLUDE_DIRECTORIES>)
  target_compile_definitions(${program} PRIVATE
    SIM_VIDEO="${PROJECT_SOURCE_DIR}/tests/fuzz/node/data/video.flv")
  weir_wrap_functions(${program} ${sources})
endfunction()

weir_streams_program(sim_streams "$<FILTER:$<TARGET_OBJECTS:weir>,EXCLUDE,/(main|reports).c.o$>")

get_target_property(with_faults weir_faults SOURCES)
list(REMOVE_ITEM with_faults ${PROJECT_SOURCE_DIR}/nodes/main.c)
weir_streams_program(sim_streams_faults ${with_faults})
target_compile_definitions(sim_streams_faults PRIVATE WEIR_FAULTS)

add_test(NAME sim_streams COMMAND sim_streams --seed 5 --nodes 3 --only link)
add_test(NAME sim_streams_pause COMMAND sim_streams --seed 2 --nodes 3 --only pause)
add_test(NAME sim_streams_one_node COMMAND sim_streams --seeds 1..4 --nodes 1)
add_test(NAME sim_streams_power_cut COMMAND sim_streams --seed 1 --nodes 3 --only power-all)
add_test(NAME sim_streams_quorum COMMAND sim_streams --seed 1 --nodes 3 --only quorum)
add_test(NAME sim_streams_seeds COMMAND sim_streams --seeds 1..6 --nodes 3)
add_test(NAME sim_streams_same_trace COMMAND sim_streams --seed 3 --only kill --twice)

# The first two again, each without the mechanism that it needs. Only a stall or a lost encoder
# counts as found; a crash does not.
add_test(NAME sim_finds_no_detour
  COMMAND sim_streams_faults --seeds 6..20 --nodes 3 --only link --fault no_detour
    --jobs 1 --expect-violation)
add_test(NAME sim_finds_put_repeats
  COMMAND sim_streams_faults --seeds 2..20 --nodes 3 --only pause --fault put_repeats
    --jobs 1 --expect-violation)
set_tests_properties(sim_finds_no_detour sim_finds_put_repeats
  PROPERTIES PASS_REGULAR_EXPRESSION "violation: (stalled|ended)")

# Stories, which end while the backlog grows (story.c).
add_test(NAME sim_streams_story
  COMMAND sim_streams --seed 1 --nodes 3 --only video-pause --story reconnect,cut,end,kill)
add_test(NAME sim_streams_stories COMMAND sim_streams --seeds 1..8 --nodes 3 --story any)
add_test(NAME sim_streams_stories_one_node COMMAND sim_streams --seeds 1..30 --nodes 1 --story any)

# Each check of a story must find its fault, by its own kind of violation.
function(weir_story_finds fault nodes story violation)
  add_test(NAME sim_finds_${fault}
    COMMAND sim_streams_faults --seeds 1..9 --nodes ${nodes} --only video-pause --story ${story}
      --fault ${fault} --jobs 1 --expect-violation)
  set_tests_properties(sim_finds_${fault}
    PROPERTIES PASS_REGULAR_EXPRESSION "violation: ${violation}")
endfunction()

weir_story_finds(backlog_not_loaded 1 restart-all discarded)
weir_story_finds(close_waits_for_disks 1 reconnect waited)
weir_story_finds(end_discards_backlog 1 end discarded)
weir_story_finds(gap_length_halved 1 end,kill "wrong gap")
weir_story_finds(gap_not_at_end 1 kill unmarked)
weir_story_finds(pending_not_adopted 3 end,kill pending)
weir_story_finds(removal_ignored_here 1 cut uncut)
