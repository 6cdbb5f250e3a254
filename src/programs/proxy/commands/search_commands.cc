#include "programs/proxy/commands/search_commands.h"

#include "programs/proxy/core/forwarding.h"
#include "resp/reply_parser.h"
#include "search/coordinator/errand.h"
#include "search/coordinator/rights.h"

namespace banyan::proxy {
namespace {

// The servers apply their search-timeout. This limits the wait for one that cannot be reached.
constexpr Duration kSearchTimeoutMax = 30s;

template <class Write>
std::string encode_for(int protocol, const Write& write) {
  resp::Output output;
  resp::ReplyWriter reply(output, protocol == 3 ? resp::Protocol::resp3 : resp::Protocol::resp2);
  write(reply);
  return output.text();
}

// Passes one reply on as a value, and then destroys itself.
class ShardAnswer final : public client::Answer {
 public:
  using OnReply = std::move_only_function<void(const Result<resp::Value>&)>;
  explicit ShardAnswer(OnReply on_reply) : on_reply_(std::move(on_reply)) {}

  void on_reply(Bytes reply) override {
    const std::unique_ptr<ShardAnswer> self(this);
    std::vector<resp::Value> values;
    const Result<> parsed = resp::ReplyParser({.bulk_max = SIZE_MAX / 2}).feed(reply, values);
    if (!parsed) return on_reply_(std::unexpected(parsed.error()));
    Result<resp::Value> answer;
    *answer = std::move(values.at(0));
    on_reply_(answer);
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<ShardAnswer> self(this);
    on_reply_(std::unexpected(failure.error));
  }

 private:
  OnReply on_reply_;
};

class ProxyErrand final : public search::Errand {
 public:
  ProxyErrand(const Call& call, search::Coordinator::Settings settings, PendingReply& pending)
      : Errand(call.client.worker().loop(), {call.words().begin(), call.words().end()},
               std::move(settings), &call.client.login().backend().searches),
        worker_(call.client.worker()),
        backend_(call.client.login().backend()),
        pending_(pending),
        user_(call.client.login().user()),
        protocol_(call.protocol()) {
    ++backend_.sessions;  // keeps the router, even if the client leaves
  }

 private:
  search::Layout find_layout() override {
    client::Router& router = backend_.router;
    const client::SlotMapFollower* const follower = router.discovery().slot_map();
    const topology::SlotMap* const map = follower == nullptr ? nullptr : &follower->map();
    search::Layout layout{router.is_cluster() ? kClusterSlots : router.deployment().slots,
                          map == nullptr ? 0 : map->version};
    places_ = router.has_one_group() ? std::vector<client::Place>{0}
              : router.is_cluster()  ? router.all_places()
                                     : router.group_places();
    if (map != nullptr && map->version == 0) places_.clear();
    // Any command makes the router ask for the slots.
    if (places_.empty()) start_command(client::kAnywhere, {"PING"}, 1s, [](const auto&) {});
    for (const client::Place place : places_) {
      const std::optional<Address> primary = router.primary_at(place);
      search::Layout::Shard& shard = layout.shards.emplace_back(search::Layout::Shard{
          primary ? primary->to_string() : fmt::format("group {}", router.group_at(place) + 1)});
      for (std::uint32_t slot = 0; map != nullptr && slot < map->slots(); ++slot)
        shard.slots[slot] =
            router.find_group(slot) == router.find_group(place) && !map->closed[slot];
    }
    return layout;
  }

  void send(std::size_t shard, const search::Words& words, Duration patience,
            OnReply on_reply) override {
    start_command(places_[shard], words, patience, std::move(on_reply));
  }

  void start_command(client::Place place, const search::Words& words, Duration patience,
                     OnReply on_reply) {
    client::Command command = client::make_command(backend_.router, search::views_of(words),
                                                   {.timeout = patience, .is_alone = true});
    command.place = place;
    command.is_part = true;
    backend_.router.start(std::move(command), *new ShardAnswer(std::move(on_reply)));
    backend_.router.flush();
  }

  void answer(search::Coordinator& coordinator) override {
    const Instant now = worker_.loop().now();
    --backend_.sessions;
    backend_.unused_since = now;
    pending_.on_reply(encode_for(protocol_, [&](resp::ReplyWriter& reply) {
      coordinator.write_answer(reply, *worker_.common().cursors, user_, now);
    }));
  }

  WorkerContext& worker_;
  Backend& backend_;
  PendingReply& pending_;
  const std::string user_;
  const int protocol_;
  std::vector<client::Place> places_;
};

// Passes a search on to the one server that can answer it, when its turn has come.
class PlainSearch final : public client::Answer {
 public:
  PlainSearch(const Call& call, PendingReply& pending)
      : loop_(call.client.worker().loop()),
        backend_(call.client.login().backend()),
        pending_(pending),
        facts_(*call.request.facts),
        words_(call.words().begin(), call.words().end()),
        options_(call_options(call.client, call.request)),
        deadline_(loop_.now() + options_.timeout) {
    options_.is_alone = true;
    options_.encoded = {};
    ++backend_.sessions;  // keeps the router, even if the client leaves
  }

  // The object destroys itself after the reply.
  void start() {
    if (search::Turns::Turn turn = backend_.searches.try_take()) return send(std::move(turn));
    backend_.searches.wait(options_.timeout, [this](search::Turns::Turn turn) {
      if (turn == nullptr || !pending_.is_awaited())
        return on_reply(fmt::format("-{}\r\n", search::Turns::kRefusal));
      client::Router& router = backend_.router;
      send(std::move(turn));
      router.flush();
    });
  }

 private:
  void send(search::Turns::Turn turn) {
    turn_ = std::move(turn);
    options_.timeout = std::max<Duration>(deadline_ - loop_.now(), 1ms);
    client::run_command(backend_.router, &facts_, search::views_of(words_), options_, *this);
  }
  void on_reply(Bytes reply) override { end().on_reply(reply); }
  void on_failure(const client::Failure& failure) override { end().on_failure(failure); }
  PendingReply& end() {
    const std::unique_ptr<PlainSearch> self(this);
    --backend_.sessions;
    backend_.unused_since = loop_.now();
    return pending_;
  }

  Loop& loop_;
  Backend& backend_;
  PendingReply& pending_;
  const client::CommandFacts& facts_;
  const search::Words words_;
  client::CallOptions options_;
  const Instant deadline_;
  search::Turns::Turn turn_;
};

std::shared_ptr<const users::User> limited_user_of(Client& client) {
  const Guard* const guard = client.login().guard();
  if (guard == nullptr || guard->user() == nullptr) return nullptr;
  const auto reads_all = [](const users::Selector& each) {
    return each.allows_prefix("", commands::KeyUse::reads | commands::KeyUse::writes);
  };
  return std::ranges::all_of(guard->user()->rights().selectors(), reads_all) ? nullptr
                                                                             : guard->shared_user();
}

void coordinate_search(const Call& call) {
  Client& client = call.client;
  search::Coordinator::Settings settings{
      std::min(request_timeout(client.login()), kSearchTimeoutMax),
      client.worker().common().search_account,
      [](const search::Definition&, bool) { return Result<>(); }};
  settings.protocol = call.protocol() == 3 ? resp::Protocol::resp3 : resp::Protocol::resp2;
  if (const auto user = limited_user_of(client)) {
    const commands::Found command =
        client.worker().common().user_file->registry().resolve(call.words());
    settings.permit = search::permit_for(user, command, call.words(), 0);
    settings.key_permit = search::key_permit_for(user, command, 0);
  }
  PendingReply& pending = begin_server_call(client, call.request, call.request.raw.size());
  follow_write(client, pending, call.request.facts);
  client.replies().hold_up_later_requests();
  std::make_shared<ProxyErrand>(call, std::move(settings), pending)->start();
}

}  // namespace

bool needs_coordinator(Client& client) {
  return !client::reaches_all_keys(client.login().router()) || limited_user_of(client) != nullptr;
}

void run_search_command(const Call& call) {
  Client& client = call.client;
  const client::CommandFacts& facts = *call.request.facts;
  if (!client::has_right_arity(facts, call.words().size())) return call.reply_arity(facts.name);
  // The server would check the inner command for the proxy's own user.
  const bool hides_command = facts.name.ends_with("._part") && client.login().guard() != nullptr &&
                             client.login().guard()->user() != nullptr &&
                             !client.login().guard()->user()->rights().is_unlimited();
  if (!needs_coordinator(client) && !hides_command) {
    PendingReply& pending = begin_server_call(client, call.request, call.request.raw.size());
    follow_write(client, pending, &facts);
    client.replies().hold_up_later_requests();
    (new PlainSearch(call, pending))->start();
  } else if (facts.name.contains("._") && facts.name != "ft._list") {
    call.reply_error(
        fmt::format("ERR {} needs a connection to a server, not to a proxy", upper(facts.name)));
  } else if (facts.name.starts_with("ft.cursor")) {
    call.reply(encode_for(call.protocol(), [&](resp::ReplyWriter& reply) {
      const Result<> done = client.worker().common().cursors->run(
          reply, call.words(), client.login().user(), client.worker().loop().now());
      if (!done) reply.error(done.error());
    }));
  } else {
    coordinate_search(call);
  }
}

}  // namespace banyan::proxy
