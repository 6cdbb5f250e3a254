#include "data/log/ancestry.h"

#include <algorithm>

#include "base/number.h"

namespace banyan::log {

namespace {
constexpr Bytes kAncestorNote = "past:";
}  // namespace

std::optional<Position> Position::parse(Bytes text) {
  const std::size_t colon = text.find(':');
  if (colon == Bytes::npos) return std::nullopt;
  const auto history = ReplicationId::parse(text.substr(0, colon));
  const auto offset = Offset::from_wire(parse_int(text.substr(colon + 1)).value_or(-1));
  if (!history || !offset) return std::nullopt;
  return Position{*history, *offset};
}

std::string Position::text() const {
  return std::string(history.text()) + ':' + std::to_string(offset.bytes());
}

Ancestry Ancestry::parse(Bytes text) {
  Ancestry ancestry;
  while (!text.empty()) {
    const Bytes word = text.substr(0, text.find(','));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    if (const auto ancestor = Position::parse(word)) ancestry.add(*ancestor);
  }
  return ancestry;
}

std::string Ancestry::text() const {
  std::string text;
  for (const Position& ancestor : ancestors_) text += (text.empty() ? "" : ",") + ancestor.text();
  return text;
}

void Ancestry::add(const Position& ancestor) {
  if (ancestor.history.is_none() || contains(ancestor)) return;
  std::erase_if(ancestors_, [&](const Position& each) { return each.history == ancestor.history; });
  if (ancestors_.size() == kAncestorsMax) ancestors_.erase(ancestors_.begin());
  ancestors_.push_back(ancestor);
}

bool Ancestry::contains(const Position& position) const {
  return std::ranges::any_of(ancestors_, [&](const Position& ancestor) {
    return ancestor.history == position.history && position.offset <= ancestor.offset;
  });
}

std::string Ancestry::note(const Position& ancestor) {
  return std::string(kAncestorNote) + ancestor.text();
}

std::optional<Position> Ancestry::parse_note(Bytes text) {
  if (!text.starts_with(kAncestorNote)) return std::nullopt;
  return Position::parse(text.substr(kAncestorNote.size()));
}

}  // namespace banyan::log
