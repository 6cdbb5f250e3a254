// Interpreter: runs the Lua scripts and functions that it is given, each in a sandbox.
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
#include <memory>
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
  // `bytes_max`: what a running script may hold of memory. Interpreters with the same
  // `random_sequence` draw the same random numbers.
  explicit Interpreter(Host& host, std::size_t bytes_max = kBytesMax, unsigned random_sequence = 0);
  ~Interpreter();
  Interpreter(const Interpreter&) = delete;
  Interpreter& operator=(const Interpreter&) = delete;

  // For an interpreter that serves several workers in turn.
  void set_host(Host& host) { state_.host = &host; }

  using Reference = int;  // to a compiled script or a function

  // "ERR Error compiling script (new function): ..."
  Result<Reference> compile(Bytes code);
  void forget(Reference reference);
  // Frees at once what is no longer used. Not while a script runs.
  void collect();

  // Runs the text of a library, which registers its functions.
  Result<std::vector<Function>> load_library(Bytes code);

  struct Run {
    Reference reference;
    bool is_function = false;
    std::string_view name;  // for errors
    std::span<const Bytes> keys;
    std::span<const Bytes> arguments;
    std::size_t bytes_max = SIZE_MAX;  // lowers the limit of the interpreter
  };
  struct Outcome {
    bool has_failed = false;
    std::string new_error;  // that the statistics do not have yet
  };
  // Writes one reply.
  Outcome run(const Run& run, resp::ReplyWriter& reply);

  // Any thread: a running script asks its host soon whether to go on.
  void interrupt() { state_.is_interrupted.store(true); }

  // Any thread.
  std::size_t memory_bytes() const {
    return state_.memory_bytes.load(std::memory_order_relaxed) + state_.scratch.memory_bytes();
  }

 private:
  static void* allocate(void* state, void* block, std::size_t old_size, std::size_t new_size);
  static void on_hook(lua_State* lua, lua_Debug* where);
  static int open(lua_State* lua);

  int call(int argument_count, int result_count);
  int call_function(int argument_count, int result_count);
  void push_words(std::span<const Bytes> words);
  std::string error_line(std::string_view name);
  void clean_up();

  static constexpr std::size_t kCollectedMin = 2UL * 1024 * 1024;

  RunState state_;
  const std::size_t bytes_max_;
  std::size_t run_bytes_max_ = bytes_max_;
  std::size_t collected_above_ = kCollectedMin;  // so much memory is collected at once
  lua_State* lua_ = nullptr;
};

// An interpreter that takes no memory until it is needed.
class LazyInterpreter {
 public:
  explicit LazyInterpreter(unsigned random_sequence) : random_sequence_(random_sequence) {}

  Interpreter& for_host(Host& host) {
    if (interpreter_ == nullptr) [[unlikely]] {
      interpreter_ = std::make_unique<Interpreter>(host, Interpreter::kBytesMax, random_sequence_);
      exists_ = true;
    }
    interpreter_->set_host(host);
    return *interpreter_;
  }
  // These two: any thread.
  void interrupt() {
    if (exists_) interpreter_->interrupt();
  }
  std::size_t memory_bytes() const { return exists_ ? interpreter_->memory_bytes() : 0; }

 private:
  const unsigned random_sequence_;
  std::unique_ptr<Interpreter> interpreter_;
  std::atomic<bool> exists_ = false;
};

}  // namespace banyan::scripts
