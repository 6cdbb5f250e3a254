#include "config/acl_file_merge.h"

#include <algorithm>

#include "base/text_file.h"
#include "config/typed_line.h"

namespace banyan::config {
namespace {

std::vector<std::string> lines_of_acl_text(Bytes text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    lines.emplace_back(text.substr(0, text.find('\n')));
    text.remove_prefix(std::min(lines.back().size() + 1, text.size()));
  }
  return lines;
}

// "user app" or "role reader". A comment has no item, and a line that is neither shares one with
// all such lines, so that its words stay out of the log.
std::string item_of_acl_line(Bytes line) {
  line = trim(line);
  if (line.empty() || line.starts_with('#')) return {};
  if (line.starts_with("user ") || line.starts_with("role "))
    return std::string(line.substr(0, line.find_first_of(" \t", 5)));
  const auto typed = read_as_typed(line);
  if (typed && (typed->words.empty() || typed->words[0].starts_with('#'))) return {};
  if (typed && typed->words.size() > 1 && (typed->words[0] == "user" || typed->words[0] == "role"))
    return typed->words[0] + ' ' + typed->words[1];
  return "an invalid line";
}

Items items_of_acl_lines(std::span<const std::string> lines) {
  Items items;
  for (const std::string& line : lines)
    if (const std::string item = item_of_acl_line(line); !item.empty()) items[item] += line + '\n';
  return items;
}

}  // namespace

EditLedger ledger_of_acl_file(Bytes text, std::span<const std::string> running) {
  return {items_of_acl_lines(lines_of_acl_text(text)), items_of_acl_lines(running)};
}

Result<RewriteNotes> merge_into_acl_file(Files& files, const std::string& path,
                                         std::span<const std::string> running, EditLedger& ledger) {
  const bool exists = files.exists(path);
  TRY(const std::string old_text, exists ? read_text_file(files, path) : std::string());
  const std::vector<std::string> old_lines = lines_of_acl_text(old_text);
  const Items now = items_of_acl_lines(old_lines), ours = items_of_acl_lines(running);
  const EditLedger same(ours, ours);
  const EditLedger::Rules rules{
      .unit_of = [](const std::string& item) { return item; },
      .agrees = [&](const std::string& item) { return !same.is_edited(item, now); },
      .running_wins = [](const std::string&) { return true; },
      .is_only_record = [](const std::string&) { return false; }};
  EditLedger::Merge merge = exists ? ledger.merge(path, now, ours, rules) : EditLedger::Merge();

  std::string text;
  Items unwritten = ours;
  const auto write_ours = [&](const std::string& item) {
    if (const auto found = unwritten.extract(item); found && !merge.kept.contains(item))
      text += found.mapped();
  };
  for (const std::string& line : old_lines) {
    const std::string item = item_of_acl_line(line);
    if (item.empty() || merge.kept.contains(item)) text += line + '\n';
    write_ours(item);
  }
  for (const std::string& line : running) write_ours(item_of_acl_line(line));
  Result<> stored = write_whole_file(files, path, text);
  if (stored || read_text_file(files, path) == text)
    ledger.note_written(merge, items_of_acl_lines(lines_of_acl_text(text)), ours);
  TRY_DO(std::move(stored));
  return std::move(merge.notes);
}

}  // namespace banyan::config
