#include "protocols/cluster/extensions.h"

#include <algorithm>
#include <map>

#include "config/checks.h"

namespace banyan::cluster {
namespace {

constexpr std::size_t kExtensionHeadBytes = 8;
constexpr std::size_t kSecretBytes = 40;

enum class ExtensionType : std::uint16_t {
  hostname = 0,
  node_name = 1,
  forgotten = 2,
  shard = 3,
  client_ipv4 = 4,  // from here to `zone`: of Valkey. For Redis 8, this one is a secret.
  client_ipv6 = 5,
  client_port = 6,  // between our servers: the zone
  client_tls_port = 7,
  zone = 8,
  // Extensions of Banyan, sent only to Banyan servers.
  replica = 0x4259,     // its priority, and the node it takes its data from
  open_slots = 0x425a,  // to or from one node
  ended = 0x425b,       // nodes whose process has ended
  our_client_port = 0x425c,
  unsaved = 0x425d,  // a bitmap of slots
  copy = 0x425e,     // the age and the history of a replica's data
  floor = 0x425f,    // of a primary with primary-max-lag
  receivers_floor = 0x4260,
  left = 0x4268,  // a bitmap of slots
};

Result<> check_zone(Bytes) { return {}; }  // nodes.conf does not have it

struct LabelKind {
  ExtensionType type;
  std::string Labels::* label;
  Result<> (*check)(Bytes);
};
constexpr LabelKind kLabels[] = {
    {ExtensionType::hostname, &Labels::hostname, config::check_hostname},
    {ExtensionType::node_name, &Labels::node_name, config::check_node_name},
    {ExtensionType::client_ipv4, &Labels::client_ipv4, config::check_ipv4},
    {ExtensionType::client_ipv6, &Labels::client_ipv6, config::check_ipv6},
    {ExtensionType::zone, &Labels::zone, check_zone},
};

// By direction, and the node at the other end.
using OpenSlots = std::map<std::pair<NodeId, bool>, std::vector<Slot>>;
OpenSlots group(const std::vector<OpenSlot>& open_slots) {
  OpenSlots groups;
  for (const OpenSlot& open : open_slots)
    groups[{open.other, open.is_importing}].push_back(open.slot);
  return groups;
}

Result<> read_open_slots(Reader& data, std::vector<OpenSlot>& open_slots) {
  const auto other = data.id();
  const bool is_importing = data.number<std::uint16_t>() != 0;
  const std::size_t count = data.number<std::uint16_t>();
  if (!other || count * sizeof(Slot) > data.rest())
    return refuse("the list of open slots is truncated or has no valid node id");
  for (std::size_t i = 0; i < count; ++i) {
    const auto slot = data.number<Slot>();
    if (slot >= kClusterSlots) return refuse("the number of an open slot is out of range");
    open_slots.push_back({slot, is_importing, *other});
  }
  return {};
}

Result<> read_ended(Reader& data, std::vector<NodeId>& ended) {
  while (data.rest() > 0) {
    const auto id = data.id();
    if (!id) return refuse("the list of terminated nodes has an invalid node id");
    ended.push_back(*id);
  }
  return {};
}

bool is_special(const Gossip& gossip) {
  return gossip.priority != kPriorityDefault || !gossip.feeder.is_none();
}

void write_extension(Writer& out, ExtensionType type, Bytes data) {
  const std::size_t padded = (data.size() + 7) / 8 * 8;
  out.number(static_cast<std::uint32_t>(kExtensionHeadBytes + padded));
  out.number(static_cast<std::uint16_t>(type));
  out.number(std::uint16_t{0});
  out.padded(data, padded);
}

void write_port(Writer& out, ExtensionType type, std::uint16_t port) {
  if (port == 0) return;
  Writer data;
  data.number(port);
  write_extension(out, type, data.bytes());
}

void read_label(ExtensionType type, Bytes bytes, bool is_from_ours, Gossip& gossip) {
  Reader data(bytes);
  const bool may_be_port = bytes.size() == 8 && bytes.find_first_not_of('\0', 2) == Bytes::npos;
  if (type == ExtensionType::client_port && (is_from_ours || !may_be_port)) {
    gossip.labels.zone = data.word(data.rest());
  } else if (type == ExtensionType::client_port || type == ExtensionType::our_client_port) {
    gossip.labels.client_port = data.number<std::uint16_t>();
  } else if (type == ExtensionType::client_tls_port) {
    gossip.labels.client_tls_port = data.number<std::uint16_t>();
  } else if (type == ExtensionType::client_ipv4 && bytes.size() == kSecretBytes) {
    gossip.has_secret = true;
  } else if (const auto* kind = std::ranges::find(kLabels, type, &LabelKind::type);
             kind != std::end(kLabels)) {
    const Bytes text = data.word(data.rest());
    gossip.labels.*kind->label = kind->check(text) ? text : Bytes();
  }
}

}  // namespace

void write_extensions(Writer& out, const Gossip& gossip) {
  for (const auto& [type, label, check] : kLabels)
    if (const std::string& text = gossip.labels.*label; !text.empty())
      write_extension(
          out,
          type == ExtensionType::zone && gossip.has_our_numbers ? ExtensionType::client_port : type,
          Bytes(text.c_str(), text.size() + 1));
  write_port(out,
             gossip.has_our_numbers ? ExtensionType::our_client_port : ExtensionType::client_port,
             gossip.labels.client_port);
  write_port(out, ExtensionType::client_tls_port, gossip.labels.client_tls_port);
  for (const Forgotten& node : gossip.forgotten) {
    const std::uint64_t seconds = std::byteswap(node.seconds);
    write_extension(out, ExtensionType::forgotten,
                    node.id.str().append(reinterpret_cast<const char*>(&seconds), sizeof seconds));
  }
  if (!gossip.shard.is_none()) write_extension(out, ExtensionType::shard, gossip.shard.text());
  if (is_special(gossip)) {
    Writer data;
    data.number(static_cast<std::uint32_t>(gossip.priority));
    data.padded(gossip.feeder.text(), NodeId::kBytes);
    write_extension(out, ExtensionType::replica, data.bytes());
  }
  if (gossip.copy) {
    Writer data;
    data.number(gossip.copy->age_s);
    data.bytes(gossip.copy->history.text());
    write_extension(out, ExtensionType::copy, data.bytes());
  }
  if (gossip.floor)
    write_extension(out, ExtensionType::floor,
                    gossip.floor->replid.empty() ? "" : gossip.floor->text());
  if (gossip.receivers_floor != 0) {
    Writer data;
    data.number(gossip.receivers_floor);
    write_extension(out, ExtensionType::receivers_floor, data.bytes());
  }
  if (!gossip.ended.empty()) {
    Writer data;
    for (const NodeId& id : gossip.ended) data.bytes(id.text());
    write_extension(out, ExtensionType::ended, data.bytes());
  }
  if (!gossip.unsaved.empty()) write_extension(out, ExtensionType::unsaved, gossip.unsaved.bytes());
  if (!gossip.left.empty()) write_extension(out, ExtensionType::left, gossip.left.bytes());
  for (const auto& [end, slots] : group(gossip.open_slots)) {
    Writer data;
    data.bytes(end.first.text());
    data.number(std::uint16_t{end.second});
    data.number(static_cast<std::uint16_t>(slots.size()));
    for (const Slot slot : slots) data.number(slot);
    write_extension(out, ExtensionType::open_slots, data.bytes());
  }
}

std::uint16_t count_extensions(const Gossip& gossip) {
  const auto labels = std::ranges::count_if(
      kLabels, [&](const LabelKind& each) { return !(gossip.labels.*each.label).empty(); });
  return static_cast<std::uint16_t>(
      static_cast<std::size_t>(labels) + gossip.forgotten.size() +
      (gossip.labels.client_port != 0) + (gossip.labels.client_tls_port != 0) +
      !gossip.shard.is_none() + is_special(gossip) + !gossip.ended.empty() +
      !gossip.unsaved.empty() + !gossip.left.empty() + gossip.copy.has_value() +
      gossip.floor.has_value() + (gossip.receivers_floor != 0) + group(gossip.open_slots).size());
}

Result<> read_extension(Reader& in, bool is_from_ours, Gossip& gossip) {
  const auto length = in.number<std::uint32_t>();
  const auto type = ExtensionType{in.number<std::uint16_t>()};
  in.number<std::uint16_t>();
  if (length % 8 != 0 || length < kExtensionHeadBytes || length - kExtensionHeadBytes > in.rest())
    return refuse("an extension has an invalid length");
  const Bytes bytes = in.bytes(length - kExtensionHeadBytes);
  read_label(type, bytes, is_from_ours, gossip);
  gossip.has_our_numbers = is_from_ours;
  Reader data(bytes);
  if (type == ExtensionType::open_slots) return read_open_slots(data, gossip.open_slots);
  if (type == ExtensionType::ended) return read_ended(data, gossip.ended);
  if (type == ExtensionType::unsaved || type == ExtensionType::left) {
    if (bytes.size() != SlotSet::kBytes) return refuse("a set of slots has a wrong size");
    (type == ExtensionType::left ? gossip.left : gossip.unsaved) = SlotSet::from_bytes(bytes);
  }
  if (type == ExtensionType::copy) {
    const auto age_s = data.number<std::uint32_t>();
    const Bytes text = data.bytes(data.rest());
    if (auto history = quorum::History::parse(text.substr(0, text.find('\0'))))
      gossip.copy = CopyReport{*std::move(history), age_s};
  }
  if (type == ExtensionType::floor)
    gossip.floor =
        quorum::Position::parse(bytes.substr(0, bytes.find('\0'))).value_or(quorum::Position{});
  if (type == ExtensionType::receivers_floor) gossip.receivers_floor = data.number<std::uint64_t>();
  if (type == ExtensionType::replica) {
    gossip.priority = static_cast<int>(data.number<std::uint32_t>() & 0x7fffffff);
    const auto feeder = data.id(true);
    if (!feeder || !data.is_whole())
      return refuse("the replica extension is truncated or has an invalid node id");
    gossip.feeder = *feeder;
  }
  if (type != ExtensionType::forgotten && type != ExtensionType::shard) return {};
  const auto id = data.id();
  if (!id) return refuse("an extension has no valid node id");
  if (type == ExtensionType::shard) gossip.shard = *id;
  if (type == ExtensionType::forgotten)
    gossip.forgotten.push_back({*id, data.number<std::uint64_t>()});
  return data.is_whole() ? Result<>{} : refuse("an extension is too short for its type");
}

}  // namespace banyan::cluster
