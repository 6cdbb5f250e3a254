# banyan_sim      the virtual world: what a node stands on when it is simulated.
# banyan_history  clients and a follower that record what a node says, and the judge of it.
# banyan_worlds   the worlds that run in it (*_world.cc), named in registry.cc, and what they are
#                 made of (server_node.cc, resp_client.cc, promises.cc, client_servers.cc, client_groups.cc, cluster_*.cc ...).
# banyan-sim      runs one of them for one seed or many; sim_test the tests of both.
# banyan-voting-model  visits all states of a small model of quorum mode.
file(GLOB sim_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
set(sim_worlds ${sim_sources})
set(sim_history ${sim_sources})
set(sim_tests ${sim_sources})
set(of_worlds "(_world|/registry|/(server_node|resp_client|promises|client_(servers|groups)|(active|cluster|quorum|replication|sentinel|workers)_[a-z]+))\\.cc$")
set(of_history "/(history[a-z_]*|wire)\\.cc$")
list(FILTER sim_sources EXCLUDE REGEX "_test\\.cc$|/main\\.cc$|${of_worlds}|${of_history}")
list(FILTER sim_history INCLUDE REGEX ${of_history})
list(FILTER sim_history EXCLUDE REGEX "_(test|main|world)\\.cc$")
list(FILTER sim_worlds INCLUDE REGEX ${of_worlds})
list(FILTER sim_tests INCLUDE REGEX "_test\\.cc$")
list(FILTER sim_tests EXCLUDE REGEX "/history_test\\.cc$")

banyan_batches(sim_sources ${sim_sources})
banyan_batches(sim_worlds ${sim_worlds})
banyan_batches(sim_tests ${sim_tests})

add_library(banyan_sim STATIC ${sim_sources})
target_include_directories(banyan_sim PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(banyan_sim PUBLIC banyan_base)

add_library(banyan_history STATIC ${sim_history})
target_include_directories(banyan_history PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(banyan_history PUBLIC banyan_resp)

add_library(banyan_worlds STATIC ${sim_worlds})
target_link_libraries(banyan_worlds PUBLIC banyan_sim banyan_history banyan_server banyan_sentinel banyan_cluster banyan_migration
  banyan_proxy banyan_dashboard_slots)
target_precompile_headers(banyan_sim REUSE_FROM banyan_headers)
target_precompile_headers(banyan_history REUSE_FROM banyan_headers)
target_precompile_headers(banyan_worlds REUSE_FROM banyan_headers)

add_executable(banyan-sim main.cc)
target_link_libraries(banyan-sim banyan_worlds)
add_executable(banyan-history history_main.cc)
target_link_libraries(banyan-history banyan_history banyan_net)
add_executable(banyan-voting-model voting_model/main.cc voting_model/model.cc)
target_include_directories(banyan-voting-model PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(banyan-voting-model banyan_base)

if(BANYAN_TESTS)
  add_executable(history_test history_test.cc)
  target_link_libraries(history_test banyan_history GTest::gtest_main)
  target_precompile_headers(history_test REUSE_FROM banyan_test_headers)
  banyan_test_options(history_test)
  add_test(NAME history_test COMMAND history_test)

  add_executable(sim_test ${sim_tests})
  target_link_libraries(sim_test banyan_worlds GTest::gtest_main)
  target_precompile_headers(sim_test REUSE_FROM banyan_test_headers)
  banyan_test_options(sim_test)
  add_test(NAME sim_test COMMAND sim_test WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
endif()
