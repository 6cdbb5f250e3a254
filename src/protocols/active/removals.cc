#include "protocols/active/removals.h"

#include <algorithm>

#include "data/store/keyspace.h"

namespace banyan::active {

void Removals::add(const Section& section, const Progress& known) {
  std::optional<Bytes> shrunk;  // the key from which the previous write may have taken members
  // An SPOP of all members is logged as a DEL, and the DEL of the emptied key follows it. So a
  // deletion counts only when the next write is known.
  std::optional<KeyName> deleted;
  Writes writes(section);
  while (const Write* const write = writes.next()) {
    const Write::Keys keys = write->is_message() ? Write::Keys() : write->keys();
    for (std::size_t i = keys.first; i != 0 && i < write->words.size(); i += keys.step) {
      const Edit edit = read_edit(*write, i);
      const bool is_deletion = edit.action == Edit::Action::remove_key;
      const bool is_second = is_deletion && deleted == KeyName(write->database, edit.key);
      if (deleted && !is_second) keys_[*deleted].whole = section.time;
      deleted.reset();
      const bool was_emptied = is_second || shrunk == edit.key;
      const bool shrinks = edit.action == Edit::Action::remove ||
                           (edit.action == Edit::Action::list && !edit.is_addition);
      shrunk = shrinks ? std::optional(edit.key) : std::nullopt;
      const Slot slot = store::slot_of(write->words[i]);
      if (edit.is_expiry || section.had->at(slot) == nullptr || known.at(slot) == nullptr ||
          known.at(slot)->has(Dot{section.time, section.writer, write->position}))
        continue;
      if (is_deletion && !was_emptied) deleted.emplace(write->database, edit.key);
      if (edit.action == Edit::Action::remove && edit.type != Type::stream)
        for (const Edit::Cell& cell : edit.cells)
          keys_[KeyName(write->database, edit.key)].cells[std::string(cell.name)] = section.time;
    }
  }
  if (deleted) keys_[*deleted].whole = section.time;
}

Time Removals::time_of(const KeyName& name, std::optional<Bytes> cell) const {
  const auto key = keys_.find(name);
  if (key == keys_.end()) return 0;
  const auto& [whole, cells] = key->second;
  const auto found = cell ? cells.find(*cell) : cells.end();
  return found != cells.end() ? std::max(whole, found->second) : whole;
}

}  // namespace banyan::active
