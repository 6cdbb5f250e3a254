#include "sim/worlds/sentinel/sentinel_data.h"

#include <fmt/format.h>

#include "base/number.h"
#include "protocols/quorum/lineage.h"

namespace banyan::sim {
namespace {

using Kind = resp::Value::Kind;
constexpr std::int64_t kWritesPerMoment = 100;
constexpr std::size_t kLineSizeMax = 8;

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
  if (const auto member = std::exchange(absent_, std::nullopt)) {
    data_ = member->data;
    source_ = member->source;
  }
  if (how == Start::stranger) absent_ = {data_, std::exchange(source_, std::nullopt)};
  if (how == Start::stranger || how == Start::blank) data_ = fresh_data();
  if (how == Start::stranger) write_marker(rng_.next());
  if (how == Start::from_snapshot) data_ = snapshot_;
  if (how == Start::blank) source_ = first_source_;
  is_linked_ = false;
  linked_at_.reset();
  if (!source_) begin_history(false);
  const Instant now = scheduler_.now();
  const bool was_watched = is_ours_ && safekeeping_.was_watched() && how != Start::blank;
  safekeeping_ = {};
  if (is_ours_) safekeeping_.start(data_.history, !source_, now);
  if (was_watched) safekeeping_.on_watched(now);
  using Cause = replication::Leadership::Cause;
  source_ ? leadership_.follow()
          : leadership_.lead(was_watched ? Cause::rejoin : Cause::restart, now);
}

DataNode::Data DataNode::fresh_data() {
  const std::string id = new_id();
  return {.history = {.line = {{is_ours_ ? quorum::Lineage::of(id).mark(id) : id, 0}}}};
}

void DataNode::write(std::int64_t bytes) {
  data_.history.line.back().offset += bytes;
  if (bytes > 0) data_.history.last_write = data_.history.line.back();
}

void DataNode::begin_history(bool is_promotion) {
  const quorum::Lineage lineage = quorum::Lineage::of(data_.history.id());
  std::string id = new_id();
  if (is_ours_) id = (is_promotion ? lineage.promoted() : lineage).mark(id);
  std::vector<quorum::Position>& line = data_.history.line;
  line.push_back({id, offset()});
  if (line.size() > kLineSizeMax) line.erase(line.begin());
}

void DataNode::write_marker(std::uint64_t marker) {
  data_.marker = marker;
  write(kWritesPerMoment);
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
  if (leadership_.length() > 0s) safekeeping_.on_watched(scheduler_.now());
  if (heir_) return hand_over(all);
  if (!source_) {
    std::vector<LogLine> ignored;
    leadership_.tick(scheduler_.now(), ignored);
    if (acknowledges() && !is_idle) write(rng_.between(0, kWritesPerMoment));
    return;
  }
  DataNode* from = nullptr;
  for (const auto& other : all)
    if (other->host_ == *source_) from = other.get();
  const bool is_reachable =
      from && from != this && wires_.is_awake(from->host_) && wires_.is_whole(host_, from->host_) &&
      !wires_.is_walled(host_, from->host_) && (!from->source_ || from->is_linked_);
  is_linked_ = is_reachable && may_copy(*from);
  if (!is_linked_) return;
  linked_at_ = scheduler_.now();
  safekeeping_.on_in_step();
  const bool continues = data_.history.id() == from->data_.history.id();
  const std::int64_t floor = continues ? offset() : from->offset();
  data_ = from->data_;
  quorum::Position& end = data_.history.line.back();
  end.offset = std::max(floor, end.offset - rng_.between(0, 20));
  if (auto& last = data_.history.last_write; last && last->offset > end.offset) last = end;
}

// The handshake.
bool DataNode::may_copy(DataNode& from) {
  const Instant now = scheduler_.now();
  const quorum::History &own = data_.history, &theirs = from.data_.history;
  if (own.id() == theirs.id()) return !from.is_in_doubt();
  safekeeping_.set_may_lead(priority != 0);
  safekeeping_.set_history(own);
  const quorum::Tenure tenure = from.safekeeping_.tenure(theirs, now);
  if (!from.source_ && safekeeping_.claims(now) && quorum::gives_way(theirs, tenure, own)) {
    if (tenure == quorum::Tenure::blank) from.safekeeping_.on_given_way(now);
    from.leadership_.step_down(now);
  }
  std::vector<LogLine> ignored;
  return !from.is_in_doubt() && !safekeeping_.refuses(theirs, false, now, ignored);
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
  if (name == "lease" && words[1] == "PEER") {
    const sentinel::Address from = address_of(is_behind_proxy ? host_ : wires_.client_of(wire));
    return resp::Value::of_items(
        Kind::array, {resp::Value::of_text(Kind::bulk, from.host), resp::Value::of_integer(0)});
  }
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
  safekeeping_.on_order_pending(now);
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

void DataNode::follow(std::optional<HostId> source) {
  source&& source == source_ ? safekeeping_.on_repeated_order(replication::Order::failover)
                             : safekeeping_.on_order(replication::Order::failover, !source);
  if (!source && !source_ && is_in_doubt())
    leadership_.lead(replication::Leadership::Cause::order, scheduler_.now());
  if (source == source_) return;
  ++role_changes;
  if (!source) begin_history(true);
  source_ = source;
  source_ ? leadership_.follow()
          : leadership_.lead(replication::Leadership::Cause::order, scheduler_.now());
  heir_.reset();
  is_linked_ = false;
}

std::string DataNode::info() const {
  std::string text = fmt::format("# Server\r\nrun_id:{}\r\n# Replication\r\nmaster_replid:{}\r\n",
                                 run_id_, data_.history.id());
  if (is_ours_)
    text += fmt::format(
        "banyan_version:1\r\nrepl_history:{}\r\nprimary_tenure:{}\r\nprimary_is_behind:{:d}\r\n{}{"
        "}",
        data_.history.text(), to_string(safekeeping_.tenure(data_.history, scheduler_.now())),
        leadership_.state() == replication::Leadership::State::behind,
        offset() > 0 ? "db0:keys=1\r\n" : "", refuses_copy() ? "master_copy_refused:x\r\n" : "");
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
    if (leadership_.is_on())
      text += fmt::format("primary_lease_state:{}\r\n", to_string(leadership_.state()));
    for (std::size_t i = 0; i < replicas_.size(); ++i)
      text += fmt::format("slave{}:ip={},port=6379,state=online,offset={},lag=0\r\n", i,
                          address_of(replicas_[i]).host, offset());
  }
  return text;
}

}  // namespace banyan::sim
