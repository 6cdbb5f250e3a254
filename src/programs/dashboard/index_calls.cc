#include "programs/dashboard/index_calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>

#include "resp/reply_parser.h"
#include "search/coordinator/errand.h"

namespace banyan::dashboard {
namespace {

// A group that does not answer, or a slot that is being moved, is asked again for this long.
constexpr Duration kCoordinationTime = 3s;
constexpr std::size_t kCoordinationBytesMax = 64 << 20;
constexpr Bytes kDefinitionsDiffer =
    "The groups do not share one definition of this index. Choose one group, or query the index "
    "once through the proxy of the ring, which copies the latest definition to all groups.";

Result<resp::Value> only_reply_of(Result<std::vector<resp::Value>> replies) {
  if (!replies) return std::unexpected(replies.error());
  return std::move(replies->at(0));
}

class DashboardErrand final : public search::Errand {
 public:
  DashboardErrand(ApiContext& context, std::int64_t database, client::Words words,
                  OnIndexReply on_reply)
      : Errand(context.env.main_loop(), std::move(words),
               {kCoordinationTime,
                {kCoordinationBytesMax},
                [](const search::Definition&, bool) { return Result<>(); }}),
        context_(context),
        database_(database),
        on_reply_(std::move(on_reply)) {}

 private:
  search::Layout find_layout() override {
    const Survey& survey = context_.board.survey();
    primaries_.clear();
    search::Layout layout;
    if (context_.maps == nullptr) {
      for (const auto& [number, group] : survey.groups()) {
        layout.shards.push_back({group.name});
        primaries_.push_back(group.primary);
      }
      return layout;
    }
    const topology::SlotMap& map = context_.maps->map();
    layout.slot_count = map.slots();
    layout.map_version = map.version;
    for (std::uint32_t group = 0; group < map.groups.size(); ++group) {
      if (std::ranges::count(map.owners, group) == 0) continue;
      search::Slots open;
      for (std::uint32_t slot = 0; slot < map.slots(); ++slot)
        open[slot] = map.owners[slot] == group && !map.closed[slot];
      layout.shards.push_back({map.groups[group].name, open});
      primaries_.push_back(survey.primary_of(map.groups[group].name));
    }
    return layout;
  }

  void send(std::size_t shard, const search::Words& words, Duration, OnReply on_reply) override {
    const bool is_withheld = context_.maps == nullptr && words[0] == "FT._MERGE";
    if (is_withheld || primaries_[shard].empty()) {
      have_definitions_differed_ |= is_withheld;
      // An error reply ends the errand, while a failure makes it try again.
      const Result<resp::Value> refusal =
          is_withheld ? Result<resp::Value>(resp::Value::of_text(resp::Value::Kind::error, "ERR"))
                      : fail("no primary answers");
      return context_.env.main_loop().post(
          [refusal, on_reply = std::move(on_reply)]() mutable { on_reply(refusal); });
    }
    context_.caller.call_at(
        {primaries_[shard], database_}, {words},
        [on_reply = std::move(on_reply)](Result<std::vector<resp::Value>> replies) mutable {
          on_reply(only_reply_of(std::move(replies)));
        });
  }

  void answer(search::Coordinator& coordinator) override {
    if (have_definitions_differed_)
      return on_reply_(resp::Value::of_text(resp::Value::Kind::error, kDefinitionsDiffer));
    resp::Output output;
    resp::ReplyWriter reply(output, resp::Protocol::resp2);
    search::Cursors unused(0);
    coordinator.write_answer(reply, unused, "", context_.env.main_loop().now());
    std::vector<resp::Value> values;
    if (const Result<> parsed = resp::ReplyParser().feed(output.text(), values); !parsed)
      return on_reply_(std::unexpected(parsed.error()));
    on_reply_(std::move(values.at(0)));
  }

  ApiContext& context_;
  const std::int64_t database_;
  const OnIndexReply on_reply_;
  std::vector<std::string> primaries_;  // by position in the last layout; empty: none is known
  bool have_definitions_differed_ = false;
};

// Other servers do not report which keys their answer covers.
Result<> check_that_groups_can_be_combined(const Survey& survey) {
  for (const auto& [number, group] : survey.groups()) {
    const operations::Node* const primary = survey.leader_of(group);
    if (primary != nullptr && !primary->facts.version.starts_with("Banyan"))
      return fail(fmt::format(
          "The dashboard can search several groups together only if they run Banyan, but {} does "
          "not.",
          group.primary));
  }
  return {};
}

// Returns the address of a server that answers for the whole scope, or an empty text if the answers
// of several must be combined.
Result<std::string> find_index_server(const ApiContext& context, const std::string& chosen) {
  const Survey& survey = context.board.survey();
  const bool is_cluster = survey.kind() == Survey::Kind::cluster;
  const bool has_slots = is_cluster || context.maps != nullptr;
  if (has_slots && !chosen.empty()) return fail("'group' is only for groups without slots");
  if (survey.groups().empty()) return fail("No server has answered yet.");
  if (!has_slots && (!chosen.empty() || survey.groups().size() == 1)) {
    for (const auto& [number, group] : survey.groups()) {
      if (!chosen.empty() && group.name != chosen) continue;
      if (group.primary.empty()) return fail(group.name + " has no primary");
      return group.primary;
    }
    return fail("'group' must name one of the groups");
  }
  TRY_DO(check_that_groups_can_be_combined(survey));
  if (!is_cluster) return std::string();
  for (const auto& [number, group] : survey.groups())
    if (survey.serves_keys(group) && survey.leader_of(group) != nullptr) return group.primary;
  return fail("No primary of the cluster answers.");
}

}  // namespace

void call_indexes(ApiContext& context, const IndexScope& scope, client::Words words,
                  OnIndexReply on_reply) {
  const Result<std::string> server = find_index_server(context, scope.group);
  if (!server) return on_reply(std::unexpected(server.error()));
  if (server->empty())
    return std::make_shared<DashboardErrand>(context, scope.database, std::move(words),
                                             std::move(on_reply))
        ->start();
  context.caller.call_at(
      {*server, scope.database}, {std::move(words)},
      [on_reply = std::move(on_reply)](Result<std::vector<resp::Value>> replies) {
        on_reply(only_reply_of(std::move(replies)));
      });
}

std::vector<std::string> unheard_origins(const ApiContext& context, const IndexScope& scope) {
  const Survey& survey = context.board.survey();
  if (survey.kind() == Survey::Kind::cluster || context.maps != nullptr || !scope.group.empty())
    return {};
  std::set<std::string> unheard;
  for (const auto& [address, node] : survey.nodes()) {
    if (!node.is_given) continue;
    if (!node.is_sentinel && node.group == 0) unheard.insert(address);
    unheard.insert(node.watches.begin(), node.watches.end());
  }
  for (const auto& [number, group] : survey.groups()) unheard.erase(group.watched_as);
  return {unheard.begin(), unheard.end()};
}

}  // namespace banyan::dashboard
