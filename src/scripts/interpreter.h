// Interpreter: runs the Lua scripts and functions that it is given, each in a sandbox.
//
// Vocabulary   A *script* is code that EVAL runs. A *library* is code that registers functions,
//              which FCALL runs. The *host* carries out their requests to the server.
// Invariants   A script cannot see the variables of another script or change what other scripts
//              see, because everything that it can reach is protected (see sandbox.h). It cannot
//              load byte code. Its memory is limited, and is released after it ends. Lua's strings
//              and tables are never read after Lua could have freed them.
// Threads      One thread at a time, except for interrupt() and memory_bytes().
// Failure      Any failure in a script becomes its error reply.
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

struct lua_Debug;  // NOLINT(readability-identifier-naming): the name is Lua's

namespace banyan::scripts {

class Interpreter {
 public:
  static constexpr std::size_t kBytesMax = 1024UL * 1024 * 1024;
  // `bytes_max` limits the memory of a running script. Interpreters with the same `random_sequence`
  // generate the same random numbers.
  explicit Interpreter(Host& host, std::size_t bytes_max = kBytesMax, unsigned random_sequence = 0);
  ~Interpreter();
  Interpreter(const Interpreter&) = delete;
  Interpreter& operator=(const Interpreter&) = delete;

  // For an interpreter that serves several workers in turn.
  void set_host(Host& host) { state_.host = &host; }

  using Reference = int;  // refers to a compiled script or a function

  // A failure is reported as "ERR Error compiling script (new function): ...".
  Result<Reference> compile(Bytes code);
  void forget(Reference reference);
  // Runs a full garbage collection. This must not be called while a script runs.
  void collect();

  // Runs the code of a library, which registers its functions.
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
    std::string new_error;  // an error that is not yet counted in the statistics
  };
  // Writes one reply.
  Outcome run(const Run& run, resp::ReplyWriter& reply);

  // Makes a running script call Host::on_interrupt() soon. Any thread may call this.
  void interrupt() { state_.is_interrupted.store(true); }

  // Any thread may call this.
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
  std::size_t collected_above_ = kCollectedMin;  // clean_up() collects above this size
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
  // Any thread may call these two methods.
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
