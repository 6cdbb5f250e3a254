// RunState: the state of the interpreter that is available to the C++ functions that scripts call.
//
// Threads   The same as for Interpreter.
#pragma once

#include <array>
#include <atomic>
#include <vector>

#include "scripts/host.h"
#include "scripts/reply_scratch.h"
#include "scripts/source.h"

struct lua_State;

namespace banyan::scripts {

struct RunState {
  static constexpr std::size_t kUnlimited = ~std::size_t{0};

  RunState(Host& its_host, unsigned its_sequence)
      : host(&its_host), random_sequence(its_sequence) {}

  Host* host;
  const unsigned random_sequence;
  ReplyScratch scratch;
  std::vector<Bytes> words;                   // the words of the command that is being called
  std::vector<std::array<char, 48>> numbers;  // the text of those words that are numbers
  resp::Protocol protocol = resp::Protocol::resp2;
  std::vector<Function>* registered = nullptr;  // set while a library is being loaded
  std::atomic<std::size_t> memory_bytes = 0;    // other threads read it
  std::size_t memory_limit = kUnlimited;
  std::size_t full_collection_at = kUnlimited;  // a size in bytes; set while a script runs
  std::atomic<bool> is_interrupted = false;     // other threads set it
};

// Returns the state of the interpreter to which `lua` belongs. `lua` may be a coroutine.
RunState& state_of(lua_State* lua);

}  // namespace banyan::scripts
