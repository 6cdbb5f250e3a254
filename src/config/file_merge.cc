#include "config/file_merge.h"

#include <algorithm>

#include "base/text_file.h"
#include "config/words.h"

namespace banyan::config {
namespace {

using RawLines = std::vector<RawLine>;

// The settings that the node changes by itself, or for a command other than CONFIG SET.
constexpr Bytes kPlaceInGroup[] = {"replicaof", "repl-voters", "active-peer", "active-home"};
// What a Sentinel has promised to others.
constexpr Bytes kSentinelRecords[] = {"myid", "current-epoch", "leader-epoch", "lease"};

Bytes word_of_item(Bytes item, std::size_t number) {
  for (; number > 0; --number) item.remove_prefix(std::min(item.find(' '), item.size() - 1) + 1);
  return item.substr(0, item.find(' '));
}

bool is_monitor_line(const RawLine& line) {
  return line.words.size() == 5 && equals_ignoring_case(line.words[0], "monitor");
}

// "user app", "sentinel myid", "sentinel auth-pass mymaster". A `monitor` line has a second item
// for its quorum, which a person chooses, while its address follows the failovers.
std::string item_of_line(Bytes directive, const RawLine& line) {
  if (directive != "sentinel") return std::string(directive) + ' ' + line.words[0];
  const std::string name = lower(line.words[0]);
  const std::size_t naming = line.words.size() <= 2       ? 1
                             : name.starts_with("known-") ? 4
                             : name == "rename-command"   ? 3
                                                          : 2;
  std::string item = "sentinel " + name;
  for (std::size_t i = 1; i < std::min(naming, line.words.size()); ++i) item += ' ' + line.words[i];
  return item;
}

void add_line_items(Bytes directive, const RawLines& lines, Items& items) {
  for (const RawLine& line : lines) {
    std::span<const std::string> words = std::span(line.words).subspan(1);
    if (directive == "sentinel" && is_monitor_line(line)) {
      items["sentinel quorum " + words[0]] += words.back() + '\n';
      words = words.first(3);
    }
    std::string& value = items[item_of_line(directive, line)];
    for (const std::string& word : words) value += quote_if_needed(word) + ' ';
    value += '\n';
  }
}

Items items_of_lines(const Settings& settings) {
  Items items;
  add_line_items("user", settings.security.users, items);
  add_line_items("role", settings.security.roles, items);
  add_line_items("sentinel", settings.sentinel, items);
  return items;
}

// What a text says, with its includes. A line with a mistake is an edit like any other.
struct FileReading {
  FileReading(Files& files, const FileMerge& wanted, Bytes text)
      : settings(default_settings(wanted.options.sentinel_mode)) {
    ConfigReader reader(files, settings, wanted.options.sentinel_mode, wanted.options.directory);
    reader.read_despite_errors(text, wanted.path);
    items = items_of_file(reader, settings);
  }
  Settings settings;
  Items items;
};

// Decides item by item, and makes the settings that the Rewriter is to write.
class Merger {
 public:
  Merger(const FileMerge& wanted, const FileReading& now, const Items& running,
         const EditLedger& ledger)
      : wanted_(wanted), now_(now), running_(running), ledger_(ledger) {
    merge_ = ledger.merge(
        wanted.path, now.items, running,
        {.unit_of = [this](const std::string& item) { return unit_of(item); },
         .agrees = [this](const std::string& item) { return agrees(item); },
         .running_wins = [this](const std::string& unit) { return running_wins(unit); },
         .is_only_record =
             [](const std::string& unit) {
               return unit.starts_with("sentinel ") &&
                      std::ranges::count(kSentinelRecords, word_of_item(unit, 1)) > 0;
             }});
  }

  const EditLedger::Merge& merge() const { return merge_; }
  Result<std::string> text(Files& files, Bytes old_text) const;

 private:
  std::string unit_of(const std::string& item) const;
  bool agrees(const std::string& item) const;
  bool running_wins(const std::string& unit) const;
  bool keeps_any(Bytes directive) const;
  RawLines merged(Bytes directive, const RawLines& of_file, const RawLines& running) const;
  RawLines merged_sentinel() const;
  std::size_t find_monitor(const RawLines& lines, const std::string& group) const;

  const FileMerge& wanted_;
  const FileReading& now_;
  const Items& running_;
  const EditLedger& ledger_;
  EditLedger::Merge merge_;
};

// Half of such a unit from the file and half from the node would be refused at the next start, or
// would override the edit.
std::string Merger::unit_of(const std::string& item) const {
  if ((item.starts_with("user ") || item.starts_with("role ")) &&
      ledger_.is_edited("aclfile", now_.items))
    return "aclfile";
  if (item == "user default" || item == "requirepass-file") return "requirepass";
  if (item == "masterauth-file") return "masterauth";
  if (item == "sentinel sentinel-pass-file") return "sentinel sentinel-pass";
  const std::string group(item.starts_with("sentinel ") ? word_of_item(item, 2) : Bytes());
  if (group.empty()) return item;
  const std::string monitor = "sentinel monitor " + group;
  if (!now_.items.contains(monitor) && ledger_.is_edited(monitor, now_.items))
    return "the group " + group;
  return word_of_item(item, 1) == "config-epoch" ? monitor : item;
}

bool Merger::agrees(const std::string& item) const {
  if (const Setting* setting = find_setting(item))
    return to_text(*setting, now_.settings) == to_text(*setting, wanted_.settings);
  const auto in_file = now_.items.find(item), running = running_.find(item);
  if (in_file == now_.items.end()) return running == running_.end();
  return running != running_.end() && running->second == in_file->second;
}

// A Sentinel stores each change of its lines at once, so that change is later than any edit.
bool Merger::running_wins(const std::string& unit) const {
  if (unit == "aclfile" || unit.starts_with("the group ")) return false;
  return wanted_.is_by_person || unit.starts_with("sentinel ") ||
         std::ranges::count(kPlaceInGroup, Bytes(unit)) > 0;
}

bool Merger::keeps_any(Bytes directive) const {
  return std::ranges::any_of(merge_.kept,
                             [&](Bytes item) { return word_of_item(item, 0) == directive; });
}

// The lines are in the order of the file, so that they stay beside their comments.
RawLines Merger::merged(Bytes directive, const RawLines& of_file, const RawLines& running) const {
  if (!keeps_any(directive)) return running;
  std::multimap<std::string, const RawLine*> ours;
  for (const RawLine& line : running) ours.emplace(item_of_line(directive, line), &line);
  RawLines lines;
  const auto take_ours = [&](const std::string& item) {
    const auto [begin, end] = ours.equal_range(item);
    for (auto each = begin; each != end; ++each) lines.push_back(*each->second);
    ours.erase(begin, end);
  };
  for (const RawLine& line : of_file) {
    const std::string item = item_of_line(directive, line);
    merge_.kept.contains(item) ? lines.push_back(line) : take_ours(item);
  }
  for (const RawLine& line : running)
    if (const std::string item = item_of_line(directive, line); !merge_.kept.contains(item))
      take_ours(item);
  return lines;
}

// A line of the Sentinel's own file overrules an included one. Returns lines.size() for none.
std::size_t Merger::find_monitor(const RawLines& lines, const std::string& group) const {
  std::size_t found = lines.size();
  for (std::size_t i = 0; i < lines.size(); ++i)
    if (is_monitor_line(lines[i]) && lines[i].words[1] == group &&
        (found == lines.size() || lines[i].file == wanted_.path))
      found = i;
  return found;
}

RawLines Merger::merged_sentinel() const {
  const RawLines &of_file = now_.settings.sentinel, &running = wanted_.settings.sentinel;
  RawLines lines = merged("sentinel", of_file, running);
  for (const RawLine& monitor : of_file) {
    if (!is_monitor_line(monitor)) continue;
    const std::string& group = monitor.words[1];
    const RawLines& source = merge_.kept.contains("sentinel quorum " + group) ? of_file : running;
    const std::size_t from = find_monitor(source, group), to = find_monitor(lines, group);
    if (to == lines.size()) {  // SENTINEL REMOVE
      std::erase_if(lines, [&](const RawLine& line) {
        return line.words.size() > 2 && line.words[1] == group;
      });
    } else if (from != source.size()) {
      lines[to].words.back() = source[from].words.back();
    }
  }
  return lines;
}

Result<std::string> Merger::text(Files& files, Bytes old_text) const {
  Settings settings = wanted_.settings;
  Security& security = settings.security;
  security.users = merged("user", now_.settings.security.users, security.users);
  security.roles = merged("role", now_.settings.security.roles, security.roles);
  if (keeps_any("sentinel")) settings.sentinel = merged_sentinel();
  RewriteOptions options = wanted_.options;
  options.kept = merge_.kept;
  if (options.kept.contains("cluster-enabled") || options.kept.contains("cluster-databases"))
    options.kept.insert("databases");            // which follows from these
  if (keeps_any("user") || keeps_any("role")) {  // the Rewriter drops them beside an ACL file
    security.acl_file.clear();
    options.kept.insert("aclfile");
  }
  return rewrite_text(files, wanted_.path, old_text, settings, std::move(options));
}

// Included files are never rewritten, and a user must not be defined twice.
Result<> check_included(const FileMerge& wanted, const FileReading& written, const Items& running,
                        const EditLedger::Merge& merge) {
  const Security& stored = written.settings.security;
  for (const auto& [directive, lines] :
       {std::pair(Bytes("user"), &stored.users), std::pair(Bytes("role"), &stored.roles)})
    for (const RawLine& line : *lines) {
      const std::string item = item_of_line(directive, line);
      const auto ours = running.find(item);
      if (line.file == wanted.path || merge.kept.contains(item) ||
          (ours != running.end() && ours->second == written.items.at(item)))
        continue;
      return fail("the " + item + " has changed, but is defined in the included file " + line.file +
                  ". Edit that file. Everything else has been stored");
    }
  return {};
}

// Returns nullopt if the file has changed in the meantime, because an editor is saving it.
Result<std::optional<RewriteNotes>> try_merge(Files& files, const FileMerge& wanted,
                                              EditLedger& ledger) {
  const bool exists = files.exists(wanted.path);
  TRY(const std::string old_text, exists ? read_text_file(files, wanted.path) : std::string());
  const Items running = items_of_running(wanted.settings, wanted.sets);
  const FileReading now(files, wanted, old_text);
  const EditLedger without_edits;  // a file that is gone is made again
  const Merger merger(wanted, now, running, exists ? ledger : without_edits);
  TRY(const std::string text, merger.text(files, old_text));
  FileReading written(files, wanted, text);
  if (exists && read_text_file(files, wanted.path).value_or(old_text) != old_text)
    return std::nullopt;
  Result<> stored = write_whole_file(files, wanted.path, text);
  const Result<> is_complete =
      wanted.is_by_person ? check_included(wanted, written, running, merger.merge()) : Result<>();
  // A failed sync can leave the new text in place, which must not pass for an edit.
  if (stored || read_text_file(files, wanted.path) == text)
    ledger.note_written(merger.merge(), std::move(written.items), running);
  TRY_DO(std::move(stored));
  if (!is_complete) return std::unexpected(is_complete.error());
  return merger.merge().notes;
}

}  // namespace

Items items_of_file(const ConfigReader& reader, const Settings& settings) {
  Items items = items_of_lines(settings);
  items.insert(reader.words_of_settings().begin(), reader.words_of_settings().end());
  return items;
}

Items items_of_running(const Settings& settings, const SetCounts& sets) {
  Items items = items_of_lines(settings);
  for (const auto& [name, count] : sets) items[std::string(name)] = std::to_string(count);
  for (const Bytes name : kPlaceInGroup)
    items[std::string(name)] += ' ' + to_text(*find_setting(name), settings);
  return items;
}

Result<RewriteNotes> merge_into_file(Files& files, const FileMerge& wanted, EditLedger& ledger) {
  constexpr int kAttemptsMax = 5;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    TRY(std::optional<RewriteNotes> notes, try_merge(files, wanted, ledger));
    if (notes) return *std::move(notes);
  }
  return fail("another program keeps changing the file");
}

}  // namespace banyan::config
