#include "protocols/active/edit.h"

#include <cstring>
#include <unordered_map>

#include "base/hash.h"
#include "base/number.h"
#include "base/take_until.h"
#include "data/store/entry.h"
#include "resp/by_server.h"
#include "resp/request_writer.h"

namespace banyan::active {

namespace {

bool is_small(char letter) { return letter >= 'a' && letter <= 'z'; }

// In the order of Type.
constexpr std::array kRulesOfTypes{&kSetRules,    &kHashRules,   &kSortedSetRules, &kVectorSetRules,
                                   &kListRules,   &kStreamRules, &kFilterRules,    &kDocumentRules,
                                   &kStringRules, &kKeyRules};

const TypeRules& rules_of(Type type) { return *kRulesOfTypes[std::to_underlying(type)]; }

Command fill_in(Bytes pattern, Bytes key, const Edit::Cell& cell) {
  Command words{take_until(pattern, ' '), key};
  while (!pattern.empty()) {
    const Bytes word = take_until(pattern, ' ');
    words.push_back(word == "name" ? cell.name : word == "value" ? cell.value : word);
  }
  return words;
}

constexpr Rule kWithoutRule{.names = "", .action = Action::change};

const Rule* reading_of(const Write& write) {
  const Rule* const rule = find_rule(lower(write.words[0]));
  if (rule == nullptr) return write.keys().first == 1 ? &kWithoutRule : nullptr;
  return rule->action != Action::none && write.words.size() >= rule->words_min ? rule : nullptr;
}

void read_lifetime(const Write& write, Edit& edit) {
  const Beginning marked = edit.is_addition ? beginning_in(write.words[0]) : Beginning::none;
  edit.begins_key = edit.replaces || edit.whole != 0 || marked == Beginning::key;
  edit.begins_cells = edit.action == Action::put || marked != Beginning::none;
  edit.is_emptied = write.words[0] == resp::kDeletionOfEmptied;
  if (!write.note) return;
  if (Bytes content = write.note->content; edit.is_expiry && write.note->kind == Note::below)
    edit.expired_at = parse_int(take_until(content, '=')).value_or(0);
  if (edit.action != Action::deadline && edit.change != Change::field_deadline) return;
  const std::optional<Revival> revival = Revival::of(write);
  if (!revival || edit.cells.empty()) return;
  const Write first = Writes(revival->commands).first();
  const Type type = read_edit(first, first.keys().first).type;
  if (edit.action != Action::deadline && type != Type::hash) return;
  edit.is_revival = edit.is_addition = true;
  edit.type = type;
}

}  // namespace

Type type_of(const store::Entry& entry) {
  if (entry.type() == values::Type::vector_set) return Type::vector_set;
  if (entry.type() == values::Type::document) return Type::document;
  constexpr Type kByShape[] = {Type::string, Type::list,   Type::set,   Type::sorted_set,
                               Type::hash,   Type::stream, Type::filter};
  return kByShape[std::to_underlying(shape_of(entry.type()))];
}

Edit read_edit(const Write& write, std::size_t word) {
  const Rule* const rule = reading_of(write);
  if (rule == nullptr) return {};
  Edit edit{
      .action = rule->action, .type = rule->type, .key = write.words[word], .change = rule->change};
  edit.cells.emplace_back();
  edit.is_expiry = (edit.action == Action::remove_key || write.name == short_name("hdel")) &&
                   resp::is_by_server(write.words[0]);
  edit.is_addition = edit.action == Action::put || edit.action == Action::change;
  if (rule->reader != nullptr) rule->reader(edit, std::span(write.words).subspan(word + 1), write);
  if (write.note && write.note->kind == Note::whole && edit.action == Action::remove_key)
    edit.whole = parse_unsigned(write.note->content).value_or(0);
  if (write.note && write.note->kind == Note::repair && edit.action == Action::put) {
    edit.action = Action::repair;
    edit.replaces = edit.is_addition = false;
    edit.deadline.reset();
  }
  read_lifetime(write, edit);
  return edit;
}

bool is_list_write(const Write& write) {
  const Rule* const rule = reading_of(write);
  if (rule == nullptr) return false;
  const bool may_revive = rule->action == Action::deadline && write.note;
  return (may_revive ? read_edit(write, 1).type : rule->type) == Type::list;
}

bool needs_home(const Write& write) { return reading_of(write) == &kWithoutRule; }

bool is_obeyed(const Write& write) {
  // Sentinels discover each other through this channel, and the Sentinels of two sites must stay
  // apart.
  if (write.is_message()) return write.words.size() > 1 && write.words[1] != "__sentinel__:hello";
  return write.is_flush() || write.is_function() || write.is_catalog() ||
         reading_of(write) != nullptr;
}

std::uint64_t name_hash(Bytes text, std::uint64_t seed, bool has_length) {
  return hash_bytes(text, {0x9E3779B97F4A7C15 ^ seed,
                           0xD1B54A32D192ED03 * (has_length ? 2 * text.size() + 3 : 1)});
}

std::string encoded(const Command& words) {
  std::string command;
  return resp::append_command(command, words), command;
}

Bytes library_in(const Command& words) {
  const std::uint64_t verb = words.size() > 2 ? short_name(words[1]) : 0;
  if (verb != short_name("load")) return verb == short_name("delete") ? words[2] : Bytes();
  Bytes name = words.back().substr(words.back().find('=') + 1);
  name.remove_prefix(name.starts_with('"') || name.starts_with('\'') ? 1 : 0);
  return name.substr(0, name.find_first_of(" \t\r\n\"'"));
}

const Rule* find_rule(Bytes command) {
  static const auto by_name = [] {
    std::unordered_map<Bytes, Rule> all;
    for (const TypeRules* const each : kRulesOfTypes)
      for (Rule rule : each->commands)
        for (rule.type = each->type; !rule.names.empty();)
          CHECK(all.emplace(take_until(rule.names, ' '), rule).second);
    return all;
  }();
  const auto found = by_name.find(command);
  return found != by_name.end() ? &found->second : nullptr;
}

Command put_command(Type type, Bytes key, const Edit::Cell& cell) {
  const TypeRules& rules = rules_of(type);
  return rules.special_put ? rules.special_put(key, cell.value) : fill_in(rules.put, key, cell);
}

Command remove_command(Type type, Bytes key, Bytes cell) {
  return fill_in(rules_of(type).remove, key, {cell});
}

Command add_command(Type type, Bytes key, const Edit::Cell& cell, bool is_real) {
  return fill_in(is_real ? rules_of(type).add_real : rules_of(type).add, key, cell);
}

std::string repair_command(const store::Entry& entry, Bytes cell) {
  const auto repair = rules_of(type_of(entry)).repair;
  return repair != nullptr ? repair(entry, cell) : "";
}

std::string marked_name(Bytes name, Beginning beginning) {
  std::string marked = upper(name);
  char& letter = marked[marked.size() - (beginning == Beginning::key ? 1 : 2)];
  letter = static_cast<char>(letter | 0x20);
  return marked;
}

Beginning beginning_in(Bytes name) {
  constexpr std::size_t kLettersMin = 4;
  if (name.size() < kLettersMin || is_small(name[0])) return Beginning::none;
  const Bytes::const_iterator small = std::ranges::find_if(name, is_small);
  if (small == name.end() - 1) return Beginning::key;
  return small == name.end() - 2 && !is_small(name.back()) ? Beginning::field : Beginning::none;
}

std::string Revival::note() const {
  Packer out{std::string(kRevivalPrefix)};
  expiry.pack(out);
  return std::move(out.bytes += commands);
}

std::optional<Revival> Revival::of(const Write& write) {
  if (!write.note || write.note->kind != Note::whole || !write.note->content.starts_with('='))
    return std::nullopt;
  Unpacker in(write.note->content.substr(1));
  Revival revival{Dot::unpack(in), in.rest()};
  Writes writes(revival.commands);
  const Write* const first = writes.next();
  if (first == nullptr || first->note || first->keys().first == 0) return std::nullopt;
  return revival;
}

}  // namespace banyan::active
