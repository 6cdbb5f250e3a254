#include "protocols/cluster/nodes_conf.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/check.h"
#include "base/integer_text.h"
#include "base/number.h"

namespace banyan::cluster {
namespace {

struct FlagName {
  Bytes name;
  NodeFlag flag;
};
constexpr FlagName kFlags[] = {
    {"myself", kMyself},    {"master", kPrimary},        {"slave", kReplica},
    {"fail?", kSilent},     {"fail", kFailed},           {"handshake", kHandshake},
    {"noaddr", kNoAddress}, {"nofailover", kNoFailover},
};

std::vector<Bytes> split(Bytes text, char separator) {
  std::vector<Bytes> parts;
  for (;;) {
    const std::size_t end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == Bytes::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

Result<int> parse_port(Bytes text) {
  const auto port = parse_int(text);
  if (!port || *port < 0 || *port > 65535)
    return fail(fmt::format("'{}' is not a valid port", text));
  return static_cast<int>(*port);
}

Result<NodeId> parse_id(Bytes text) {
  const auto id = NodeId::parse(text);
  if (!id) return fail(fmt::format("'{}' is not a valid node id", text));
  return *id;
}

Result<Epoch> parse_epoch(Bytes text) {
  const auto epoch = quorum::parse_epoch(text);
  if (!epoch) return fail(fmt::format("'{}' is not a valid epoch", text));
  return *epoch;
}

Result<Slot> parse_slot(Bytes text) {
  const auto slot = parse_int(text);
  if (!slot || *slot < 0 || *slot >= kClusterSlots)
    return fail(fmt::format("'{}' is not a valid slot", text));
  return static_cast<Slot>(*slot);
}

// "<first>-<last>" or "<slot>".
Result<SlotSet::Range> parse_range(Bytes text) {
  const auto ends = split(text, '-');
  if (ends.size() > 2) return fail(fmt::format("'{}' is not a valid range of slots", text));
  TRY(const Slot first, parse_slot(ends.front()));
  TRY(const Slot last, parse_slot(ends.back()));
  return SlotSet::Range{first, last};
}

// "<host>:<port>@<bus port>"; files of Redis 3 have no bus port.
Result<> parse_address(Bytes text, KnownNode& node) {
  const std::size_t colon = text.rfind(':');
  if (colon == Bytes::npos) return fail("an address has no port");
  const auto ports = split(text.substr(colon + 1), '@');
  if (ports.size() > 2) return fail("an address has too many ports");
  node.address.host = text.substr(0, colon);
  if (node.address.host.size() > 46) return fail("a host is longer than 46 bytes");
  TRY(node.address.port, parse_port(ports[0]));
  node.address.bus_port = node.address.port + 10000;
  if (ports.size() < 2) return {};
  TRY(node.address.bus_port, parse_port(ports[1]));
  return {};
}

Result<> parse_extra(Bytes text, KnownNode& node) {
  const std::size_t equals = text.find('=');
  if (equals == Bytes::npos) return fail(fmt::format("'{}' has no value", text));
  const Bytes name = text.substr(0, equals), value = text.substr(equals + 1);
  if (name == "nodename") node.labels.node_name = value;
  if (name == "client-ipv4") node.labels.client_ipv4 = value;
  if (name == "client-ipv6") node.labels.client_ipv6 = value;
  if (name == "shard-id") {
    TRY(node.shard, parse_id(value));
  }
  if (name == "tls-port") {
    TRY(node.address.tls_port, parse_port(value));
  }
  if (name == "tcp-port") {  // then the port before it is that for TLS
    node.address.tls_port = node.address.port;
    TRY(node.address.port, parse_port(value));
  }
  return {};
}

Result<> parse_flags(Bytes text, KnownNode& node) {
  if (text == "noflags") return {};
  for (const Bytes name : split(text, ',')) {
    const auto found = std::ranges::find(kFlags, name, &FlagName::name);
    if (found == std::end(kFlags)) return fail(fmt::format("'{}' is not a known flag", name));
    node.flags |= found->flag;
  }
  return {};
}

class Parser {
 public:
  Result<Configuration> parse(Bytes text) {
    std::size_t number = 0;
    for (const Bytes raw : split(text, '\n')) {
      ++number;
      const Bytes line = trim(raw);
      if (line.empty()) continue;
      if (auto done = read(line); !done)
        return std::unexpected(std::move(done).error().in(fmt::format("line {}", number)));
    }
    if (!has_vars_) return fail("the file is incomplete: its last line, vars, is missing");
    TRY_DO(judge());
    return std::move(result_);
  }

 private:
  Result<> read(Bytes line) {
    std::vector<Bytes> words;
    for (const Bytes word : split(line, ' '))
      if (!word.empty()) words.push_back(word);
    return equals_ignoring_case(words[0], "vars") ? read_vars(words) : read_node(words);
  }

  Result<> read_vars(const std::vector<Bytes>& words) {
    if (words.size() % 2 == 0) return fail("a variable has no value");
    for (std::size_t i = 1; i < words.size(); i += 2) {
      if (equals_ignoring_case(words[i], "granted")) TRY_DO(read_grant(words[i + 1]));
      if (equals_ignoring_case(words[i], "feeder")) {
        TRY(result_.feeder, parse_id(words[i + 1]));
      }
      if (equals_ignoring_case(words[i], "succeeded")) TRY_DO(read_successors(words[i + 1]));
      if (equals_ignoring_case(words[i], "clientAddresses"))
        TRY_DO(read_client_addresses(words[i + 1]));
      if (equals_ignoring_case(words[i], "left")) TRY_DO(read_ranges(words[i + 1], result_.left));
      Epoch* epoch = equals_ignoring_case(words[i], "currentEpoch")    ? &result_.current_epoch
                     : equals_ignoring_case(words[i], "lastVoteEpoch") ? &result_.vote_epoch
                     : equals_ignoring_case(words[i], "wonEpoch")      ? &result_.won_epoch
                                                                       : nullptr;
      if (!epoch) continue;  // of a newer version
      TRY(*epoch, parse_epoch(words[i + 1]));
    }
    has_vars_ = true;
    return {};
  }

  // The `succeeded` list of the `vars` line, which comes after the nodes.
  Result<> read_successors(Bytes text) {
    for (const Bytes pair : split(text, ',')) {
      const auto ids = split(pair, '/');
      if (ids.size() != 2) return fail(fmt::format("'{}' is not a valid successor entry", pair));
      TRY(const NodeId id, parse_id(ids[0]));
      const auto node = std::ranges::find(result_.nodes, id, &KnownNode::id);
      if (node == result_.nodes.end()) return fail(fmt::format("'{}' is not a known node", ids[0]));
      TRY(const NodeId predecessor, parse_id(ids[1]));
      node->predecessors.push_back(predecessor);
    }
    return {};
  }

  Result<> read_client_addresses(Bytes text) {
    for (const Bytes entry : split(text, ',')) {
      const auto parts = split(entry, '/');
      const auto id = NodeId::parse(parts[0]);
      const auto node = std::ranges::find(result_.nodes, id, &KnownNode::id);
      if (parts.size() != 3 || node == result_.nodes.end())
        return fail(fmt::format("'{}' is not a valid entry of client addresses", entry));
      node->labels.client_ipv4 = parts[1];
      node->labels.client_ipv6 = parts[2];
    }
    return {};
  }

  Result<> read_ranges(Bytes text, SlotSet& slots) {
    for (const Bytes range : split(text, ',')) {
      TRY(const SlotSet::Range its, parse_range(range));
      slots.add(its);
    }
    return {};
  }

  Result<> read_grant(Bytes text) {
    const auto parts = split(text, '/');
    if (parts.size() != 3) return fail(fmt::format("'{}' is not a valid grant of slots", text));
    GrantedSlots grant;
    TRY(grant.to, parse_id(parts[0]));
    TRY(grant.epoch, parse_epoch(parts[1]));
    TRY_DO(read_ranges(parts[2], grant.slots));
    result_.grant = std::move(grant);
    return {};
  }

  Result<> read_node(const std::vector<Bytes>& words) {
    if (words.size() < 8) return fail("the line of a node needs at least eight fields");
    KnownNode node;
    TRY(node.id, parse_id(words[0]));
    if (result_.find(node.id)) return fail("the node is listed twice");
    const auto place = split(words[1], ',');
    TRY_DO(parse_address(place[0], node));
    if (place.size() > 1) node.labels.hostname = place[1];
    for (std::size_t i = 2; i < place.size(); ++i) TRY_DO(parse_extra(place[i], node));
    TRY_DO(parse_flags(words[2], node));
    if (words[3] != "-") {
      TRY(node.primary, parse_id(words[3]));
    }
    const auto ping = parse_int(words[4]), pong = parse_int(words[5]);
    if (!ping || !pong) return fail("the times of ping and pong are not numbers");
    node.ping_sent = *ping;
    node.pong_received = *pong;
    TRY(node.config_epoch, parse_epoch(words[6]));
    if (!node.primary.is_none()) node.config_epoch = {};
    node.is_connected = words[7] == "connected";
    for (std::size_t i = 8; i < words.size(); ++i) TRY_DO(read_slots(words[i], node));
    if ((node.flags & kHandshake) == 0) result_.nodes.push_back(std::move(node));
    return {};
  }

  Result<> read_slots(Bytes word, KnownNode& node) {
    if (word.starts_with('[')) return read_open_slot(word, node);
    TRY(const SlotSet::Range range, parse_range(word));
    for (std::size_t slot = range.first; slot <= range.last; ++slot) {
      if (owned_.has(static_cast<Slot>(slot)))
        return fail(fmt::format("slot {} has two owners", slot));
      owned_.add(static_cast<Slot>(slot));
      node.slots.add(static_cast<Slot>(slot));
    }
    return {};
  }

  // "[77->-<id>]" or "[77-<-<id>]".
  Result<> read_open_slot(Bytes word, const KnownNode& node) {
    const std::size_t dash = word.find('-');
    if (dash == Bytes::npos || word.size() != dash + 3 + NodeId::kBytes + 1 ||
        word[dash + 2] != '-' || !word.ends_with(']'))
      return fail(fmt::format("'{}' is not a valid migrating or importing slot", word));
    if ((node.flags & kMyself) == 0)
      return fail("only the line of 'myself' may have migrating or importing slots");
    OpenSlot open;
    TRY(open.slot, parse_slot(word.substr(1, dash - 1)));
    TRY(open.other, parse_id(word.substr(dash + 3, NodeId::kBytes)));
    open.is_importing = word[dash + 1] == '<';
    if (!open.is_importing && word[dash + 1] != '>')
      return fail("a slot is marked as neither migrating nor importing");
    if (!open_.insert(open.slot).second)
      return fail(fmt::format("slot {} is marked as migrating or importing twice", open.slot));
    result_.open_slots.push_back(open);
    return {};
  }

  Result<> judge() {
    const auto is_myself = [](const KnownNode& node) { return (node.flags & kMyself) != 0; };
    if (std::ranges::count_if(result_.nodes, is_myself) != 1)
      return fail("exactly one node must have the flag 'myself'");
    const KnownNode& self = result_.myself();
    const bool is_primary = (self.flags & kPrimary) != 0, is_replica = (self.flags & kReplica) != 0;
    if (is_primary == is_replica)
      return fail("'myself' must have either the flag 'master' or the flag 'slave'");
    if (is_replica == self.primary.is_none())
      return fail("a replica must name its primary, and a primary must not name one");
    if (self.primary == self.id) return fail("'myself' is listed as its own primary");
    if (result_.grant) {
      bool are_mine = !result_.grant->slots.empty();
      result_.grant->slots.for_each([&](Slot slot) { are_mine &= self.slots.has(slot); });
      if (!are_mine) return fail("'myself' grants slots that it does not own");
    }
    // If the file was edited by hand, its epoch may be too low: it must not fall behind what was
    // sent.
    for (const KnownNode& node : result_.nodes)
      result_.current_epoch = std::max(result_.current_epoch, node.config_epoch);
    result_.current_epoch = std::max(result_.current_epoch, result_.vote_epoch);
    if (result_.grant)
      result_.current_epoch = std::max(result_.current_epoch, result_.grant->epoch);
    return {};
  }

  Configuration result_;
  SlotSet owned_;
  std::set<Slot> open_;
  bool has_vars_ = false;
};

std::string write_ranges(const SlotSet& slots, char separator) {
  std::string text;
  for (const auto [first, last] : slots.ranges()) {
    if (!text.empty()) text += separator;
    IntegerText room;
    text.append(room, write_int(room, first));
    if (first != last) text.append(1, '-').append(room, write_int(room, last));
  }
  return text;
}

std::string write_flags(const KnownNode& node) {
  std::string text;
  for (const FlagName& each : kFlags)
    if ((node.flags & each.flag) != 0) text.append(text.empty() ? "" : ",").append(each.name);
  return text.empty() ? "noflags" : text;
}

std::string write_extras(const KnownNode& node) {
  std::string text = node.labels.hostname.empty() ? "," : "";
  text += fmt::format(",tls-port={}", node.address.tls_port);
  const auto extra = [&](const char* name, const std::string& value) {
    if (!value.empty()) text += fmt::format(",{}={}", name, value);
  };
  extra("nodename", node.labels.node_name);
  if (!node.shard.is_none()) text += fmt::format(",shard-id={}", node.shard.text());
  return text;
}

std::string write_node(const Configuration& all, const KnownNode& node, bool has_extras) {
  const KnownNode* primary = all.find(node.primary);
  const Epoch epoch = primary ? primary->config_epoch : node.config_epoch;
  std::string text = fmt::format(
      "{} {}:{}@{}{}{}{} {} {} {} {} {} {}", node.id.text(), node.address.host, node.address.port,
      node.address.bus_port, node.labels.hostname.empty() ? "" : ",", node.labels.hostname,
      has_extras ? write_extras(node) : "", write_flags(node),
      node.primary.is_none() ? "-" : node.primary.text(), node.ping_sent, node.pong_received,
      number(epoch), node.is_connected ? "connected" : "disconnected");
  if (!node.slots.empty()) text += ' ' + write_ranges(node.slots, ' ');
  if ((node.flags & kMyself) == 0) return text;
  for (const OpenSlot& open : all.open_slots)
    text += fmt::format(" [{}-{}-{}]", open.slot, open.is_importing ? '<' : '>', open.other.text());
  return text;
}

}  // namespace

const KnownNode* Configuration::find(const NodeId& id) const {
  const auto found = std::ranges::find(nodes, id, &KnownNode::id);
  return found == nodes.end() ? nullptr : &*found;
}

const KnownNode& Configuration::myself() const {
  const auto found = std::ranges::find_if(
      nodes, [](const KnownNode& node) { return (node.flags & kMyself) != 0; });
  CHECK(found != nodes.end());
  return *found;
}

Result<Configuration> parse_nodes(Bytes text) { return Parser().parse(text); }

std::string write_nodes(const Configuration& configuration) {
  std::string text;
  for (const KnownNode& node : configuration.nodes)
    if ((node.flags & kHandshake) == 0) text += write_node(configuration, node, true) + '\n';
  text += fmt::format("vars currentEpoch {} lastVoteEpoch {}", number(configuration.current_epoch),
                      number(configuration.vote_epoch));
  const char* before = " succeeded ";
  for (const KnownNode& node : configuration.nodes) {
    if ((node.flags & kHandshake) != 0) continue;
    for (const NodeId& old : node.predecessors)
      text += fmt::format("{}{}/{}", std::exchange(before, ","), node.id.text(), old.text());
  }
  before = " clientAddresses ";
  for (const KnownNode& node : configuration.nodes) {
    const Labels& labels = node.labels;
    if ((node.flags & kHandshake) != 0 || (labels.client_ipv4 + labels.client_ipv6).empty())
      continue;
    text += fmt::format("{}{}/{}/{}", std::exchange(before, ","), node.id.text(),
                        labels.client_ipv4, labels.client_ipv6);
  }
  if (const auto& grant = configuration.grant)
    text += fmt::format(" granted {}/{}/{}", grant->to.text(), number(grant->epoch),
                        write_ranges(grant->slots, ','));
  if (!configuration.left.empty()) text += " left " + write_ranges(configuration.left, ',');
  if (!configuration.feeder.is_none()) text += " feeder " + configuration.feeder.str();
  if (configuration.won_epoch != Epoch{})
    text += fmt::format(" wonEpoch {}", number(configuration.won_epoch));
  text += '\n';
  return text;
}

std::string describe_node(const Configuration& configuration, const KnownNode& node) {
  return write_node(configuration, node, false);
}

}  // namespace banyan::cluster
