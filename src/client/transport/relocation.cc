#include "client/transport/relocation.h"

namespace banyan::client {

bool Relocation::has_moved(const Stream& link, const Address& primary) {
  constexpr Duration kSilenceMin = 2s, kAttemptTime = 1s;
  if (link.peer() == primary || link.unacknowledged_for() < kSilenceMin) {
    forget();
    return false;
  }
  if (reached_ != Address() && reached_ != link.peer()) return true;
  if (loop_.now() >= attempt_due_) {
    attempt_ = loop_.connect(primary, *this);
    attempt_due_ = loop_.now() + kAttemptTime;
  }
  return false;
}

void Relocation::forget() {
  attempt_.reset();
  reached_ = {};
}

void Relocation::on_connected() {
  reached_ = attempt_->peer();
  attempt_.reset();
}

}  // namespace banyan::client
