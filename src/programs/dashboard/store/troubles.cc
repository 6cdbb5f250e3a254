#include "programs/dashboard/store/troubles.h"

namespace banyan::dashboard {

void Troubles::note(Task task, const std::string& cause) {
  causes_[task] = cause;
  troubled_ = loop_.now();
  last_ = {.text = cause, .time = loop_.unix_ms()};
  if (logged_.size() < kLoggedMax && logged_.insert(cause).second)
    log_("The store has a problem: " + cause);
}

void Troubles::clear(Task task) {
  const Instant now = loop_.now();
  if (!causes_.empty()) troubled_ = now;
  causes_.erase(task);
  if (logged_.empty() || now - troubled_ < kCalm) return;
  logged_.clear();
  log_("The store works again.");
}

std::string Troubles::text() const {
  std::string all;
  for (const auto& [task, cause] : causes_)
    if (!all.contains(cause)) all += (all.empty() ? "" : "; ") + cause;
  return all;
}

}  // namespace banyan::dashboard
