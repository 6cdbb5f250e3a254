// The sources whose primaries a Router finds: one group, or sharded groups.
#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "changes/sources/source.h"
#include "client/url.h"
#include "topology/slot_map.h"

namespace banyan::changes {
namespace {

using topology::SlotMap;

constexpr Duration kGroupPeriod = 500ms, kGroupTimeout = 2s;

class PrimaryWatch {
 public:
  PrimaryWatch(Env& env, client::Deployment servers, std::function<void(const Address&)> on_primary)
      : loop_(env.main_loop()),
        router_(loop_, std::move(servers), random_seed(env)),
        line_(router_),
        on_primary_(std::move(on_primary)) {
    poll();
  }
  ~PrimaryWatch() { loop_.cancel(timer_); }
  PrimaryWatch(const PrimaryWatch&) = delete;
  PrimaryWatch& operator=(const PrimaryWatch&) = delete;

  const std::optional<Address>& primary() const { return primary_; }
  const std::string& trouble() const { return trouble_; }

 private:
  void poll() {
    line_.ask({.is_readonly = true, .timeout = kGroupTimeout}, Questions().add({"PING"}),
              [this](const Result<Replies>& got) {
                timer_ = loop_.call_after(kGroupPeriod, [this] { poll(); });
                trouble_ = got ? "" : "source: " + got.error().describe();
                const std::vector<client::Place> places = router_.all_places();
                primary_ = got && !places.empty() ? router_.primary_at(places[0]) : std::nullopt;
                if (primary_) on_primary_(*primary_);
              });
    router_.flush();
  }

  Loop& loop_;
  client::Router router_;
  RoutedLine line_;
  const std::function<void(const Address&)> on_primary_;
  std::optional<Address> primary_;
  std::string trouble_;
  TimerId timer_ = TimerId::none;
};

class GroupSource final : public Source {
 public:
  explicit GroupSource(const Context& context)
      : watch_(context.env, context.servers,
               [&reader = context.reader](const Address& primary) { reader.follow("", primary); }) {
    context.reader.begin({});
  }
  std::string trouble() const override { return watch_.trouble(); }

 private:
  PrimaryWatch watch_;
};

// While a slot is closed for a change of its owner, it still belongs to the old owner.
Result<std::optional<Claim>> read_group_claim(std::uint32_t slots, Bytes group,
                                              const resp::Value& reply) {
  // A flush has deleted the map, which will be written again.
  if (reply.is_null()) return std::nullopt;
  TRY(const SlotMap map, topology::parse_slot_map(reply.text));
  if (map.slots() != slots)
    return fail(
        fmt::format("the source has {} slots, which is not the configured number", map.slots()));
  Claim claim{SlotSet(slots), SlotSet(slots), map.version};
  for (std::uint32_t slot = 0; slot < slots; ++slot)
    claim.owned[slot] = map.groups[map.owners[slot]].name == group;
  return claim;
}

class ShardedSource final : public Source {
 public:
  explicit ShardedSource(const Context& context)
      : context_(context),
        loop_(context.env.main_loop()),
        seed_(context.env, group_at(context.servers), [](const Address&) {}),
        line_(loop_, context.servers.login, kGroupTimeout) {
    const std::uint32_t slots = context.servers.slots;
    context.reader.begin({.slots = slots,
                          .has_all_shards = true,
                          .question = {"HGET", std::string(SlotMap::kKey), "map"},
                          .read_claim = [slots](Bytes group, const resp::Value& reply) {
                            return read_group_claim(slots, group, reply);
                          }});
    poll();
  }
  ~ShardedSource() override { loop_.cancel(timer_); }
  ShardedSource(const ShardedSource&) = delete;
  ShardedSource& operator=(const ShardedSource&) = delete;

  std::string trouble() const override {
    if (version_ == 0) return seed_.trouble().empty() ? trouble_ : seed_.trouble();
    for (const auto& [name, group] : groups_)
      if (!group.watch->trouble().empty()) return "shard " + name + ": " + group.watch->trouble();
    return {};
  }

 private:
  struct Watched {
    std::string url;
    std::unique_ptr<PrimaryWatch> watch;
  };

  client::Deployment group_at(client::Deployment servers) const {
    servers.slots = 0;
    servers.login = context_.servers.login;
    servers.sentinel_login = context_.servers.sentinel_login;
    // Without Sentinels, a router learns of a planned failover from a refused write, but this
    // router sends no writes. A limit on the lag makes it ask the servers for their roles
    // regularly.
    const client::Origin& group = servers.origins.front();
    if (group.sentinel_group.empty() && group.servers.size() > 1)
      servers.lag_max = 4 * kGroupPeriod;
    return servers;
  }

  // The groups are polled in turn, so the map is found as long as any of them replies.
  void poll() {
    timer_ = loop_.call_after(version_ == 0 ? kGroupPeriod / 5 : kGroupPeriod, [this] { poll(); });
    std::vector<Address> primaries;
    for (const auto& [name, group] : groups_)
      if (group.watch->primary()) primaries.push_back(*group.watch->primary());
    if (primaries.empty() && seed_.primary()) primaries.push_back(*seed_.primary());
    if (primaries.empty() || line_.is_busy()) return;
    line_.ask(primaries[++turn_ % primaries.size()],
              Questions().add({"HGET", SlotMap::kKey, "map"}),
              [this](const Result<Replies>& replies) {
                const Result<> taken =
                    replies ? take(replies->front()) : std::unexpected(replies.error());
                trouble_ = taken ? "" : "cannot read the slot map: " + taken.error().describe();
              });
  }

  Result<> take(const resp::Value& reply) {
    if (reply.is_error()) return fail(reply.text);
    if (reply.is_null())
      return fail("the source has no slot map; check that a dashboard is running with --slots");
    TRY(const SlotMap map, topology::parse_slot_map(reply.text));
    if (map.version <= version_) return {};
    for (const SlotMap::Group& group : map.groups) TRY_DO(watch(group));
    version_ = map.version;
    const auto is_gone = [&](const std::string& name) {
      return std::ranges::count(map.groups, name, &SlotMap::Group::name) == 0;
    };
    std::erase_if(groups_, [&](const auto& each) { return is_gone(each.first); });
    for (const ShardProgress& shard : context_.reader.known_shards())
      if (is_gone(shard.name)) context_.reader.drop(shard.name);
    return {};
  }

  Result<> watch(const SlotMap::Group& group) {
    const auto known = groups_.find(group.name);
    if (known != groups_.end() && known->second.url == group.url) return {};
    TRY(client::Deployment servers, client::parse_url(group.url));
    const auto follow = [&reader = context_.reader, name = group.name](const Address& primary) {
      reader.follow(name, primary);
    };
    groups_[group.name] = {group.url, std::make_unique<PrimaryWatch>(
                                          context_.env, group_at(std::move(servers)), follow)};
    return {};
  }

  const Context context_;
  Loop& loop_;
  PrimaryWatch seed_;
  ServerLine line_;
  std::map<std::string, Watched> groups_;
  std::uint64_t version_ = 0, turn_ = 0;
  std::string trouble_;
  TimerId timer_ = TimerId::none;
};

}  // namespace

std::unique_ptr<Source> watch_source(const Source::Context& context) {
  if (context.servers.slots != 0) return watch_sharded_groups(context);
  const bool has_sentinels = !context.servers.origins[0].sentinel_group.empty();
  return has_sentinels ? watch_group(context) : watch_cluster(context);
}

std::unique_ptr<Source> watch_group(const Source::Context& context) {
  return std::make_unique<GroupSource>(context);
}

std::unique_ptr<Source> watch_sharded_groups(const Source::Context& context) {
  return std::make_unique<ShardedSource>(context);
}

}  // namespace banyan::changes
