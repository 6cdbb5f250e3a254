# How much work the compiler spends on each folder.
# docs/decisions/0018-files-of-a-folder-are-compiled-together.md has the reasons.

# Code in these folders does not run for ordinary requests, so the release build optimises it less (-O1).
set(cold_folders config options http curl protocols/sentinel protocols/migration protocols/storage
  protocols/quorum protocols/quorum_mode
  node/admin  # with the folders that share its unit: Sentinel, Cluster, MIGRATE and the server program
  proxy_settings programs/proxy programs/dashboard programs/dashboard/core
  operations balancer deploy deploy/yaml programs/deploy programs/operator programs/operator/running
  programs/dashboard/store programs/dashboard/alerts programs/banyan programs/banyan/doctor programs/banyan/takeover)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # clang refuses parsed headers of another level
  set(cold_level -O1)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    list(APPEND cold_level -munroll-only-small-loops -mvzeroupper)  # as with -O2, or gcc would refuse them too
  endif()
endif()

# The build with ASan and UBSan is not optimised, except for these folders: their inner loops are where random tests spend
# their time.
set(inner_folders base data/encodings data/sketches data/documents data/vectors data/vectors/kernels data/vector_sets data/time_series data/store data/log resp sim/kernel)

# Errors are values, so everything is compiled without exceptions, which spares the compiler a fifth of its time. These
# folders are different: an error in Lua unwinds the stack through the C++ functions that a script has called, yaml-cpp
# throws, and so does the public interface of the client library.
set(unwinding_folders scripts scripts/libraries dispatch proxy_settings library deploy/yaml)

# banyan_optimise(folder units...): sets the level of optimisation of these units, which were made from the folder.
function(banyan_optimise folder)
  if(folder MATCHES "^data/(vector_sets|time_series)$|/t_digests$")  # a replica on another processor must round in the same way
    set_property(SOURCE ${ARGN} APPEND PROPERTY COMPILE_OPTIONS -ffp-contract=off)
    set_property(SOURCE ${ARGN} PROPERTY SKIP_PRECOMPILE_HEADERS ON)
  endif()
  if(cold_level AND folder IN_LIST cold_folders)  # without the three passes, gcc is about a tenth faster
    set_property(SOURCE ${ARGN} APPEND PROPERTY COMPILE_OPTIONS ${cold_level} -fno-tree-pta -fno-dse -fno-ipa-modref)
  elseif(BANYAN_SANITIZE MATCHES "address" AND folder IN_LIST inner_folders)
    set_property(SOURCE ${ARGN} APPEND PROPERTY COMPILE_OPTIONS -O1)
    set_property(SOURCE ${ARGN} PROPERTY SKIP_PRECOMPILE_HEADERS ON)  # clang refuses those of another level
  endif()
endfunction()
