#include "client/private_links.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::client {
namespace {

constexpr std::ptrdiff_t kIdleKept = 4;
constexpr Duration kIdleTime = 1s;

}  // namespace

std::unique_ptr<Link> PrivateLinks::take_idle() {
  if (idle_.empty()) return nullptr;
  std::unique_ptr<Link> link = std::move(idle_.back().link);
  idle_.pop_back();
  return link;
}

Link& PrivateLinks::add_leased(std::unique_ptr<Link> link) {
  positions_[link.get()] = leased_.size();
  return *leased_.emplace_back(std::move(link));
}

void PrivateLinks::give_back(const Link& link, bool is_clean) {
  CHECK(positions_.contains(&link));
  DCHECK(link.live == 0);  // Otherwise the next user would get the reply to another request.
  std::unique_ptr<Link> returned = take(&link);
  if (!is_clean || !returned->is_open()) return;
  idle_.push_back({std::move(returned), loop_.now()});
  if (std::ssize(idle_) > kIdleKept) trim_.ring_by(loop_.now() + kIdleTime);
}

std::unique_ptr<Link> PrivateLinks::take(const Link* link) {
  std::unique_ptr<Link> taken;
  if (const auto found = positions_.find(link); found != positions_.end()) {
    const std::size_t position = found->second;
    leased_[position].swap(leased_.back());
    positions_[leased_[position].get()] = position;
    positions_.erase(link);
    taken = std::move(leased_.back());
    leased_.pop_back();
    return taken;
  }
  const auto idle =
      std::ranges::find(idle_, link, [](const Idle& each) { return each.link.get(); });
  if (idle == idle_.end()) return nullptr;
  taken = std::move(idle->link);
  idle_.erase(idle);
  return taken;
}

std::int64_t PrivateLinks::count_open() const {
  return std::ssize(idle_) + std::ranges::count_if(leased_, &Link::is_open);
}

void PrivateLinks::trim() {
  if (std::ssize(idle_) <= kIdleKept) return;
  const auto is_recent = [this](const Idle& each) { return each.since + kIdleTime > loop_.now(); };
  idle_.erase(idle_.begin(), std::find_if(idle_.begin(), idle_.end() - kIdleKept, is_recent));
  trim_.ring_by(loop_.now() + kIdleTime);
}

}  // namespace banyan::client
