# Micro-benchmarks of hot functions: bench/<name>_bench.cc. Build them with the release preset.
add_executable(banyan-bare-server bare_server.cc)  # beside which compare.py measures
add_executable(banyan-key-load key_load.cc)  # for data_disk.py
find_package(benchmark QUIET)
if(NOT benchmark_FOUND)
  return()
endif()

# banyan_bench(name libs...)
function(banyan_bench name)
  add_executable(${name}_bench ${name}_bench.cc)
  target_link_libraries(${name}_bench ${ARGN} benchmark::benchmark_main)
endfunction()

banyan_bench(dispatch banyan_dispatch banyan_keys)
banyan_bench(list banyan_encodings)
banyan_bench(resp banyan_resp)
banyan_bench(workers banyan_dispatch banyan_keys)

find_library(HIREDIS hiredis)
if(HIREDIS)  # the client library beside it: client_cpu.py
  add_executable(banyan-client-cpu client_cpu.cc)
  target_link_libraries(banyan-client-cpu banyan_library ${HIREDIS})
endif()
