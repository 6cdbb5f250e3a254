#include "topology/known_topology.h"

#include <algorithm>

#include "base/number.h"
#include "resp/request_parser.h"
#include "resp/request_writer.h"

namespace banyan::topology {
namespace {

void append_entry(std::string& out, Bytes kind, const Address& address, Bytes name = {},
                  std::uint64_t epoch = 0) {
  resp::append_command(out, {kind, address.host, std::to_string(address.port), address.path, name,
                             std::to_string(epoch)});
}

void take_entry(KnownTopology& known, std::span<const Bytes> words) {
  if (words.size() < 6) return;
  const auto port = parse_unsigned(words[2]), epoch = parse_unsigned(words[5]);
  if (!port || *port > UINT16_MAX || !epoch) return;
  const Address address{.host = std::string(words[1]),
                        .port = static_cast<std::uint16_t>(*port),
                        .path = std::string(words[3])};
  if (words[0] == "member")
    known.members.push_back(address);
  else if (words[0] == "watched")
    known.watched.push_back({std::string(words[4]), address, *epoch});
  else if (words[0] == "sentinel" && !known.watched.empty() && !words[4].empty())
    known.watched.back().sentinels.push_back({address, std::string(words[4])});
}

}  // namespace

const KnownTopology::Watched* KnownTopology::find(Bytes identity) const {
  const auto found = std::ranges::find(watched, identity, &Watched::identity);
  return found == watched.end() ? nullptr : &*found;
}

void KnownTopology::update(const KnownTopology& newer) {
  if (!newer.members.empty()) members = newer.members;
  for (const Watched& group : newer.watched) {
    const auto old = std::ranges::find(watched, group.identity, &Watched::identity);
    if (old == watched.end())
      watched.push_back(group);
    else if (group.primary == Address())
      old->sentinels = group.sentinels;
    else
      *old = group;
  }
}

std::string encode(const KnownTopology& known) {
  std::string out;
  for (const Address& member : known.members) append_entry(out, "member", member);
  for (const KnownTopology::Watched& group : known.watched) {
    append_entry(out, "watched", group.primary, group.identity, group.epoch);
    for (const auto& [address, id] : group.sentinels) append_entry(out, "sentinel", address, id);
  }
  return out;
}

KnownTopology decode_topology(Bytes encoded) {
  constexpr resp::Limits kLimits{.bulk_max = 64UL * 1024, .arguments_max = 64};
  KnownTopology known;
  std::vector<Bytes> words;
  for (resp::RequestParser parser;
       parser.parse(encoded, kLimits, words) == resp::RequestParser::Outcome::command;
       words.clear()) {
    take_entry(known, words);
    encoded.remove_prefix(parser.consumed());
  }
  return known;
}

}  // namespace banyan::topology
