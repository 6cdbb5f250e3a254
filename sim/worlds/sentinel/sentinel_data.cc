#include "sim/worlds/sentinel/sentinel_data.h"

#include <fmt/format.h>

#include "base/number.h"

namespace banyan::sim {
namespace {

using Kind = resp::Value::Kind;
constexpr std::int64_t kWritesPerMoment = 100;

resp::Value simple(const char* text) { return resp::Value::of_text(Kind::simple, text); }

}  // namespace

sentinel::Address address_of(HostId host, int port) {
  return {fmt::format("10.0.0.{}", host), port};
}

HostId host_of(const sentinel::Address& address) {
  return static_cast<HostId>(parse_int(Bytes(address.host).substr(7)).value());
}

DataNode::DataNode(Scheduler& scheduler, Wires& wires, Rng& rng, HostId host,
                   std::optional<HostId> source, Make make)
    : scheduler_(scheduler),
      wires_(wires),
      rng_(rng),
      host_(host),
      first_source_(source),
      is_ours_(make.is_ours) {
  wires.serve(host, *this);
  leadership_.set_length(make.lease, scheduler.now());
  start(Start::blank);
}

bool DataNode::acknowledges() const {
  return !source_ && wires_.is_awake(host_) && !is_in_doubt() &&
         (!leadership_.is_on() || scheduler_.now() < leadership_.until());
}

bool DataNode::is_in_doubt() const {
  using State = replication::Leadership::State;
  return leadership_.state() == State::asking || leadership_.state() == State::behind;
}

void DataNode::start(Start how) {
  wires_.start(host_);
  run_id_ = new_id();
  started_at_ = scheduler_.now();
  if (const auto member = std::exchange(absent_, std::nullopt)) {
    data_ = member->data;
    source_ = member->source;
  }
  if (how == Start::stranger) absent_ = {data_, std::exchange(source_, std::nullopt)};
  if (how == Start::stranger) data_ = {.replid = new_id(), .offset = 1, .marker = rng_.next()};
  if (how == Start::from_snapshot) data_ = snapshot_;
  if (how == Start::blank) data_ = {.replid = new_id()};
  if (how == Start::blank) source_ = first_source_;
  began_empty_ = data_.offset == 0;
  safekeeping_ = {};
  if (is_ours_) safekeeping_.start(leadership_.length() > 0s, started_at_);
  if (is_ours_ && source_) safekeeping_.on_start_as_replica();
  is_linked_ = false;
  linked_at_.reset();
  if (!source_) begin_history(false);
  source_ ? leadership_.follow()
          : leadership_.lead(replication::Leadership::Cause::restart, scheduler_.now());
}

void DataNode::begin_history(bool is_promotion) {
  const quorum::Lineage lineage = quorum::Lineage::of(data_.replid);
  data_.previous_replid = std::exchange(data_.replid, new_id());
  data_.previous_end = data_.offset;
  if (is_ours_) data_.replid = (is_promotion ? lineage.promoted() : lineage).mark(data_.replid);
}

void DataNode::write_marker(std::uint64_t marker) {
  data_.marker = marker;
  data_.offset += kWritesPerMoment;
}

void DataNode::obey_operator(HostId source) {
  follow(source);
  safekeeping_.on_order(replication::Order::person);
}

void DataNode::stop() {
  wires_.stop(host_);
  transactions_.clear();
  subscribers_.clear();
  heir_.reset();
}

std::string DataNode::new_id() {
  return fmt::format("{:016x}{:016x}{:08x}", rng_.next(), rng_.next(), rng_.next() >> 32);
}

void DataNode::live(const All& all) {
  replicas_.clear();
  for (const auto& other : all)
    if (other->source_ == host_ && other->is_linked_) replicas_.push_back(other->host_);
  if (!wires_.is_awake(host_)) return;
  if (heir_) return hand_over(all);
  if (!source_) {
    std::vector<LogLine> ignored;
    leadership_.tick(scheduler_.now(), ignored);
    if (acknowledges()) data_.offset += rng_.between(0, kWritesPerMoment);
    return;
  }
  DataNode* from = nullptr;
  for (const auto& other : all)
    if (other->host_ == *source_) from = other.get();
  const bool is_reachable = from && from != this && wires_.is_awake(from->host_) &&
                            wires_.is_whole(host_, from->host_) &&
                            (!from->source_ || from->is_linked_);
  if (is_reachable && from->is_in_doubt() && offset() > from->offset())
    from->leadership_.see_newer_data();
  is_linked_ = is_reachable && may_copy(*from);
  if (!is_linked_) return;
  linked_at_ = scheduler_.now();
  safekeeping_.on_in_step();
  const std::int64_t floor = data_.replid == from->data_.replid ? offset() : 0;
  data_ = from->data_;
  data_.offset = std::max(floor, data_.offset - rng_.between(0, 20));
}

// The handshake.
bool DataNode::may_copy(DataNode& from) {
  const Instant now = scheduler_.now();
  const Data& theirs = from.data_;
  if (data_.replid == theirs.replid) return !from.is_in_doubt();
  const quorum::Offer offer{theirs.replid, theirs.offset, theirs.previous_replid,
                            theirs.previous_end};
  safekeeping_.set_may_lead(priority != 0);
  safekeeping_.set_last_write(offset() > 0 ? std::optional(offset()) : std::nullopt);
  const auto claim = safekeeping_.claim(now);
  const bool is_of_group =
      quorum::Lineage::of(data_.replid).group == quorum::Lineage::of(theirs.replid).group;
  if (claim && claim->outdoes(offer, from.began_empty_, data_.replid))
    from.leadership_.hear_claim(is_of_group ? offset() >= theirs.offset : theirs.offset == 0, now);
  std::vector<LogLine> ignored;
  return !from.is_in_doubt() && !safekeeping_.refuse(offer, data_.replid, now, ignored);
}

// Nothing is written meanwhile. A replica that does not come soon is waited for no longer.
void DataNode::hand_over(const All& all) {
  const HostId heir = *std::exchange(heir_, std::nullopt);
  for (const auto& other : all) {
    const bool is_ready = other->host_ == heir && other->source_ == host_ && other->is_linked_ &&
                          wires_.is_awake(heir) && wires_.is_whole(host_, heir);
    if (!is_ready || !acknowledges()) continue;
    other->data_ = data_;
    other->follow(std::nullopt);
    other->leadership_.lead(replication::Leadership::Cause::handover, scheduler_.now());
    other->heir_until_ = other->leadership_.until();
    follow(heir);
    return;
  }
}

void DataNode::on_wire_closed(WireId wire) {
  transactions_.erase(wire);
  subscribers_.erase(wire);
}

void DataNode::on_words(WireId wire, const Words& words) {
  const std::string name = lower(words[0]);
  const auto open = transactions_.find(wire);
  if (open != transactions_.end() && name != "exec") {
    open->second.push_back(words);
    return wires_.answer(wire, simple("QUEUED"));
  }
  wires_.answer(wire, run(wire, words));
}

resp::Value DataNode::run(WireId wire, const Words& words) {
  const std::string name = lower(words[0]);
  if (name == "ping" && leadership_.state() == replication::Leadership::State::behind)
    return resp::Value::of_text(Kind::error, "STALE");
  if (name == "ping") return simple("PONG");
  if (name == "lease") return hear_lease(words);
  if (name == "info") return resp::Value::of_text(Kind::bulk, info());
  if (name == "publish") return publish(words);
  if (name == "multi") transactions_[wire];
  if (name == "subscribe") subscribers_.insert(wire);
  if (name == "exec") {
    const auto queued = std::exchange(transactions_[wire], {});
    transactions_.erase(wire);
    std::vector<resp::Value> replies;
    for (const Words& each : queued) replies.push_back(run(wire, each));
    return resp::Value::of_items(Kind::array, std::move(replies));
  }
  if (name == "slaveof") {
    const bool is_primary = lower(words[1]) == "no";
    follow(is_primary ? std::nullopt : std::optional(host_of({words[1], 6379})));
  }
  if (name == "failover")
    heir_ = lower(words[1]) == "abort" ? std::nullopt : std::optional(host_of({words[2], 6379}));
  return simple("OK");
}

resp::Value DataNode::hear_lease(const Words& words) {
  const Instant now = scheduler_.now();
  const auto number = [&](std::size_t at) { return parse_int(words[at]).value(); };
  leadership_.hear(words[1], static_cast<std::size_t>(number(2)), Instant(Duration(number(3))),
                   now);
  return resp::Value::of_items(Kind::array,
                               {resp::Value::of_integer(now.time_since_epoch().count()),
                                resp::Value::of_integer(leadership_.binds() / 1ms)});
}

resp::Value DataNode::publish(const Words& words) {
  safekeeping_.on_watched(scheduler_.now());
  std::vector<resp::Value> items;
  for (const std::string& text : {std::string("message"), words[1], words[2]})
    items.push_back(resp::Value::of_text(Kind::bulk, text));
  const auto message = resp::Value::of_items(Kind::array, std::move(items));
  for (const WireId subscriber : subscribers_) wires_.answer(subscriber, message);
  return resp::Value::of_integer(static_cast<std::int64_t>(subscribers_.size()));
}

// REPLICAOF NO ONE for a primary, as in node::Replication.
void DataNode::insist() {
  if (!is_in_doubt()) return leadership_.end_probation();
  if (leadership_.state() == replication::Leadership::State::behind) begin_history(true);
  leadership_.lead(replication::Leadership::Cause::order, scheduler_.now());
}

void DataNode::follow(std::optional<HostId> source) {
  if (source && (source != source_ || !is_linked_))
    safekeeping_.on_order(replication::Order::failover);
  if (!source && !source_) insist();
  if (source == source_) return;
  ++role_changes;
  if (!source) begin_history(true);
  if (!source) safekeeping_.on_lead();
  source_ = source;
  source_ ? leadership_.follow()
          : leadership_.lead(replication::Leadership::Cause::order, scheduler_.now());
  heir_.reset();
  is_linked_ = false;
}

std::string DataNode::info() const {
  std::string text = fmt::format("# Server\r\nrun_id:{}\r\n# Replication\r\nmaster_replid:{}\r\n",
                                 run_id_, data_.replid);
  if (is_ours_)
    text += fmt::format(
        "banyan_version:1\r\nmaster_replid2:{}\r\nsecond_repl_offset:{}\r\nuptime_in_seconds:{}\r\n"
        "primary_started_empty:{:d}\r\nprimary_is_behind:{:d}\r\n{}",
        data_.previous_replid, data_.previous_end + 1, (scheduler_.now() - started_at_) / 1s,
        began_empty_, leadership_.state() == replication::Leadership::State::behind,
        offset() > 0 ? "db0:keys=1\r\n" : "");
  if (source_) {
    const auto down = std::chrono::floor<std::chrono::seconds>(
        scheduler_.now() - linked_at_.value_or(scheduler_.now() + 1s));
    text += fmt::format(
        "role:slave\r\nmaster_host:{}\r\nmaster_port:6379\r\nmaster_link_status:{}\r\n"
        "slave_repl_offset:{}\r\nslave_priority:{}\r\nreplica_announced:1\r\n",
        address_of(*source_).host, is_linked_ ? "up" : "down", offset(), priority);
    if (safekeeping_.has_only_loaded()) text += "replica_only_loaded:1\r\n";
    if (!is_linked_) text += fmt::format("master_link_down_since_seconds:{}\r\n", down.count());
  } else {
    text += fmt::format("role:master\r\nmaster_repl_offset:{}\r\n", offset());
    for (std::size_t i = 0; i < replicas_.size(); ++i)
      text += fmt::format("slave{}:ip={},port=6379,state=online,offset={},lag=0\r\n", i,
                          address_of(replicas_[i]).host, offset());
  }
  return text;
}

}  // namespace banyan::sim
