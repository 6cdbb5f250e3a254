// Future: a call that continues while the program does other work.
//
// Threads   A Future belongs to one thread at a time.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include <banyan/calls.h>

namespace banyan::v1 {

template <class T>
class [[nodiscard]] Future {
 public:
  explicit Future(std::shared_ptr<detail::Pending> pending) : pending_(std::move(pending)) {}
  Future(Future&&) noexcept = default;
  Future& operator=(Future&& other) noexcept {
    std::swap(pending_, other.pending_);
    return *this;
  }
  // Cancels the call, unless it has ended or then() has been called.
  ~Future() {
    if (pending_ != nullptr) detail::cancel(*pending_);
  }

  bool ready() const { return detail::is_ready(*pending_); }
  void cancel() { detail::cancel(*pending_); }

  // These wait for the call to end. They may be called more than once.
  T get() { return detail::take<T>(detail::wait(*pending_)); }
  Result<T> result() { return read(*pending_); }

  // Runs `next` when the call has ended: immediately if it has already ended, and otherwise on a
  // thread of the client.
  void then(std::function<void(Result<T>)> next) {
    const std::shared_ptr<detail::Pending> pending = std::move(pending_);
    detail::notify(pending,
                   [pending = pending.get(), next = std::move(next)] { next(read(*pending)); });
  }

 private:
  static Result<T> read(detail::Pending& pending) {
    detail::Outcome outcome = detail::wait(pending);
    T value{};
    if (auto error = detail::read_outcome(outcome, value)) return *std::move(error);
    return value;
  }

  std::shared_ptr<detail::Pending> pending_;  // null after then() has been called
};

class Futures : public Commands<Futures, Future> {
 public:
  explicit Futures(detail::Core& core) : core_(&core) {}
  template <class T>
  Future<T> run_line(const detail::Line& line) {
    return Future<T>(detail::start(*core_, line, {}));
  }

 private:
  detail::Core* core_;
};

}  // namespace banyan::v1
