#include "protocols/quorum_mode/voter_file.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::quorum_mode {

namespace {

constexpr Bytes kBlanks = " \t\r";

Bytes without_blanks(Bytes text) {
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

// Removes a line from `text`, and returns its first word and the rest.
std::pair<Bytes, Bytes> take_voter_line(Bytes& text) {
  const std::size_t end = std::min(text.find('\n'), text.size());
  const Bytes line = without_blanks(text.substr(0, end));
  text.remove_prefix(std::min(end + 1, text.size()));
  const std::size_t space = std::min(line.find_first_of(kBlanks), line.size());
  return {line.substr(0, space), without_blanks(line.substr(space))};
}

}  // namespace

std::string to_text(const VoterFile& file) {
  return fmt::format("epoch {}\ncandidate {}\ncomplete {}\n", number(file.promise.epoch),
                     file.promise.candidate.empty() ? "-" : file.promise.candidate,
                     file.is_complete ? "yes" : "no");
}

Result<VoterFile> parse_voter_file(Bytes text) {
  VoterFile file;
  bool has_epoch = false;
  while (!text.empty()) {
    const auto [name, value] = take_voter_line(text);
    if (name.empty() && value.empty()) continue;
    if (name == "epoch") {
      const auto epoch = quorum::parse_epoch(value);
      if (!epoch) return fail("the epoch is not a number");
      file.promise.epoch = *epoch;
      has_epoch = true;
    } else if (name == "candidate") {
      file.promise.candidate = value == "-" ? Bytes() : value;
    } else if (name == "complete") {
      file.is_complete = value == "yes";
    } else {
      return fail(fmt::format("a line begins with the unknown word '{}'", name));
    }
  }
  if (!has_epoch) return fail("the file has no epoch");
  return file;
}

std::string to_text(const Seat& seat) {
  std::string text = fmt::format("name {}\nroster {}\n", seat.name.empty() ? "-" : seat.name,
                                 to_text(seat.roster));
  for (const Names& list : seat.former) text += fmt::format("former {}\n", to_text(list));
  return text;
}

Result<Seat> parse_seat(Bytes text) {
  Seat seat;
  bool has_roster = false;
  while (!text.empty()) {
    const auto [name, value] = take_voter_line(text);
    if (name.empty() && value.empty()) continue;
    if (name == "name") {
      if (value != "-" && !is_voter_name(value))
        return fail("the name is neither an address nor a node id");
      seat.name = value == "-" ? Bytes() : value;
    } else if (name == "roster") {
      const auto roster = parse_roster(value);
      if (!roster) return fail("the roster cannot be read");
      seat.roster = *roster;
      has_roster = true;
    } else if (name == "former") {
      const auto list = parse_names(value);
      if (!list) return fail("a former list of voters cannot be read");
      seat.former.push_back(*list);
    } else {
      return fail(fmt::format("a line begins with the unknown word '{}'", name));
    }
  }
  if (!has_roster) return fail("the file has no roster");
  return seat;
}

std::string to_mark(Rank rank) {
  return fmt::format("{:<48}\n", fmt::format("{} {}", number(rank.epoch), rank.offset));
}

Rank parse_mark(Bytes text) {
  const auto [first, rest] = take_voter_line(text);
  const auto epoch = parse_voter_epoch(first);
  const auto offset = parse_int(rest.substr(0, rest.find(' ')));
  return epoch && offset ? Rank{*epoch, *offset} : Rank{};
}

}  // namespace banyan::quorum_mode
