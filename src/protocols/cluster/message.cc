#include "protocols/cluster/message.h"

#include <algorithm>
#include <limits>

#include "base/check.h"
#include "base/overloaded.h"
#include "protocols/cluster/extensions.h"
#include "protocols/cluster/packed.h"

namespace banyan::cluster {
namespace {

constexpr Bytes kSignature = "RCmb";
constexpr std::uint16_t kVersion = 1;
constexpr std::size_t kHostBytes = 46;
constexpr std::size_t kUnusedBytes = 11;
constexpr Bytes kUnpacks = "By";  // where Redis has zeros
constexpr std::size_t kGossipBytes = 104;
// In the order of their bits, from the lowest.
constexpr std::array kMarkBits = {&Marks::watches,   &Marks::suspects,  &Marks::has_vanished,
                                  &Marks::disowns,   &Marks::is_deputy, &Marks::has_restarted,
                                  &Marks::is_behind, &Marks::inherits};

bool has_gossip(MessageType type) {
  return type == MessageType::ping || type == MessageType::pong || type == MessageType::meet;
}

// ---- Writing.
std::uint8_t to_bits(const Marks& marks) {
  unsigned bits = 0;
  for (std::size_t i = 0; i < kMarkBits.size(); ++i) bits |= marks.*kMarkBits[i] ? 1U << i : 0U;
  return static_cast<std::uint8_t>(bits);
}

void write_body(Writer& out, const Gossip& gossip) {
  for (const GossipEntry& entry : gossip.entries) {
    out.padded(entry.id.text(), NodeId::kBytes);
    out.number(entry.ping_sent_s);
    out.number(entry.pong_received_s);
    out.padded(entry.address.host, kHostBytes);
    out.port(entry.address.port);
    out.port(entry.address.bus_port);
    out.number(entry.flags);
    out.port(entry.address.tls_port);
    out.number(std::uint16_t{0});
  }
  write_extensions(out, gossip);
}

void write_body(Writer& out, const Failure& failure) { out.bytes(failure.id.text()); }

void write_body(Writer& out, const Publication& publication) {
  out.number(static_cast<std::uint32_t>(publication.channel.size()));
  out.number(static_cast<std::uint32_t>(publication.message.size()));
  out.bytes(publication.channel);
  out.bytes(publication.message);
}

void write_body(Writer& out, const Ownership& ownership) {
  out.number(number(ownership.config_epoch));
  out.bytes(ownership.id.text());
  out.bytes(ownership.slots.bytes());
}

void write_body(Writer& out, const ModuleData& data) {
  out.number(std::byteswap(data.module));  // as it is: an id, not a number
  out.number(static_cast<std::uint32_t>(data.data.size()));
  out.number(data.type);
  out.bytes(data.data);
}

// ---- Reading.
Marks to_marks(unsigned bits) {
  Marks marks;
  for (std::size_t i = 0; i < kMarkBits.size(); ++i) marks.*kMarkBits[i] = (bits >> i & 1U) != 0;
  return marks;
}

Result<Gossip> read_gossip(Reader& in, std::size_t count, std::size_t extensions,
                           bool is_from_ours) {
  Gossip gossip;
  if (count * kGossipBytes > in.rest())
    return refuse("the message is too short for its gossip entries");
  gossip.entries.reserve(count);
  for (; count > 0; --count) {
    const auto id = in.id();
    if (!id) return refuse("a gossip entry has no valid node id");
    GossipEntry& entry = gossip.entries.emplace_back(GossipEntry{.id = *id});
    entry.ping_sent_s = in.number<std::uint32_t>();
    entry.pong_received_s = in.number<std::uint32_t>();
    entry.address.host = in.word(kHostBytes);
    entry.address.port = in.port();
    entry.address.bus_port = in.port();
    entry.flags = in.number<std::uint16_t>();
    entry.address.tls_port = in.port();
    in.number<std::uint16_t>();
  }
  for (; extensions > 0; --extensions) TRY_DO(read_extension(in, is_from_ours, gossip));
  std::ranges::sort(gossip.open_slots);
  return gossip;
}

Result<Publication> read_publication(Reader& in) {
  const std::size_t channel = in.number<std::uint32_t>(), message = in.number<std::uint32_t>();
  if (channel + message != in.rest())
    return refuse("the lengths in a PUBLISH message do not match its size");
  return Publication{std::string(in.bytes(channel)), std::string(in.bytes(message))};
}

Result<Ownership> read_ownership(Reader& in) {
  const auto epoch = in.epoch();
  const auto id = in.id();
  const Bytes slots = in.bytes(SlotSet::kBytes);
  if (!epoch || !id || !in.is_whole())
    return refuse("an UPDATE message is truncated or has an invalid epoch or node id");
  return Ownership{*epoch, *id, SlotSet::from_bytes(slots)};
}

Result<ModuleData> read_module(Reader& in) {
  ModuleData data;
  data.module = std::byteswap(in.number<std::uint64_t>());
  const auto length = in.number<std::uint32_t>();
  data.type = in.number<std::uint8_t>();
  data.data = in.bytes(length);
  return data;
}

Result<> read_body(Reader& in, std::size_t count, std::size_t extensions, Message& message) {
  const auto put = [&](auto&& result) -> Result<> {
    TRY(message.body, std::forward<decltype(result)>(result));
    return {};
  };
  switch (message.header.type) {
    case MessageType::ping:
    case MessageType::pong:
    case MessageType::meet:
      return put(read_gossip(in, count, extensions, message.header.unpacks));
    case MessageType::fail: {
      const auto id = in.id();
      if (!id) return refuse("a FAIL message has no valid node id");
      message.body = Failure{*id};
      return {};
    }
    case MessageType::publish:
    case MessageType::publish_shard:
      return put(read_publication(in));
    case MessageType::vote_request:
    case MessageType::vote:
    case MessageType::handover:
      return {};
    case MessageType::update:
      return put(read_ownership(in));
    case MessageType::module:
      return put(read_module(in));
  }
  return refuse("the message type is unknown");
}

}  // namespace

Result<std::size_t> frame_bytes(Bytes start) {
  CHECK(start.size() >= kFrameStartBytes);
  Reader in(start);
  const Bytes signature = in.bytes(kSignature.size());
  const bool is_packed = signature == kPackedSignature;
  if (signature != kSignature && !is_packed)
    return refuse("the message does not begin with the cluster bus signature");
  const std::size_t length = in.number<std::uint32_t>();
  if (length < (is_packed ? kPackedHeaderBytes : kHeaderBytes))
    return refuse("the message is shorter than its header");
  return length;
}

Result<Message> decode(Bytes frame) {
  if (frame.starts_with(kPackedSignature) && frame.size() >= kPackedHeaderBytes) {
    TRY(const std::string unpacked, unpack(frame));
    return unpacked.starts_with(kSignature)
               ? decode(unpacked)
               : refuse("a compressed message does not contain a plain message");
  }
  if (frame.size() < kHeaderBytes) return refuse("the message is shorter than its header");
  TRY(const std::size_t length, frame_bytes(frame));
  if (length != frame.size())
    return refuse("the message size differs from the length in its header");
  Reader in(frame.substr(kFrameStartBytes));
  if (in.number<std::uint16_t>() != kVersion)
    return refuse("the message has an unsupported protocol version");
  Message message;
  Header& header = message.header;
  header.address.port = in.port();
  header.type = MessageType{in.number<std::uint16_t>()};
  const std::size_t count = in.number<std::uint16_t>();
  const auto current_epoch = in.epoch(), config_epoch = in.epoch();
  header.offset = in.number<std::uint64_t>();
  const auto sender = in.id();
  header.slots = SlotSet::from_bytes(in.bytes(SlotSet::kBytes));
  const auto primary = in.id(true);
  if (!current_epoch || !config_epoch)
    return refuse("an epoch in the message header is out of range");
  if (!sender || !primary) return refuse("the id of the sender or of its primary is invalid");
  header.current_epoch = *current_epoch;
  header.config_epoch = *config_epoch;
  header.sender = *sender;
  header.primary = *primary;
  header.address.host = in.word(kHostBytes);
  const std::size_t extensions = in.number<std::uint16_t>();
  in.bytes(kUnusedBytes);
  const auto marks = in.number<std::uint8_t>();
  const auto won_epoch = in.epoch();
  const auto statement = in.number<std::uint64_t>();
  header.unpacks = in.bytes(kUnpacks.size()) == kUnpacks;
  if (header.unpacks && won_epoch) {  // else these bytes are of another meaning
    header.won_epoch = *won_epoch;
    header.statement = statement;
    header.marks = to_marks(marks);
  }
  header.address.tls_port = in.port();
  header.address.bus_port = in.port();
  header.flags = in.number<std::uint16_t>();
  header.is_ok = in.number<std::uint8_t>() == 0;
  header.message_flags = in.number<std::uint8_t>();
  in.bytes(2);
  const bool has_extensions = (header.message_flags & kHasExtensions) != 0;
  TRY_DO(read_body(in, count, has_extensions ? extensions : 0, message));
  if (!in.is_whole() || in.rest() > 0)
    return refuse("the message body has the wrong length for its type");
  return message;
}

std::string encode(const Message& message) {
  const Header& header = message.header;
  const Gossip* gossip = std::get_if<Gossip>(&message.body);
  CHECK((gossip != nullptr) == has_gossip(header.type));
  const std::uint16_t extensions = gossip ? count_extensions(*gossip) : std::uint16_t{0};
  Writer out;
  out.bytes(kSignature);
  out.number(std::uint32_t{0});  // the length, when it is known
  out.number(kVersion);
  out.port(header.address.port);
  out.number(static_cast<std::uint16_t>(header.type));
  out.number(gossip ? static_cast<std::uint16_t>(gossip->entries.size()) : std::uint16_t{0});
  out.number(number(header.current_epoch));
  out.number(number(header.config_epoch));
  out.number(header.offset);
  out.padded(header.sender.text(), NodeId::kBytes);
  out.bytes(header.slots.bytes());
  out.padded(header.primary.text(), NodeId::kBytes);
  out.padded(header.address.host, kHostBytes);
  out.number(extensions);
  out.padded({}, kUnusedBytes);
  out.number(to_bits(header.marks));
  out.number(number(header.won_epoch));
  out.number(header.statement);
  out.padded(header.unpacks ? kUnpacks : Bytes(), kUnpacks.size());
  out.port(header.address.tls_port);
  out.port(header.address.bus_port);
  out.number(header.flags);
  out.number(static_cast<std::uint8_t>(header.is_ok ? 0 : 1));
  out.number(static_cast<std::uint8_t>(header.message_flags | (extensions ? kHasExtensions : 0)));
  out.padded({}, 2);
  std::visit(overloaded{[](std::monostate) {}, [&](const auto& body) { write_body(out, body); }},
             message.body);
  return out.take();
}

void exchange_ports(Message& message) {
  const auto exchange = [](Address& address) { std::swap(address.port, address.tls_port); };
  exchange(message.header.address);
  if (auto* const gossip = std::get_if<Gossip>(&message.body))
    for (GossipEntry& entry : gossip->entries) exchange(entry.address);
}

const char* to_string(MessageType type) {
  static constexpr std::array kNames = {"ping",    "pong",     "meet",        "fail",
                                        "publish", "auth-req", "auth-ack",    "update",
                                        "mfstart", "module",   "publishshard"};
  const auto index = static_cast<std::size_t>(type);
  return index < kNames.size() ? kNames[index] : "unknown";
}

}  // namespace banyan::cluster
