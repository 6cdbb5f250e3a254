# banyan_sim           kernel/: the virtual world on which a simulated node stands.
# banyan_history       history/: clients and a follower that record what a node says, and the judge of it.
# banyan_worlds        worlds/: the worlds that run in the virtual world, named in worlds/registry.cc.
# banyan-sim           runs one world for one seed or many.
# banyan-voting-model  quorum_model/: visits all states of a small model of quorum mode.
set(here ${CMAKE_CURRENT_SOURCE_DIR})

# banyan_sim_library(name units...)
function(banyan_sim_library name)
  add_library(${name} STATIC ${ARGN})
  target_include_directories(${name} PUBLIC ${CMAKE_SOURCE_DIR})
  banyan_use_headers(${name})
endfunction()

banyan_files(sources kernel_tests ${here}/kernel)
banyan_batches(units ${sources})
banyan_optimise(sim/kernel ${units})
banyan_sim_library(banyan_sim ${units})
target_link_libraries(banyan_sim PUBLIC banyan_base)

banyan_files(sources history_tests ${here}/history)
banyan_batches(units ${sources})
banyan_sim_library(banyan_history ${units})
target_link_libraries(banyan_history PUBLIC banyan_resp)

# Most worlds with whole servers are one unit, since they share the heaviest headers.
set(worlds)
set(world_tests)
foreach(batch "worlds;worlds/server;worlds/replication;worlds/active" worlds/histories worlds/sentinel worlds/cluster worlds/clients
    worlds/operator worlds/lag worlds/search)
  list(TRANSFORM batch PREPEND ${here}/)
  banyan_files(sources tests ${batch})
  banyan_batches(units ${sources})
  list(APPEND worlds ${units})
  list(APPEND world_tests ${tests})
endforeach()
banyan_sim_library(banyan_worlds ${worlds})
target_link_libraries(banyan_worlds PUBLIC banyan_sim banyan_history banyan_node banyan_sentinel banyan_cluster banyan_migration
  banyan_proxy banyan_dashboard_slots banyan_operator)

banyan_program(banyan-sim worlds ${here}/main.cc)
banyan_program(banyan-history history ${here}/history/main.cc)
target_link_libraries(banyan-history banyan_net)
add_executable(banyan-voting-model quorum_model/main.cc quorum_model/model.cc)
target_include_directories(banyan-voting-model PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(banyan-voting-model banyan_base)

if(BANYAN_TESTS)
  banyan_test(history_test sim/history ${history_tests})
  target_link_libraries(history_test banyan_history)
  banyan_test(sim_test sim ${kernel_tests} ${world_tests})
  target_link_libraries(sim_test banyan_worlds)
endif()
