# Clang with the C++ library of the default GCC. By itself it would take Debian's, which is too old.
set(CMAKE_CXX_COMPILER clang++-22)

execute_process(COMMAND g++ -x c++ -E -v /dev/null OUTPUT_QUIET ERROR_VARIABLE said COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL "\n /[^ \n]*/c[+][+][^ \n]*" folders "${said}")
list(TRANSFORM folders REPLACE "\n " "-stdlib++-isystem")
list(JOIN folders " " CMAKE_CXX_FLAGS_INIT)
string(APPEND CMAKE_CXX_FLAGS_INIT " -Wno-unused-command-line-argument")  # the linker gets these options too

execute_process(COMMAND g++ -print-file-name=libstdc++.so OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE
  COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH ${library} library)
cmake_path(GET library PARENT_PATH folder)
set(CMAKE_EXE_LINKER_FLAGS_INIT "-L${folder} -Wl,-rpath,${folder}")
