# banyan_sim           kernel/: the virtual world on which a simulated node stands.
# banyan_history       history/: clients and a follower that record what a node says, and the judge of it.
# banyan_worlds        worlds/: the worlds that run in the virtual world, named in worlds/registry.cc.
# banyan-sim           runs one world for one seed or many.
# banyan-voting-model  quorum_model/: visits all states of a small model of quorum mode.
file(GLOB sim_sources CONFIGURE_DEPENDS kernel/*.cc)
file(GLOB sim_history CONFIGURE_DEPENDS history/*.cc)
file(GLOB_RECURSE sim_worlds CONFIGURE_DEPENDS worlds/*.cc)
set(sim_tests ${sim_sources} ${sim_worlds})
list(FILTER sim_tests INCLUDE REGEX "_test\\.cc$")
foreach(files sim_sources sim_history sim_worlds)
  list(FILTER ${files} EXCLUDE REGEX "(_test|/main)\\.cc$")
endforeach()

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
add_executable(banyan-history history/main.cc)
target_link_libraries(banyan-history banyan_history banyan_net)
add_executable(banyan-voting-model quorum_model/main.cc quorum_model/model.cc)
target_include_directories(banyan-voting-model PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(banyan-voting-model banyan_base)

if(BANYAN_TESTS)
  add_executable(history_test history/history_test.cc)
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
