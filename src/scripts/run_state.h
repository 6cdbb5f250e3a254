// RunState: what the functions that scripts call find of the interpreter that runs them.
//
// Threads   As the interpreter.
#pragma once

#include <array>
#include <atomic>
#include <vector>

#include "scripts/host.h"
#include "scripts/source.h"

struct lua_State;

namespace banyan::scripts {

struct RunState {
  RunState(Host& its_host, unsigned its_worker) : host(its_host), worker(its_worker) {}

  Host& host;
  const unsigned worker;
  resp::Output scratch;                       // replies of commands
  std::vector<Bytes> words;                   // of the command that is being called,
  std::vector<std::array<char, 48>> numbers;  // and the texts of those that are numbers
  resp::Protocol protocol = resp::Protocol::resp2;
  std::vector<Function>* registered = nullptr;  // while a library is loaded
  int depth = 0;                                // of calls that take the thread's stack
  std::atomic<std::size_t> memory_bytes = 0;    // other threads read it
  std::size_t memory_limit = ~std::size_t{0};
};

// Of the interpreter that `lua` belongs to, also as a coroutine.
RunState& state_of(lua_State* lua);

}  // namespace banyan::scripts
