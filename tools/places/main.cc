// banyan-places SCHEME SERVER[*WEIGHT]...: reads keys, one a line, and prints the server that has
// each. SCHEME is modula:HASH, ketama:HASH, jedis, rendezvous, cluster or codis; the last two
// divide their slots evenly. A tag may follow: modula:murmur:{} hashes what stands between the
// braces.
#include <cstdio>
#include <iostream>
#include <optional>
#include <string>

#include "base/number.h"
#include "topology/placement.h"

namespace banyan::topology {
namespace {

std::optional<Placement> make(Bytes scheme, const Members& members) {
  if (scheme == "jedis") return Placement::jedis(members);
  if (scheme == "rendezvous") return Placement::rendezvous(members);
  if (scheme == "cluster") return Placement::cluster(divide_slots(kClusterSlots, members));
  if (scheme == "codis") return Placement::codis(divide_slots(kCodisSlots, members));
  const std::size_t colon = scheme.find(':');
  if (colon == Bytes::npos) return std::nullopt;
  Bytes name = scheme.substr(colon + 1);
  Tag tag;
  if (name.size() > 3 && name[name.size() - 3] == ':') {
    tag = {.kind = Tag::Kind::pair, .open = name[name.size() - 2], .close = name.back()};
    name.remove_suffix(3);
  }
  const auto hash = find_hash(name);
  if (!hash) return std::nullopt;
  if (scheme.starts_with("modula:")) return Placement::modula(*hash, members, tag);
  if (scheme.starts_with("ketama:")) return Placement::ketama(*hash, members, tag);
  return std::nullopt;
}

std::optional<Members> parse_members(int count, char** words) {
  Members members;
  for (int i = 0; i < count; ++i) {
    const Bytes word = words[i];
    const std::size_t star = word.rfind('*');
    const auto weight = star == Bytes::npos ? 1 : parse_unsigned(word.substr(star + 1));
    if (!weight || *weight == 0 || *weight > 10'000) return std::nullopt;
    members.push_back({std::string(word.substr(0, star)), static_cast<std::uint32_t>(*weight)});
  }
  return members;
}

}  // namespace
}  // namespace banyan::topology

int main(int argc, char** argv) {
  using namespace banyan::topology;
  const auto members = parse_members(argc - 2, argv + 2);
  const auto placement = argc > 2 && members ? make(argv[1], *members) : std::nullopt;
  if (!placement) {
    std::fputs(
        "usage: banyan-places SCHEME SERVER[*WEIGHT]... < keys\n"
        "SCHEME: modula:HASH[:{}] ketama:HASH[:{}] jedis rendezvous cluster codis\n",
        stderr);
    return 2;
  }
  std::ios::sync_with_stdio(false);
  std::string key;
  while (std::getline(std::cin, key))
    std::cout << (*members)[placement->member_of(key)].name << '\n';
  return 0;
}
