#include "client/server.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace banyan::client {
namespace {

constexpr Duration kFirstBackoff = 20ms, kLongestBackoff = 1s;
constexpr Duration kSilence = 1s, kRepeatedHandshake = 5s;

}  // namespace

std::unique_ptr<Link> Server::make_link(bool pings_first) {
  is_used = true;
  // A retry gets more time for its TLS handshake. If all clients abandoned slow handshakes and
  // began new ones, an overloaded server would never complete any.
  Login login = login_;
  if (login.is_encrypted && failures_ > 0)
    login.connect_timeout = std::max(login.connect_timeout, kRepeatedHandshake);
  std::vector<Words> more = more_;
  if (pings_first) more.push_back({"PING"});
  return std::make_unique<Link>(world_.loop, address_, login, static_cast<Link::Owner&>(*this),
                                std::move(more));
}

void Server::send(Request& request) {
  if (link_ == nullptr) link_ = make_link();
  link_->send(request);
}

void Server::flush() {
  is_dirty = false;
  if (link_ != nullptr) link_->flush();
  for (const auto& link : retired_) link->flush();
}

std::int64_t Server::connections() const {
  return (is_reachable() ? 1 : 0) + std::ranges::count_if(retired_, &Link::is_open) +
         private_.count_open();
}

Link& Server::open_side_link() {
  if (side_ == nullptr) side_ = retired_.emplace_back(make_link()).get();
  return *side_;
}

Link& Server::lease(bool pings_first) {
  std::unique_ptr<Link> idle = private_.take_idle();
  return private_.add_leased(idle != nullptr ? std::move(idle) : make_link(pings_first));
}

// If the link is silent only because the server is busy, this merely costs one more connection.
bool Server::retire_if_silent(const Link& link) {
  if (&link != link_.get() || !link.is_silent(kSilence)) return false;
  retired_.push_back(std::move(link_));
  private_.close_idle();  // if the server is gone, each idle link would make a request fail
  return true;
}

std::vector<Link::Lost> Server::close_unused_retired() {
  std::vector<Link::Lost> all;
  std::erase_if(retired_, [&](const auto& link) {
    if (link->live > 0) return false;
    if (link.get() == side_) side_ = nullptr;
    const std::vector<Link::Lost> lost = link->take_requests();
    all.insert(all.end(), lost.begin(), lost.end());
    return true;
  });
  return all;
}

void Server::close_silent(const Error& cause) {
  std::vector<const Link*> owing;
  if (link_ != nullptr && link_->live > 0) owing.push_back(link_.get());
  for (const auto& link : retired_) owing.push_back(link.get());
  for (const auto& link : private_.leased()) owing.push_back(link.get());
  private_.close_idle();
  for (const Link* link : owing) end(link, true, cause);
}

void Server::on_open(Link& link) {
  failures_ = 0;
  has_refused_ = false;
  backoff_until_ = {};
  zone_ = link.zone();
  world_.owner.on_reachable(*this);
}

void Server::on_ended(Link& link, const Error& cause) { end(&link, link.was_open(), cause); }

std::unique_ptr<Link> Server::take(const Link* link) {
  if (link_.get() == link) return std::move(link_);
  if (side_ == link) side_ = nullptr;
  const auto found = std::ranges::find(retired_, link, [](const auto& each) { return each.get(); });
  if (found == retired_.end()) return private_.take(link);
  std::unique_ptr<Link> taken = std::move(*found);
  retired_.erase(found);
  return taken;
}

void Server::end(const Link* link, bool was_open, const Error& cause) {
  const std::unique_ptr<Link> ended = take(link);
  if (ended == nullptr) return;  // the callback for an earlier link has closed it
  last_error_ = cause.describe();
  if (was_open) {
    broke_at = world_.loop.now();
  } else if (!is_backing_off()) {  // attempts that fail together count once
    const Duration longest =
        std::min(kLongestBackoff, kFirstBackoff * (1 << std::min(failures_, 6U)));
    ++failures_;
    has_refused_ = cause.code() == Errc::custom;
    backoff_until_ =
        world_.loop.now() +
        Duration(world_.rng.between(failures_ == 1 ? 0 : longest.count() / 2, longest.count()));
  }
  world_.owner.on_lost(*this, *ended, ended->take_requests(), cause);
}

}  // namespace banyan::client
