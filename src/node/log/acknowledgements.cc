#include "node/log/acknowledgements.h"

#include "node/clients/durability.h"
#include "node/clients/pause.h"
#include "node/clients/worker.h"

namespace banyan::node {

namespace {

constexpr log::ReplyGate::ReaderId kDisk = 0;  // the ids of feeds begin at 1

}  // namespace

void Acknowledgements::wait(const log::Need& need, std::uint64_t token, Done done) {
  // A WAIT sent before a role change may arrive after it; answer it as if it had been waiting.
  if (node_.policy().is_replica)
    return done({.token = token, .why = log::Release::Why::role_changed});
  node_.durability().report();
  if (const auto released = gate_.wait(token, need)) return done(*released);
  waiters_.emplace(token, std::move(done));
  if (need.copies > 0) {
    request();
    last_wait_for_replicas_ = node_.env().main_loop().now();
  }
  if (need.local_disk) node_.durability().on_wait();
  if (need.deadline) node_.env().main_loop().call_at(*need.deadline, [this] { tick(); });
}

bool Acknowledgements::cancel(std::uint64_t token) {
  if (waiters_.erase(token) == 0) return false;
  gate_.cancel(token);
  return true;
}

void Acknowledgements::add_disk() {
  log::ReplyGate::Releases releases;
  gate_.add_reader(kDisk, log::ReplyGate::Kind::local_disk, releases);
  release(releases);
}

void Acknowledgements::on_disk(log::Offset synced) {
  log::ReplyGate::Releases releases;
  gate_.on_ack(kDisk, synced, synced, releases);
  release(releases);
  on_disk_(synced);
}

void Acknowledgements::remove_disk() {
  log::ReplyGate::Releases releases;
  gate_.remove_reader(kDisk, releases);
  release(releases);
}

bool Acknowledgements::on_replica(std::uint64_t feed, log::Offset applied, log::Offset fsynced) {
  CHECK(applied <= node_.log().next());
  log::ReplyGate::Releases releases;
  const bool is_new = replicas_.insert(feed).second;
  if (is_new) gate_.add_reader(feed, log::ReplyGate::Kind::replica, releases);
  gate_.on_ack(feed, applied, fsynced, releases);
  release(releases);
  return is_new;
}

void Acknowledgements::remove_replica(std::uint64_t feed) {
  log::ReplyGate::Releases releases;
  replicas_.erase(feed);
  gate_.remove_reader(feed, releases);
  release(releases);
}

void Acknowledgements::release_all() {
  log::ReplyGate::Releases releases;
  gate_.release_all(releases);
  release(releases);
}

void Acknowledgements::request_now() {
  is_wanted_ = false;
  if (node_.log().active() && !node_.policy().is_replica)
    node_.log().append({.time = node_.env().unix_ms()}, kRequest);
}

void Acknowledgements::on_turn() {
  CHECK(waiters_.size() == gate_.waiting());
  if (is_wanted_ && !node_.pause().stills_log()) request_now();
}

void Acknowledgements::tick() {
  log::ReplyGate::Releases releases;
  gate_.tick(node_.main_worker().loop().now(), releases);
  release(releases);
}

void Acknowledgements::release(const log::ReplyGate::Releases& releases) {
  for (const log::Release& r : releases) {
    const auto found = waiters_.find(r.token);
    if (found == waiters_.end()) continue;
    Done done = std::move(found->second);
    waiters_.erase(found);
    done(r);
  }
}

}  // namespace banyan::node
