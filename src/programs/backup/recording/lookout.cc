#include "programs/backup/recording/lookout.h"

#include "base/number.h"
#include "changes/sources/shard_table.h"
#include "programs/backup/restoring/shape.h"
#include "resp/info_text.h"
#include "topology/slot_map.h"

namespace banyan::backup {
namespace {

// Redis refuses the report, and counts that as an error.
constexpr Duration kReportPeriod = 2s, kRefusedReportPause = 1h;

// A replica without a port is a tool, such as this program.
std::optional<Address> best_replica(Bytes info) {
  std::optional<Address> best;
  std::int64_t best_offset = -1;
  for (const auto& [name, line] : resp::info_fields(info)) {
    if (!resp::info_index(name, "slave")) continue;
    const std::uint64_t port = parse_unsigned(resp::info_item(line, "port")).value_or(0);
    const std::int64_t offset = parse_int(resp::info_item(line, "offset")).value_or(-1);
    if (resp::info_item(line, "state") != "online" || port == 0 || port > UINT16_MAX ||
        parse_int(resp::info_item(line, "lag")).value_or(0) > 1 || offset <= best_offset)
      continue;
    best = {std::string(resp::info_item(line, "ip")), static_cast<std::uint16_t>(port), {}};
    best_offset = offset;
  }
  return best;
}

std::uint64_t count_keys(Bytes info) {
  std::uint64_t keys = 0;
  for (const auto& [name, line] : resp::info_fields(info))
    if (resp::info_index(name, "db"))
      keys += parse_unsigned(resp::info_item(line, "keys")).value_or(0);
  return keys;
}

Result<SlotView> view_in_cluster(Bytes text) {
  SlotView view{.assigned = changes::SlotSet(kClusterSlots)};
  for (const topology::ClusterNode& node : topology::read_cluster_nodes(text)) {
    if (node.is_self) view.claim = changes::claim_of(node);
    if (node.is_primary && !node.is_away()) ++view.primaries;
    for (const auto& [first, last] : node.slots)
      std::fill(view.assigned.begin() + first, view.assigned.begin() + last + 1, true);
  }
  if (view.claim.owned.empty())
    return fail("the reply to CLUSTER NODES does not list the node itself");
  return view;
}

}  // namespace

Lookout::Lookout(Loop& loop, const client::Login& login, const changes::Layout& layout,
                 std::string shard)
    : loop_(loop), layout_(layout), shard_(std::move(shard)), line_(loop, login, 4s) {}

void Lookout::ask(const Address& primary, const std::optional<BackupAges>& report, Task done) {
  if (std::exchange(asked_, primary) != primary) {
    line_.cancel();
    reports_at_ = {};
    product_ = Product::unknown;
  }
  if (line_.is_busy()) return;
  changes::Questions questions;
  if (layout_.slots != 0) questions.add(layout_.question);
  questions.add({"INFO", "replication"}).add({"INFO", "keyspace"}).add({"INFO", "server"});
  if (loop_.now() >= measures_at_) questions.add({"INFO", "memory"});
  if (layout_.slots != 0) questions.add(layout_.question);
  if (suspects_slot_map_) questions.add({"HGET", topology::SlotMap::kKey, "map"});
  // Only a Redis is asked for its settings, so the first question shows what kind of server it is.
  const Product product = product_;
  if (product == Product::unknown) questions.add({"INFO", "modules"});
  if (product == Product::redis_with_series) questions.add({"CONFIG", "GET", "ts-*"});
  const bool reports = report && loop_.now() >= reports_at_;
  if (reports)
    questions.add({"REPLCONF", "BACKUP", std::to_string(report->base_age_s),
                   std::to_string(report->base_age_max_s), std::to_string(report->log_age_s)});
  Sighting sighting{.asked = loop_.precise_now(),
                    .asked_at = loop_.unix_ms(),
                    .lacks_slot_map = suspects_slot_map_};
  line_.ask(
      primary, std::move(questions),
      [this, sighting, reports, product,
       done = std::move(done)](Result<changes::Replies> replies) mutable {
        sighting.answered = loop_.precise_now();
        sighting.answered_at = loop_.unix_ms() + 1;  // it is rounded down
        if (replies && reports) {
          reports_at_ = loop_.now() + (replies->back().text.starts_with("ERR") ? kRefusedReportPause
                                                                               : kReportPeriod);
          replies->pop_back();
        }
        sees_shutdown_ = false;
        if (replies && !take_series_settings(product, *replies, sighting)) return done();
        const Result<> taken =
            replies ? take(*replies, sighting) : std::unexpected(replies.error());
        trouble_ = taken ? "" : "cannot get the state of the primary: " + taken.error().describe();
        done();
      });
}

// Removes the last reply if it is about these settings. Returns false if they must be asked first.
// A user who may not read them still gets backups, which are then replayed with the defaults.
bool Lookout::take_series_settings(Product product, changes::Replies& replies, Sighting& sighting) {
  if (product == Product::other) return true;
  if (product == Product::redis_with_series) {
    sighting.series_settings = resp::changed_series_settings(replies.back());
    series_error_ = replies.back().is_error() ? replies.back().text : "";
  } else if (!replies.back().is_error()) {
    const std::string& server = replies[layout_.slots != 0 ? 3 : 2].text;
    product_ = resp::is_redis_with_series(server + replies.back().text) ? Product::redis_with_series
                                                                        : Product::other;
  }
  replies.pop_back();
  return product == product_ || product_ == Product::other;
}

Result<> Lookout::take_slot_map(const resp::Value& reply) {
  if (is_absent_slot_map(reply)) return {};
  if (reply.is_error())
    return fail(
        "it is one of several sharded groups, but the user cannot read their slot map, which "
        "needs the permissions +hget and %R~banyan:slots: " +
        reply.text);
  has_become_sharded_ = true;
  return {};
}

Result<> Lookout::take(const changes::Replies& replies, Sighting sighting) {
  constexpr Duration kMeasuringPeriod = 60s;
  if (sighting.lacks_slot_map) TRY_DO(take_slot_map(replies.back()));
  if (has_become_sharded_) return {};
  for (const resp::Value& reply :
       std::span(replies).first(replies.size() - (sighting.lacks_slot_map ? 1 : 0)))
    if (reply.is_error()) return fail(reply.text);
  const std::size_t first = layout_.slots != 0 ? 1 : 0;
  const Bytes info = replies[first].text;
  // A replica is accepted as the source only if the URL names that single server.
  if (resp::info_field(info, "role") != "master" &&
      (first != 0 || resp::info_field(info, "master_link_status") != "up"))
    return fail(asked_.to_string() + " is not a primary");
  sighting.position = changes::position_in(info);
  if (sighting.position.replid.empty())
    return fail(asked_.to_string() + " has no replication stream; a proxy cannot be the source");
  replica_ = best_replica(info);
  sighting.keys = keys_ = count_keys(replies[first + 1].text);
  const Bytes server = replies[first + 2].text;
  sighting.run_id = resp::info_field(server, "run_id");
  clock_ = clock_in(server);
  sees_shutdown_ = !resp::info_field(server, "shutdown_in_milliseconds").empty();
  const Bytes memory = first + 3 < replies.size() ? Bytes(replies[first + 3].text) : "";
  if (const auto used = parse_unsigned(resp::info_field(memory, "used_memory"))) {
    memory_bytes_ = *used;
    measures_at_ = loop_.now() + kMeasuringPeriod;
  }
  // If the clock has just been set back, a point would claim all the time that was skipped.
  if (sighting.answered_at < sighting.asked_at) return {};
  if (layout_.slots != 0) {
    TRY(sighting.slots, read_slots(replies.front()));
    TRY(const std::shared_ptr<const SlotView> after, read_slots(replies.back()));
    if (after->claim != sighting.slots->claim) return {};
  }
  sighting_ = std::move(sighting);
  return {};
}

Result<std::shared_ptr<const SlotView>> Lookout::read_slots(const resp::Value& reply) const {
  std::shared_ptr<const SlotView> known = sighting_ ? sighting_->slots : nullptr;
  SlotView view;
  if (layout_.is_cluster) {
    TRY(view, view_in_cluster(reply.text));
  } else {
    TRY(std::optional<changes::Claim> claim, layout_.read_claim(shard_, reply));
    if (!claim && known == nullptr) return fail(asked_.to_string() + " has no slot map");
    if (!claim) return known;
    view = {*std::move(claim), changes::SlotSet(layout_.slots, true)};
  }
  return known != nullptr && *known == view ? known : std::make_shared<SlotView>(std::move(view));
}

}  // namespace banyan::backup
