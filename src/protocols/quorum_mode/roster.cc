#include "protocols/quorum_mode/roster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include "base/host_port.h"

namespace banyan::quorum_mode {

namespace {

Bytes take_roster_word(Bytes& text) {
  const std::size_t end = std::min(text.find(' '), text.size());
  const Bytes word = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return word;
}

bool is_letter_or_digit(char c) {
  return (c >= '0' && c <= '9') || (to_lower(c) >= 'a' && to_lower(c) <= 'z');
}

}  // namespace

bool has_name(const Names& names, Bytes name) {
  return std::ranges::find(names, name) != names.end();
}

std::size_t count_changes(const Names& a, const Names& b) {
  const auto common = static_cast<std::size_t>(
      std::ranges::count_if(a, [&](const std::string& name) { return has_name(b, name); }));
  return a.size() + b.size() - 2 * common;
}

bool is_node_id(Bytes name) {
  constexpr std::size_t kIdBytes = 40;
  return name.size() == kIdBytes && std::ranges::all_of(name, is_letter_or_digit);
}

bool is_voter_name(Bytes name) {
  constexpr std::size_t kNameBytesMax = 300;
  const auto parts = split_host_port(name);
  if (!parts) return is_node_id(name);
  return !parts->host.empty() && parts->is_plain_port && name.size() <= kNameBytesMax &&
         std::ranges::all_of(name, [](char c) { return c > ' ' && c < 127; });
}

std::optional<Epoch> parse_voter_epoch(Bytes text) {
  const auto epoch = quorum::parse_epoch(text);
  return epoch && *epoch <= kLastEpoch ? epoch : std::nullopt;
}

std::string to_text(const Names& names) { return fmt::format("{}", fmt::join(names, " ")); }

std::string to_text(const Roster& roster) {
  return fmt::format("{} {} {} {} {}", roster.group.empty() ? "-" : roster.group,
                     roster.is_bound ? "bound" : "open", number(roster.epoch), roster.version,
                     to_text(roster.voters));
}

std::optional<Names> parse_names(Bytes text) {
  constexpr std::size_t kVotersMax = 1000;
  Names names;
  while (!text.empty()) {
    const Bytes name = take_roster_word(text);
    if (!is_voter_name(name) || has_name(names, name) || names.size() == kVotersMax)
      return std::nullopt;
    names.emplace_back(name);
  }
  return names;
}

std::optional<Roster> parse_roster(Bytes text) {
  const Bytes group = take_roster_word(text);
  const Bytes binding = take_roster_word(text);
  const auto epoch = parse_voter_epoch(take_roster_word(text));
  const auto version = parse_unsigned(take_roster_word(text));
  auto voters = parse_names(text);
  if (!epoch || !version || *version > quorum::kEpochMax || !voters) return std::nullopt;
  if (group == "-") {
    if (binding != "open" || *epoch != Epoch{} || *version != 0) return std::nullopt;
    return Roster{.voters = *std::move(voters)};
  }
  const bool is_id =
      group.size() == kGroupDigits && group.find_first_not_of("0123456789abcdef") == Bytes::npos;
  if (!is_id || (binding != "open" && binding != "bound") || *epoch == Epoch{} || voters->empty())
    return std::nullopt;
  return Roster{std::string(group), binding == "bound", *epoch, *version, *std::move(voters)};
}

}  // namespace banyan::quorum_mode
