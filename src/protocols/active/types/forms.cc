// Also has the rules of the commands for keys of any type, and of those without keys.
#include "protocols/active/types/forms.h"

#include "commands/keys.h"
#include "resp/by_server.h"

namespace banyan::active {

namespace {

// Conditions such as NX and GT are evaluated here, and only the resulting deadline is logged.
void log_deadline(Call& call) {
  const store::Entry* const entry = call.db.peek(call.key());
  if (entry == nullptr) return;
  call.effects().take_back();
  call.effects().instead({"PEXPIREAT", call.arg(1), std::to_string(entry->expiry())});
}

void read_deadline(Edit& edit, Rest rest, const Write&) {
  edit.deadline = rest.empty() ? kNoExpiry : parse_int(rest[0]).value_or(kNoExpiry);
}

constexpr Rule kKeyCommands[] = {
    {"del unlink", nullptr, Action::remove_key, 2},
    {"expire expireat pexpire", if_changed<log_deadline>},
    {"pexpireat", if_changed<log_deadline>, Action::deadline, 3, read_deadline},
    {"persist", nullptr, Action::deadline, 2, read_deadline},
    {"copy move rename renamenx restore-asking sort trimslots", write_whole},
    {"cluster|flushslot flushall flushdb migrate"},
    {"function|delete function|flush function|load function|restore"},
    {"ft._merge ft._purge ft.aliasadd ft.aliasdel ft.aliasupdate ft.alter ft.create ft.drop"},
    {"ft.dictadd ft.dictdel ft.dropindex ft.synupdate"},
    {"ft.add ft.del ft.safeadd"},                  // are logged as DEL and HSET
    {"swapdb", write_at_home},                     // has no key, and is therefore refused
    {"cluster folded himport publish spublish"}};  // must not count as writes without a rule

}  // namespace

constexpr TypeRules kKeyRules{Type::string, kKeyCommands};

void log(Call& call, const Words& words) {
  call.effects().instead(Command(words.begin(), words.end()));
}

void log_instead(Call& call, const Words& words) {
  call.effects().take_back();
  log(call, words);
}

Result<bool> changes(Call& call) {
  TRY_DO(run_handler(call));
  return call.effects().dirty() > 0;
}

std::vector<Words> all_logged(const Call& call) {
  if (call.effects().verbatim()) return {{call.words.begin(), call.words.end()}};
  std::vector<Words> all;
  for (const Write& write : Writes(call.effects().encoded()))
    all.emplace_back(write.words.begin(), write.words.end());
  return all;
}

Words logged(const Call& call) {
  std::vector<Words> all = all_logged(call);
  return all.empty() ? Words() : std::move(all.back());
}

void log_if_gone(Call& call, Bytes key) {
  if (call.db.peek(call.db.key(key)) != nullptr) return;
  if (call.effects().verbatim()) call.effects().instead(call.words);
  call.effects().instead({resp::kDeletionOfEmptied, key});
}

void log_emptying(Call& call) {
  if (const Words words = logged(call); words.size() > 1) log_if_gone(call, words[1]);
}

// The command is logged even if it changed nothing, because it must survive a concurrent write that
// had not seen it.
Result<> add_members(Call& call, const Rules&) {
  TRY(const bool has_changed, changes(call));
  const bool has_options = call.spec.name == "zadd" && !parse_double(call.arg(2));
  if (!has_changed && !has_options) call.effects().instead(call.words);
  return {};
}

Result<> add_real(Call& call, const Rules&) {
  TRY_DO(run_handler(call));
  call.effects().take_back();
  call.effects().instead(call.words);
  return {};
}

void log_whole(Call& call, unsigned database, const store::Key& key) {
  const bool is_other = database != call.db.number();
  const std::string commands = whole_commands(key.text, call.db.other(database).peek(key));
  if (is_other) call.effects().instead({"SELECT", std::to_string(database)});
  for (const Write& write : Writes(commands)) {
    if (write.note) call.effects().instead({"PING", note_text(Note::whole, write.note->content)});
    call.effects().instead(write.words);
  }
  if (is_other) call.effects().instead({"SELECT", std::to_string(call.db.number())});
}

Result<> write_whole(Call& call, const Rules& rules) {
  TRY_DO(rules.check_copied_value(call));
  TRY(const bool has_changed, changes(call));
  if (!has_changed) return {};
  call.effects().take_back();
  unsigned database = call.db.number();
  if (call.spec.name == "move")
    log_whole(call, static_cast<unsigned>(*parse_int(call.arg(2))), call.key());
  for (std::size_t i = 3; call.spec.name == "copy" && i + 1 < call.size(); ++i)
    if (call.is(i, "DB")) database = static_cast<unsigned>(*parse_int(call.arg(++i)));
  std::vector<commands::KeyPosition> keys;
  (void)commands::find_keys(call.spec, call.words, keys);
  for (const commands::KeyPosition& key : keys)
    if (!has(key.flags, commands::KeyFlag::ro))
      log_whole(call, database, call.db.key(call.arg(key.word)));
  return {};
}

void read_names(Edit& edit, Rest rest, const Write&) {
  edit.cells.clear();
  for (const Bytes name : rest) edit.cells.push_back({name});
}

}  // namespace banyan::active
