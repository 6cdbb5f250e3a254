#include "data/vector_sets/recipe.h"

#include <deque>

#include "data/vector_sets/exact_element.h"

namespace banyan::vector_sets {
namespace {

constexpr std::uint32_t kNoIndex = UINT32_MAX;

struct Sending {
  std::deque<std::uint32_t> indexes;  // by node; the receiver numbers the elements as they come
  std::uint32_t size = 0;
  NodeId next_with_links = 0;
  bool may_send_notes = true;
};

void append_figure(std::string& to, std::size_t figure) {
  const auto word = static_cast<std::uint32_t>(figure);
  to.append(reinterpret_cast<const char*>(&word), sizeof word);
}

void send_element(encodings::RecipeWriter& out, const VectorSet& set, Sending& sending) {
  Lists lists;
  const Element* const element = set.look_at(static_cast<NodeId>(sending.indexes.size()), &lists);
  sending.indexes.push_back(element == nullptr ? kNoIndex : sending.size++);
  if (element == nullptr) return out.spend(0);
  sending.may_send_notes = sending.may_send_notes && element->name() != kNameOfNotes;
  const auto level = static_cast<unsigned>(lists.size() - 1);
  out.command("VADD", {kStoredWord, pack(set.form(), element->vector(), level), element->name(),
                       "SETATTR", element->attributes()});
}

void send_note(encodings::RecipeWriter& out, const VectorSet& set, Sending& sending) {
  constexpr std::size_t kNoteBytes = 16UL * 1024;
  const std::deque<std::uint32_t>& indexes = sending.indexes;
  std::string note;
  append_figure(note, sending.size);
  Lists lists;
  for (NodeId& node = sending.next_with_links; node < indexes.size() && note.size() < kNoteBytes;
       ++node) {
    if (set.look_at(node, &lists) == nullptr) continue;
    for (std::size_t level = 0; level < lists.size(); ++level) {
      std::erase_if(lists[level], [&](NodeId other) {
        return other >= indexes.size() || indexes[other] == kNoIndex;
      });
      for (const std::size_t figure : {std::size_t{indexes[node]}, level, lists[level].size()})
        append_figure(note, figure);
      for (const NodeId other : lists[level]) append_figure(note, indexes[other]);
    }
  }
  out.command("VSETATTR", {kNameOfNotes, note});
}

}  // namespace

bool is_divided(const VectorSet& set, const encodings::Division& division) {
  constexpr std::size_t kBytesOfLinks = 128;
  return division.is_for_banyan &&
         set.outline().size * (set.form().stored_bytes() + kBytesOfLinks) >= division.bytes_min;
}

bool write_recipe(encodings::RecipeWriter& out, const VectorSet& set) {
  auto& sending = out.notes<Sending>();
  const std::size_t nodes = set.outline().node_limit;
  while (out.work_left() > 0) {
    if (sending.indexes.size() < nodes)
      send_element(out, set, sending);
    else if (sending.may_send_notes && sending.next_with_links < sending.indexes.size())
      send_note(out, set, sending);
    else
      return true;
  }
  return false;
}

void take_note(VectorSet& set, Bytes note) {
  const auto take = [&note] {
    const auto figure = note.size() < 4 ? kNoIndex : load<std::uint32_t>(note.data());
    note.remove_prefix(std::min<std::size_t>(note.size(), 4));
    return figure;
  };
  if (take() != set.size()) return;
  std::vector<NodeId> links;
  while (!note.empty()) {
    const std::uint32_t index = take(), level = take();
    links.clear();
    for (std::uint32_t left = take(); left > 0 && !note.empty(); --left)
      if (const std::uint32_t other = take(); other < set.size())
        links.push_back(set.at(other).node);
    if (index < set.size()) set.add_links(set.at(index).node, level, links);
  }
  set.end_links();
}

}  // namespace banyan::vector_sets
