// Interpreter: runs the Lua scripts and functions of one worker, each in a sandbox.
//
// Vocabulary   A *script* is a text that EVAL runs; a *library* is a text that registers functions,
//              which FCALL runs. The *host* carries out what they ask of the server.
// Invariants   A script sees no variables of another and cannot change what others see: what it
//              can reach is protected (sandbox.h). It cannot load byte code. Its memory is limited,
//              and given back after it. Strings and tables of Lua are never read after Lua could
//              have freed them.
// Threads      One at a time, but for interrupt() and memory_bytes().
// Failure      What goes wrong in a script becomes the error of its reply.
#pragma once

#include <atomic>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "scripts/run_state.h"
#include "scripts/source.h"

struct lua_Debug;

namespace banyan::scripts {

class Interpreter {
 public:
  static constexpr std::size_t kBytesMax = 1024UL * 1024 * 1024;
  // `bytes_max`: what a running script may hold of memory.
  explicit Interpreter(Host& host, std::size_t bytes_max = kBytesMax, unsigned worker = 0);
  ~Interpreter();
  Interpreter(const Interpreter&) = delete;
  Interpreter& operator=(const Interpreter&) = delete;

  using Reference = int;  // to a compiled script or a function

  // "ERR Error compiling script (new function): ..."
  Result<Reference> compile(Bytes code);
  void forget(Reference reference);

  // Runs the text of a library, which registers its functions.
  Result<std::vector<Function>> load_library(Bytes code);

  struct Run {
    Reference reference;
    bool is_function = false;
    std::string_view name;  // for errors
    std::span<const Bytes> keys;
    std::span<const Bytes> arguments;
  };
  struct Outcome {
    bool has_failed = false;
    std::string new_error;  // that the statistics do not have yet
  };
  // Writes one reply.
  Outcome run(const Run& run, resp::ReplyWriter& reply);

  // Any thread: a running script asks its host at once whether to go on.
  void interrupt();

  // Any thread.
  std::size_t memory_bytes() const { return state_.memory_bytes.load(std::memory_order_relaxed); }

 private:
  static void* allocate(void* state, void* block, std::size_t old_size, std::size_t new_size);
  static void on_hook(lua_State* lua, lua_Debug* where);
  static int open(lua_State* lua);

  bool load_code(Bytes text, const char* name);
  int call(int argument_count, int result_count);
  int call_function(int argument_count, int result_count);
  void push_words(std::span<const Bytes> words);
  std::string error_line(std::string_view name);
  void hook(bool on);
  void collect();

  static constexpr std::size_t kCollectedMin = 8UL * 1024 * 1024;

  struct State : RunState {
    State(Interpreter& its_owner, Host& its_host, unsigned its_worker)
        : RunState(its_host, its_worker), owner(its_owner) {}
    Interpreter& owner;
  };

  State state_;
  const std::size_t bytes_max_;
  std::size_t collected_above_ = kCollectedMin;  // so much memory is collected at once
  lua_State* lua_ = nullptr;
  std::atomic_flag hook_lock_;  // interrupt() comes from other threads
  bool was_interrupted_ = false;
};

}  // namespace banyan::scripts
