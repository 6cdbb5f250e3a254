// Calls for C++20 coroutines, as in `co_await banyan::Awaiting(redis).incr("hits")`. The coroutine
// resumes on a thread of the client.
//
// Threads   Any.
#pragma once

#include <coroutine>
#include <memory>
#include <utility>

#include <banyan/client.h>

namespace banyan::v1 {

template <class T>
class [[nodiscard]] Awaitable {
 public:
  explicit Awaitable(std::shared_ptr<detail::Pending> pending) : pending_(std::move(pending)) {}
  bool await_ready() const { return detail::is_ready(*pending_); }
  void await_suspend(std::coroutine_handle<> waiting) {
    detail::notify(pending_, [waiting] { waiting.resume(); });
  }
  T await_resume() { return detail::take<T>(detail::wait(*pending_)); }

 private:
  std::shared_ptr<detail::Pending> pending_;
};

class Awaiting : public Commands<Awaiting, Awaitable> {
 public:
  explicit Awaiting(Client& client) : core_(&client.core()) {}
  template <class T>
  Awaitable<T> run_line(const detail::Line& line) {
    return Awaitable<T>(detail::start(*core_, line, {}));
  }

 private:
  detail::Core* core_;
};

}  // namespace banyan::v1

#ifndef BANYAN_INSIDE
namespace banyan {
using v1::Awaiting;
}
#endif
