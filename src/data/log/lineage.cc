#include "data/log/lineage.h"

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

Lineage Lineage::parse(Bytes text) {
  Lineage lineage;
  while (!text.empty()) {
    const Bytes word = text.substr(0, text.find(','));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    if (const auto ancestor = Position::parse(word)) lineage.add(*ancestor);
  }
  return lineage;
}

std::string Lineage::text() const {
  std::string text;
  for (const Position& ancestor : ancestors_) text += (text.empty() ? "" : ",") + ancestor.text();
  return text;
}

void Lineage::add(const Position& ancestor) {
  if (ancestor.history.is_none() || contains(ancestor)) return;
  std::erase_if(ancestors_, [&](const Position& each) { return each.history == ancestor.history; });
  if (ancestors_.size() == kAncestorsMax) ancestors_.erase(ancestors_.begin());
  ancestors_.push_back(ancestor);
}

bool Lineage::contains(const Position& position) const {
  return std::ranges::any_of(ancestors_, [&](const Position& ancestor) {
    return ancestor.history == position.history && position.offset <= ancestor.offset;
  });
}

std::string Lineage::note(const Position& ancestor) {
  return std::string(kAncestorNote) + ancestor.text();
}

std::optional<Position> Lineage::parse_note(Bytes text) {
  if (!text.starts_with(kAncestorNote)) return std::nullopt;
  return Position::parse(text.substr(kAncestorNote.size()));
}

}  // namespace banyan::log
