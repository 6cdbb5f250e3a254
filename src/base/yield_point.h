// Where the workers of a simulated node give way to each other.
//
// Real threads can meet anywhere. The workers of a simulated node run on one thread, and meet at
// *yield points* only: before a lock is taken, the gate is passed, mail is posted. There the
// simulator lets the worker go on or others run first, as the seed says. So a race is found, and
// found again.
//
// Cost         None with NDEBUG, as the program that ships is built: nothing of this is left.
// Invariants   What is done between two yield points is in one piece for the other workers of the
//              node. Whatever really blocks or spins has a yield_until() before it, for what it
//              waits for: in the simulator it then finds that it need not wait.
// Threads      Any. `yield_scheduler` is the simulator's: null on every other thread.
#pragma once

#include <type_traits>

namespace banyan {

#ifdef NDEBUG
inline constexpr bool kYields = false;
#else
inline constexpr bool kYields = true;
#endif

// The scheduler, while a simulated worker runs.
class YieldScheduler {
 public:
  virtual void pass() = 0;
  // Returns when holds(condition). `what`: what the worker waits for, for people.
  virtual void wait(const char* what, bool (*holds)(const void*), const void* condition) = 0;

 protected:
  ~YieldScheduler() = default;
};
inline constinit thread_local YieldScheduler* yield_scheduler = nullptr;

inline bool is_simulated() { return yield_scheduler != nullptr; }

inline void yield_point() {
  if constexpr (kYields)
    if (yield_scheduler != nullptr) [[unlikely]]
      yield_scheduler->pass();
}

template <class Condition>
void yield_until([[maybe_unused]] const char* what, [[maybe_unused]] const Condition& condition) {
  if constexpr (kYields) {
    if (yield_scheduler == nullptr) [[likely]]
      return;
    const auto holds = [](const void* c) { return (*static_cast<const Condition*>(c))(); };
    yield_scheduler->wait(what, holds, &condition);
  }
}

// A mutex with a yield point before it.
template <class Mutex>
class YieldingMutex : public Mutex {
 public:
  void lock() {
    yield_until("a mutex", [this] {
      if (!Mutex::try_lock()) return false;
      Mutex::unlock();
      return true;
    });
    Mutex::lock();
  }
};
template <class Mutex>
using Yielding = std::conditional_t<kYields, YieldingMutex<Mutex>, Mutex>;

}  // namespace banyan
