#include "client/ejections.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace banyan::client {
namespace {

constexpr Duration kNextTest = 1s;

}  // namespace

bool Ejections::on_failure(std::size_t member, Instant now) {
  Member& failed = members_[member];
  if (rule_.failures == 0 || is_ejected_[member] || failed.last_failure == now) return false;
  failed.last_failure = now;
  if (++failed.failures < rule_.failures) return false;
  failed.failures = 0;
  if (count_ + 1 == members_.size()) {
    const bool were_any = is_any();
    is_ejected_.assign(members_.size(), false);
    count_ = 0;
    return were_any;
  }
  is_ejected_[member] = true;
  ++count_;
  DCHECK(count_ < members_.size() && std::cmp_equal(count_, std::ranges::count(is_ejected_, true)));
  failed.test_at = now + rule_.pause;
  return true;
}

std::optional<Instant> Ejections::next_test() const {
  std::optional<Instant> next;
  for (std::size_t i = 0; i < members_.size(); ++i)
    if (is_ejected_[i]) next = std::min(next.value_or(Instant::max()), members_[i].test_at);
  return next;
}

std::vector<std::size_t> Ejections::take_due(Instant now) {
  std::vector<std::size_t> due;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    if (!is_ejected_[i] || members_[i].test_at > now) continue;
    members_[i].test_at = now + kNextTest;
    due.push_back(i);
  }
  return due;
}

void Ejections::put_back(std::size_t member) {
  if (!is_ejected_[member]) return;
  is_ejected_[member] = false;
  --count_;
}

bool Ejections::adopt(std::size_t member, bool is_ejected, Instant now) {
  if (rule_.failures == 0 || is_ejected_[member] == is_ejected) return false;
  if (!is_ejected) {
    put_back(member);
    return true;
  }
  if (count_ + 1 == members_.size()) return false;
  is_ejected_[member] = true;
  ++count_;
  members_[member].failures = 0;
  members_[member].test_at = now + rule_.pause;
  return true;
}

}  // namespace banyan::client
