#include "sim/worlds/clients/client_servers.h"

#include <algorithm>
#include <array>

#include <fmt/core.h>

#include "base/number.h"
#include "topology/placement.h"

namespace banyan::sim {
namespace {

std::string bulk(Bytes text) { return fmt::format("${}\r\n{}\r\n", text.size(), text); }

std::string list(std::initializer_list<std::string> items) {
  std::string out = fmt::format("*{}\r\n", items.size());
  for (const std::string& item : items) out += item;
  return out;
}

std::uint64_t number_of(Bytes key) {
  return parse_unsigned(key.substr(key.find(':') + 1)).value_or(0);
}

std::string endpoint(NodeId node) { return fmt::format("{}:{}", ip_of(node), ClientServer::kPort); }

}  // namespace

struct ClientServer::Session final : StreamHandler {
  Session(ClientServer& of, std::unique_ptr<Stream> s) : server(of), stream(std::move(s)) {}

  void on_readable() override {
    std::array<char, 4096> chunk;
    const IoResult got = stream->read(chunk.data(), chunk.size());
    if (got.status == IoResult::Status::would_block) return;
    if (got.status != IoResult::Status::ok) return server.drop(*this);
    unread.append(chunk.data(), got.count);
    Words words;
    Bytes rest = unread;
    while (!rest.empty()) {
      words.clear();
      if (parser.parse(rest, {}, words) != resp::RequestParser::Outcome::command) break;
      if (!words.empty()) unsent += server.answer(*this, words);
      rest.remove_prefix(parser.consumed());
    }
    unread.erase(0, unread.size() - rest.size());
    flush();
  }
  void on_writable() override { flush(); }
  void flush() {
    while (!unsent.empty()) {
      const IoResult sent = stream->write(unsent);
      if (sent.status != IoResult::Status::ok) break;
      unsent.erase(0, sent.count);
    }
    stream->watch_writable(!unsent.empty());
  }

  ClientServer& server;
  std::unique_ptr<Stream> stream;
  resp::RequestParser parser;
  std::string unread, unsent;
  bool asks = false;  // the last command was ASKING
  bool reads_replica = false;
};

const Truth::State& Truth::as_of(Instant when) const {
  for (auto state = states_.rbegin(); state != states_.rend(); ++state)
    if (state->since <= when) return state->state;
  return states_.front().state;
}

std::size_t Truth::position_at(Instant when) const {
  return static_cast<std::size_t>(std::ranges::upper_bound(ran_at, when) - ran_at.begin());
}

Instant Truth::led_until(NodeId node) const {
  Instant until = world_.now();
  for (auto state = states_.rbegin(); state != states_.rend(); until = (state++)->since)
    for (const Group& group : state->state.groups)
      if (group.primary == node) return until;
  return {};
}

void Truth::change(State state) {
  states_.push_back({world_.now(), std::move(state)});
  if (states_.size() > 64) states_.pop_front();
}

ClientServer::ClientServer(Env& env, Truth& truth, const Habits& habits)
    : env_(env),
      truth_(truth),
      habits_(habits),
      ready_at_(truth.world().now() + Duration(truth.world().rng().between(0, 200'000))) {
  auto listening = env.main_loop().listen(
      {.host = "*", .port = kPort, .path = {}}, {}, [this](std::unique_ptr<Stream> stream) {
        Session& session = sessions_.emplace_back(*this, std::move(stream));
        session.stream->attach(env_.main_loop(), session);
      });
  if (listening) listener_ = *std::move(listening);
}

ClientServer::~ClientServer() = default;

void ClientServer::drop(Session& session) {
  sessions_.remove_if([&](const Session& each) { return &each == &session; });
}

const Truth::State& ClientServer::heard() const {
  return truth_.as_of(truth_.world().now() - habits_.lag);
}

std::size_t ClientServer::own_group() const {
  const auto& groups = truth_.now().groups;
  for (std::size_t i = 0; i < groups.size(); ++i)
    if (std::ranges::find(groups[i].members, habits_.id) != groups[i].members.end()) return i;
  return std::string::npos;
}

std::string ClientServer::answer(Session& session, const Words& words) {
  const Bytes name = words[0];
  const bool asks = std::exchange(session.asks, false);
  if (name == "PING") return "+PONG\r\n";
  if (name == "READONLY" || name == "READWRITE") {
    session.reads_replica = name == "READONLY";
    return "+OK\r\n";
  }
  if (name == "SUBSCRIBE") return list({bulk("subscribe"), bulk(words[1]), ":1\r\n"});
  if (name == "SENTINEL") return answer_sentinel(words);
  if (name == "ROLE") return role();
  if (name == "CLUSTER") return slots();
  if (name == "ASKING") {
    session.asks = true;
    return "+OK\r\n";
  }
  session.asks = asks;
  std::string reply = answer_data(session, words);
  session.asks = false;
  return reply;
}

std::size_t ClientServer::position() const {
  return truth_.position_at(
      std::max(truth_.led_until(habits_.id), truth_.world().now() - habits_.lag));
}

std::string ClientServer::role() const {
  const Truth::Group& group = truth_.now().groups[own_group()];
  const std::string offset = fmt::format(":{}\r\n", position());
  if (group.primary == habits_.id) return list({bulk("master"), offset, "*0\r\n"});
  return list({bulk("slave"), bulk(ip_of(group.primary)), fmt::format(":{}\r\n", kPort),
               bulk("connected"), offset});
}

// Sentinels watch the only group there is.
std::string ClientServer::answer_sentinel(const Words& words) const {
  const Truth::Group& group = heard().groups[0];
  const std::string port = std::to_string(kPort);
  if (words[1] == "GET-MASTER-ADDR-BY-NAME") return list({bulk(ip_of(group.primary)), bulk(port)});
  if (words[1] == "MASTER") return list({bulk("config-epoch"), bulk(std::to_string(group.epoch))});
  std::string out = fmt::format("*{}\r\n", group.members.size() - 1);
  for (const NodeId member : group.members)
    if (member != group.primary)
      out += list({bulk("ip"), bulk(ip_of(member)), bulk("port"), bulk(port)});
  return out;
}

std::string ClientServer::slots() const {
  const Truth::State& state = heard();
  std::string out;
  std::size_t ranges = 0;
  for (std::size_t first = 0, last = 0; first < state.owners.size(); first = last + 1) {
    last = first;
    while (last + 1 < state.owners.size() && state.owners[last + 1] == state.owners[first]) ++last;
    const Truth::Group& group = state.groups[state.owners[first]];
    const auto node = [](NodeId id) {
      return list({bulk(ip_of(id)), fmt::format(":{}\r\n", kPort), bulk("id")});
    };
    out += fmt::format("*{}\r\n:{}\r\n:{}\r\n{}", 2 + group.members.size(), first, last,
                       node(group.primary));
    for (const NodeId member : group.members)
      if (member != group.primary) out += node(member);
    ++ranges;
  }
  return fmt::format("*{}\r\n{}", ranges, out);
}

std::optional<std::string> ClientServer::redirect(const Session& session, const Words& words,
                                                  std::uint64_t number) const {
  const Truth::State& state = truth_.now();
  if (state.owners.empty()) return std::nullopt;
  const std::size_t slot = topology::cluster_slot(words[1]), own = own_group();
  const bool leads = state.groups[own].primary == habits_.id;
  const auto target = state.targets.find(slot);
  if (leads && target != state.targets.end() && target->second == own && session.asks)
    return std::nullopt;
  if (leads && state.owners[slot] == own) {
    // Every second key has already been moved.
    if (target == state.targets.end() || number % 2 == 0) return std::nullopt;
    return fmt::format("-ASK {} {}\r\n", slot, endpoint(state.groups[target->second].primary));
  }
  if (state.owners[slot] == own && session.reads_replica && words[0].ends_with("GET"))
    return std::nullopt;
  const Truth::State& known = heard();
  const NodeId owner = known.groups[known.owners[slot]].primary;
  if (owner == habits_.id) return "-CLUSTERDOWN Hash slot not served\r\n";  // it has lost the slot
  return fmt::format("-MOVED {} {}\r\n", slot, endpoint(owner));
}

// "GET {tag}:number", "SET {tag}:number value", and MGET and MSET of such keys.
std::string ClientServer::answer_data(Session& session, const Words& words) {
  const bool is_write = words[0].ends_with("SET");
  const std::size_t step = is_write ? 2 : 1;
  for (std::size_t at = 1; at < words.size() && !truth_.now().owners.empty(); at += step)
    if (topology::cluster_slot(words[at]) != topology::cluster_slot(words[1]))
      return "-CROSSSLOT Keys in request don't hash to the same slot\r\n";
  World& world = truth_.world();
  if (world.now() < ready_at_) return "-LOADING the data\r\n";
  if (const auto elsewhere = redirect(session, words, number_of(words.at(1)))) return *elsewhere;
  if (is_write && truth_.now().groups[own_group()].primary != habits_.id)
    return "-READONLY You can't write against a read only replica.\r\n";
  if (world.rng().chance(habits_.refusal)) {
    const bool is_first = world.rng().chance(0.5);
    if (truth_.now().owners.empty())
      return is_first ? "-LOADING again\r\n" : "-MASTERDOWN for a moment\r\n";
    return is_first ? "-TRYAGAIN later\r\n" : "-CLUSTERDOWN for a moment\r\n";
  }
  std::string values;
  for (std::size_t at = 1; at < words.size(); at += step)
    values += run(number_of(words[at]), is_write);
  if (words[0] == "MSET") return "+OK\r\n";
  return words[0] == "MGET" ? fmt::format("*{}\r\n{}", words.size() - 1, values) : values;
}

std::string ClientServer::run(std::uint64_t number, bool is_write) {
  if (is_write) {
    ++truth_.runs[number];
    truth_.order.push_back(number);
    truth_.ran_at.push_back(truth_.world().now());
  } else if (truth_.runs.contains(number)) {
    const auto written = std::ranges::find(truth_.order, number) - truth_.order.begin();
    if (position() <= static_cast<std::size_t>(written)) return bulk("absent");
  }
  return bulk(std::to_string(number));
}

}  // namespace banyan::sim
