#include "node/replication/arrivals.h"

#include "node/clients/worker.h"

namespace banyan::node {

namespace {

constexpr log::ReplyGate::ReaderId kLog = 1;

}  // namespace

void Arrivals::wait(log::Offset offset, Instant deadline, std::uint64_t token, Done done) {
  log::ReplyGate::Releases releases;
  gate_.remove_reader(kLog, releases);  // the data may have been replaced by older ones
  gate_.add_reader(kLog, log::ReplyGate::Kind::replica, releases);
  gate_.on_ack(kLog, node_.log().next(), {}, releases);
  release(releases);
  if (gate_.wait(token, {.offset = offset, .copies = 1, .deadline = deadline})) return done();
  waiters_.emplace(token, std::move(done));
  node_.env().main_loop().call_at(deadline, [] {});  // on_turn() follows
}

void Arrivals::on_turn() {
  if (waiters_.empty()) return;
  log::ReplyGate::Releases releases;
  gate_.on_ack(kLog, node_.log().next(), {}, releases);
  gate_.tick(node_.env().main_loop().now(), releases);
  release(releases);
}

void Arrivals::release(const log::ReplyGate::Releases& releases) {
  for (const log::Release& each : releases) waiters_.extract(each.token).mapped()();
}

}  // namespace banyan::node
