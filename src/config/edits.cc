#include "config/edits.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace banyan::config {
namespace {

bool item_differs(const std::string& item, const Items& a, const Items& b) {
  const auto in_a = a.find(item), in_b = b.find(item);
  if (in_a == a.end() || in_b == b.end()) return (in_a == a.end()) != (in_b == b.end());
  return in_a->second != in_b->second;
}

void copy_item(const std::string& item, const Items& from, Items& to) {
  to.erase(item);
  if (const auto found = from.find(item); found != from.end()) to.insert(*found);
}

}  // namespace

bool EditLedger::is_edited(const std::string& item, const Items& file) const {
  return item_differs(item, file_, file);
}

EditLedger::Merge EditLedger::merge(const std::string& path, const Items& file,
                                    const Items& running, const Rules& rules) const {
  std::map<std::string, std::set<std::string>> units;
  for (const Items* items : {&file_, &file, &running_, &running})
    for (const auto& [item, value] : *items) units[rules.unit_of(item)].insert(item);
  Merge result;
  std::vector<std::string> waiting, replaced, unsaved;
  for (const auto& [unit, items] : units) {
    if (std::ranges::none_of(items, [&](const auto& item) { return is_edited(item, file); }))
      continue;
    const bool is_changed =
        rules.is_only_record(unit) || std::ranges::any_of(items, [&](const std::string& item) {
          return item_differs(item, running_, running);
        });
    const bool agrees = std::ranges::all_of(items, rules.agrees);
    const bool is_kept = !is_changed || (!agrees && !rules.running_wins(unit));
    if (is_kept) result.kept.insert(items.begin(), items.end());
    if (!agrees) (!is_changed ? waiting : is_kept ? unsaved : replaced).push_back(unit);
  }
  const auto note = [&](const std::vector<std::string>& names, std::string_view what,
                        bool is_conflict) {
    if (!names.empty())
      result.notes.push_back(
          {fmt::format("The file {} has been edited. {}: {}.", path, what, fmt::join(names, ", ")),
           is_conflict});
  };
  note(waiting, "These edits are kept, and take effect when the file is read again", false);
  note(unsaved,
       "These edits are kept, so the values that have been changed while running are not stored",
       true);
  note(replaced, "These edits conflict with the running values, which have replaced them", true);
  return result;
}

void EditLedger::note_written(const Merge& merge, Items file, Items running) {
  for (const std::string& item : merge.kept) {
    copy_item(item, file_, file);
    copy_item(item, running_, running);
  }
  file_ = std::move(file);
  running_ = std::move(running);
}

}  // namespace banyan::config
