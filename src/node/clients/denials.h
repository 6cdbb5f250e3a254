// Denials: records the requests that were denied to users, for ACL LOG and INFO.
//
// Threads   Any, inside the gate. A mutex protects the log, because similar denials from all
//           workers are counted in one entry.
#pragma once

#include <mutex>

#include "base/yield_point.h"
#include "node/node.h"
#include "users/denial_log.h"

namespace banyan::node {

class Denials final : public dispatch::Refusals {
 public:
  explicit Denials(Env& env) : env_(env) {}

  void on_refused(const dispatch::Refusal& refusal) override;
  // A wrong password, or a user that does not exist or is off. `command` is AUTH or HELLO.
  void on_failed_login(const commands::Call& call, Bytes user, Bytes command);

  template <class Fn>
  auto with_log(const Fn& fn) {
    const std::lock_guard lock(mutex_);
    return fn(log_);
  }

 private:
  void add(users::DenialEntry entry);

  Env& env_;
  Yielding<std::mutex> mutex_;
  users::DenialLog log_;
};

// In a server, Shared::refusals is always a Denials.
inline Denials& denials_of(Node& node) { return static_cast<Denials&>(*node.shared().refusals); }

}  // namespace banyan::node
