#include "client/server.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace banyan::client {
namespace {

constexpr Duration kFirstRest = 20ms, kLongestRest = 1s;
constexpr Duration kSilence = 1s;
constexpr std::size_t kIdleMax = 4;

auto find_link(std::vector<std::unique_ptr<Link>>& links, const Link* link) {
  return std::ranges::find(links, link, [](const auto& each) { return each.get(); });
}

}  // namespace

std::unique_ptr<Link> Server::make_link() {
  return std::make_unique<Link>(world_.loop, address_, login_, static_cast<Link::Owner&>(*this),
                                more_);
}

void Server::send(Request& request) {
  if (link_ == nullptr) link_ = make_link();
  link_->send(request);
}

void Server::flush() {
  is_dirty = false;
  if (link_ != nullptr) link_->flush();
  for (const auto& link : leased_) link->flush();
}

std::int64_t Server::connections() const {
  std::int64_t count = is_reachable() ? 1 : 0;
  for (const Links* links : {&retired_, &leased_, &idle_})
    for (const auto& link : *links) count += link->is_open() ? 1 : 0;
  return count;
}

Link& Server::lease() {
  if (idle_.empty()) return *leased_.emplace_back(make_link());
  leased_.push_back(std::move(idle_.back()));
  idle_.pop_back();
  return *leased_.back();
}

void Server::give_back(Link& link, bool is_clean) {
  const auto found = find_link(leased_, &link);
  CHECK(found != leased_.end());
  DCHECK(link.live == 0);  // Its next user would get the reply to another request.
  std::unique_ptr<Link> returned = std::move(*found);
  leased_.erase(found);
  if (is_clean && returned->is_open() && idle_.size() < kIdleMax)
    idle_.push_back(std::move(returned));
}

bool Server::is_leased(const Link* link) const {
  return std::ranges::any_of(leased_, [link](const auto& each) { return each.get() == link; });
}

// One that only shares the fate of a busy server costs a connection more.
bool Server::look_for_silence(const Link& link) {
  if (&link != link_.get() || !link.is_silent(kSilence)) return false;
  retired_.push_back(std::move(link_));
  idle_.clear();  // if the server has vanished, each of them would cost a request
  return true;
}

std::vector<Link::Lost> Server::drop_forgotten() {
  std::vector<Link::Lost> all;
  std::erase_if(retired_, [&](const auto& link) {
    if (link->live > 0) return false;
    const std::vector<Link::Lost> lost = link->take_requests();
    all.insert(all.end(), lost.begin(), lost.end());
    return true;
  });
  return all;
}

void Server::close_silent(const Error& cause) {
  std::vector<const Link*> owing;
  if (link_ != nullptr && link_->live > 0) owing.push_back(link_.get());
  for (const Links* links : {&retired_, &leased_})
    for (const auto& link : *links) owing.push_back(link.get());
  for (const Link* link : owing) end(*link, true, cause);
}

void Server::on_open(Link& link) {
  failures_ = 0;
  has_refused_ = false;
  rests_until_ = {};
  zone_ = link.zone();
  world_.owner.on_reachable(*this);
}

void Server::on_ended(Link& link, const Error& cause) { end(link, link.was_open(), cause); }

std::unique_ptr<Link> Server::take(const Link& link) {
  if (link_.get() == &link) return std::move(link_);
  for (Links* links : {&retired_, &leased_, &idle_})
    if (const auto found = find_link(*links, &link); found != links->end()) {
      std::unique_ptr<Link> taken = std::move(*found);
      links->erase(found);
      return taken;
    }
  return nullptr;
}

void Server::end(const Link& link, bool was_open, const Error& cause) {
  const std::unique_ptr<Link> ended = take(link);
  if (ended == nullptr) return;  // a callback of an earlier one has ended it
  last_error_ = cause.describe();
  if (!was_open) {
    const Duration longest = std::min(kLongestRest, kFirstRest * (1 << std::min(failures_, 6U)));
    ++failures_;
    has_refused_ = cause.code() == Errc::custom;
    rests_until_ =
        world_.loop.now() +
        Duration(world_.rng.between(failures_ == 1 ? 0 : longest.count() / 2, longest.count()));
  }
  world_.owner.on_lost(*this, *ended, ended->take_requests(), cause);
}

}  // namespace banyan::client
