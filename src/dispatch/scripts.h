// Scripts: runs EVAL, FCALL and related commands for the clients of one worker. The commands that a
// script calls run like those of a transaction: the locks are held throughout, and the writes form
// one block in the log.
//
// Vocabulary   A *program* is a script, which is compiled for this worker, or a function, which
//              is compiled once for the node and always runs alone.
// Invariants   If a program appears to use only the keys that its caller names, it runs under the
//              locks of those keys. Otherwise it runs alone on the node (needs_all_keys). A program
//              that uses another key after all is restarted alone, or fails if it has already
//              written.
//              Each command that a program calls is checked as if its client had sent it.
// Threads      One per worker, inside the gate; interrupt(): any.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <unordered_map>

#include "dispatch/invalidations.h"
#include "dispatch/runner.h"
#include "scripts/function_libraries.h"
#include "scripts/interpreter.h"
#include "scripts/running_script.h"

namespace banyan::dispatch {

class Scripts final : private scripts::Host {
 public:
  Scripts(Shared& shared, dispatch::Host& host, Runner& runner, MessageDelivery& message_delivery,
          Invalidations& invalidations, unsigned worker)
      : shared_(shared),
        host_(host),
        runner_(runner),
        message_delivery_(message_delivery),
        invalidations_(invalidations),
        worker_(worker),
        interpreter_(worker) {}

  // Whether this is a command like EVAL, whose second word identifies a program.
  static bool is_call(const commands::CommandSpec& spec) {
    return spec.group == commands::Group::scripting &&
           spec.keys[0].begin != commands::KeySpec::Begin::none;
  }
  // The spec of such a command, with the flags that its program declares.
  const commands::CommandSpec& spec_of(const commands::Found& found, std::span<const Bytes> words);
  bool needs_all_keys(const commands::Found& found, std::span<const Bytes> words);
  // Records whether memory was full when the command arrived. A program that has already written
  // continues in any case.
  void set_memory_full(bool is_full) { is_memory_full_ = is_full; }

  Result<> run(commands::Call& call);
  // Whether run() wrote no reply because the program needs all keys. The caller must then run the
  // command again.
  bool must_restart() const { return must_restart_; }
  bool take_restart() { return std::exchange(must_restart_, false); }
  bool is_running() const { return running_.has_value(); }
  scripts::RunningScript& state() { return state_; }
  // DEBUG SET-DISABLE-DENY-SCRIPTS: scripts may run all commands. Alone on the node.
  void allow_all_commands(bool allow) { allows_all_ = allow; }
  // FUNCTION STATS: describes a long-running script. Any thread.
  struct LongScript {
    std::string name;
    std::vector<std::string> words;
    std::int64_t milliseconds = 0;
  };
  std::optional<LongScript> long_script(UnixMs now) const;

  // SCRIPT LOAD. Returns the digest.
  Result<std::string> load(Bytes text);
  // Compiles a library for FUNCTION LOAD, but does not add it to the other libraries. See
  // function_libraries.h for `is_stored`.
  Result<scripts::Library> load_library(Bytes text, bool is_stored);
  // Frees the variables of libraries that were replaced or deleted. Alone on the node.
  void forget_old_libraries();
  // After SCRIPT FLUSH, on this worker's thread.
  void free_flushed();

  // Makes the running script check soon whether it may continue. Any thread.
  void interrupt() {
    interpreter_.interrupt();
    if (state_.is_function()) shared_.compiled_functions.interpreter().interrupt();
  }
  // Returns the memory of the interpreter. The main worker adds that of the interpreter for
  // functions. Any thread.
  std::size_t memory_bytes() const {
    return interpreter_.memory_bytes() +
           (worker_ == 0 ? shared_.compiled_functions.interpreter().memory_bytes() : 0);
  }

 private:
  struct Program {
    std::shared_ptr<const scripts::CachedScript> script;
    std::shared_ptr<const scripts::Library> library = {};  // for a function: its library
    std::size_t place = 0;                                 // for a function: its index there
    scripts::Interpreter::Reference reference = 0;         // for a script
    scripts::Trait traits = scripts::Trait::undeclared;
    bool is_function = false;
    bool declares_keys = false;
    std::string name;
  };
  struct Running {
    commands::Session& session;
    std::string_view name;
    scripts::Trait traits;
    bool is_read_only;
    bool is_alone;
    store::LockSet locks = {};  // unused if it runs alone
    std::span<const Bytes> words;
    UnixMs began;
    bool has_written = false;
    bool is_logged = true;
    std::int64_t slot = -1;
  };

  scripts::Interpreter& interpreter() { return interpreter_.for_host(*this); }
  void forget_old();
  Result<const Program*> find(const commands::Found& found, std::span<const Bytes> words);
  Result<const Program*> find_text(Bytes text, bool is_kept);
  Result<const Program*> find_digest(Bytes digest);
  Result<const Program*> find_function(const std::string& name);  // in lower case
  Result<scripts::Interpreter::Reference> prepare(const Program& program);
  const Program& remember(const std::shared_ptr<const scripts::CachedScript>& script,
                          scripts::Interpreter::Reference reference);
  Result<> check_program(const Program& program, const commands::CommandSpec& spec) const;

  Result<> admit_command(const commands::Found& found, std::span<const Bytes> words);
  Result<> admit_access(const commands::CommandSpec& spec);
  Result<> admit_keys(const commands::CommandSpec& spec);
  Result<> stop_for_all_keys();
  Result<> admit_slots(const commands::CommandSpec& spec);

  void begin(scripts::RunningScript::Kind kind);
  void end();
  void begin_long();

  // scripts::Host
  Result<> run_command(std::span<const Bytes> words, resp::Protocol protocol,
                       resp::Output& reply) override;
  Result<bool> may_run(std::span<const Bytes> words) override;
  void log(LogLevel level, Bytes text) override;
  void set_logging(bool on) override { running_->is_logged = on; }
  double seconds() const override {
    return std::chrono::duration<double>(host_.host_loop().precise_now().time_since_epoch())
        .count();
  }
  Result<> on_interrupt() override;
  Result<> was_ended() const;

  Shared& shared_;
  dispatch::Host& host_;
  Runner& runner_;
  MessageDelivery& message_delivery_;
  Invalidations& invalidations_;
  unsigned worker_;
  scripts::LazyInterpreter interpreter_;
  std::uint64_t generation_ = 0;                  // the cache generation that the maps reflect
  std::unordered_map<Bytes, Program> by_digest_;  // the keys point into the cached scripts
  std::unordered_map<Bytes, const Program*> by_text_;
  std::uint64_t function_generation_ = 0;
  std::unordered_map<std::string, Program> functions_;  // by name, in lower case
  std::optional<Running> running_;
  bool is_long_ = false;  // the running script is counted in Shared::long_scripts
  bool allows_all_ = false;
  mutable Yielding<std::mutex> long_script_mutex_;
  std::optional<LongScript> long_script_;  // here, `milliseconds` is the start time
  scripts::RunningScript state_;
  bool is_memory_full_ = false;
  bool must_restart_ = false;
  commands::CommandSpec spec_;  // what spec_of() returned last
  std::vector<store::Key> keys_;
  std::vector<commands::KeyPosition> positions_;
};

// "BUSY Redis is busy running a script. ..."
std::unexpected<Error> busy_with_script(const Shared& shared);

}  // namespace banyan::dispatch
