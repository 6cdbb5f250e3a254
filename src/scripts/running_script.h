// RunningScript: lets other threads inspect and kill the script that a worker runs.
//
// Invariants   A script that has written is not killed, unless the node is about to shut down
//              without saving its data.
// Threads      Any, except that only the script's worker may call begin(), end() and may_write().
#pragma once

#include <atomic>
#include <cstdint>

namespace banyan::scripts {

class RunningScript {
 public:
  enum class Kind : std::uint8_t { script, function, library };  // a library registers functions

  void begin(Kind kind) {
    number_.store(number_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    state_.store(
        kRuns | (kind != Kind::script ? kFunction : 0) | (kind == Kind::library ? kLibrary : 0),
        std::memory_order_release);
  }
  void end() { state_.store(0, std::memory_order_release); }

  // Called when the script is about to write. Returns false if it is being killed instead.
  bool may_write() { return (state_.fetch_or(kWrote, std::memory_order_acq_rel) & kEnds) == 0; }
  bool is_being_ended() const { return has(kEnds); }
  bool is_function() const { return has(kFunction); }
  bool is_library() const { return has(kLibrary); }
  // Returns a number that is different for each run of a script, or 0 while none runs.
  std::uint32_t number() const { return has(kRuns) ? number_.load(std::memory_order_relaxed) : 0; }

  // Marks the script with this number as overdue. The next script may already have begun.
  void set_overdue(std::uint32_t number) { overdue_.store(number, std::memory_order_relaxed); }
  bool is_overdue() const {
    return number() != 0 && overdue_.load(std::memory_order_relaxed) == number();
  }

  enum class Ending : std::uint8_t { none_runs, other_kind, has_written, ends };
  // Implements SCRIPT KILL and FUNCTION KILL. With `always`, even a script that has written is
  // killed.
  Ending ask_to_end(bool is_function, bool always = false) {
    std::uint32_t state = state_.load(std::memory_order_acquire);
    do {
      if (state == 0) return Ending::none_runs;
      if (always) continue;
      if ((state & kWrote) != 0) return Ending::has_written;
      if (((state & kFunction) != 0) != is_function) return Ending::other_kind;
    } while (!state_.compare_exchange_weak(state, state | kEnds, std::memory_order_acq_rel));
    return Ending::ends;
  }

 private:
  static constexpr std::uint32_t kRuns = 1, kFunction = 2, kLibrary = 4, kWrote = 8, kEnds = 16;
  bool has(std::uint32_t flag) const {
    return (state_.load(std::memory_order_acquire) & flag) != 0;
  }

  std::atomic<std::uint32_t> state_ = 0, number_ = 0, overdue_ = 0;
};

}  // namespace banyan::scripts
