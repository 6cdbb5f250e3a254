#include "protocols/active/lifetime_log.h"

#include <ranges>
#include <set>

#include "base/number.h"
#include "commands/collections/hash_access.h"
#include "resp/by_server.h"
#include "resp/request_writer.h"

namespace banyan::active {

namespace {

using commands::Call;

thread_local bool is_in_write = false;

bool is_among(Bytes name, Bytes names) { return names.contains(" " + std::string(name) + " "); }

// Other sites may have deleted a hash without a living field, together with its deadline.
void expire_if_all_fields_have(Call& call, const store::Key& key) {
  commands::Context& context = call.db.context();
  if (context.keyspace.table(call.db.number(), key).field_expiries().soonest() >= call.now())
    return;
  const store::Entry* const entry = call.db.peek(key);
  if (entry == nullptr || entry->type() != values::Type::hash) return;
  bool is_over = true;
  std::uint64_t cursor = 0;
  do
    cursor = values::HashView(entry->body()).scan(cursor, [&](const values::HashField& each) {
      is_over = is_over && has_passed(each.expiry, call.now());
    });
  while (is_over && cursor != 0);
  if (!is_over) return;
  context.expiry = commands::ExpiryMode::remove;
  (void)collections::expire_fields(call.db, key, SIZE_MAX);
}

// A command with two keys moves elements to the second one.
Beginning beginning_of(Call& call) {
  if (call.keys.empty()) return Beginning::none;
  const store::Entry* const entry = call.db.peek(call.keys.back());
  if (entry == nullptr) return Beginning::key;
  if (entry->type() != values::Type::hash ||
      (!call.spec.name.starts_with("hincrby") && call.spec.name != "hsetnx"))
    return Beginning::none;
  const std::optional<UnixMs> deadline = Lifetime{{}, call.arg(2)}.deadline_in(entry);
  return !deadline || has_passed(*deadline, call.now()) ? Beginning::field : Beginning::none;
}

// Returns true if the command sets a deadline that has passed, whatever the present one is.
bool ends_at_once(const Call& call) {
  const Bytes name = call.spec.name;
  if (!name.ends_with("getex") && (find_word(call, "nx") != 0 || find_word(call, "gt") != 0))
    return false;
  const std::size_t word = name.ends_with("getex") ? 3 : 2;
  const std::string unit = word == 3 && call.size() > 3 ? lower(call.arg(2)) : std::string(name);
  const std::optional<std::int64_t> time =
      word < call.size() ? parse_int(call.arg(word)) : std::nullopt;
  if (!time || unit == "fields") return false;
  const UnixMs unit_ms = unit.contains("pex") || unit == "pxat" ? 1 : 1000;
  return *time <= (unit.ends_with("at") ? call.now() / unit_ms : 0);
}

// Returns the index of a key that the command overwrites with a result that may be nothing, or 0.
std::size_t overwritten_word(const Call& call) {
  const Bytes name = call.spec.name;
  const auto has = [&](Bytes word) { return find_word(call, word) != 0; };
  if (name == "ft.del") return 2;
  if (name == "set") return (has("exat") || has("pxat")) && call.size() == (has("get") ? 6 : 5);
  if (name.ends_with("store")) return name != "restore" || has("replace");
  if (name == "sort" || name.starts_with("georadius"))
    return has("store") ? find_word(call, "store") + 1 : 0;
  return name == "bitop" ? 2 : 0;
}

// Returns what the command deletes if it exists, or nothing if that depends on its value.
Command deletion_in(const Call& call) {
  const Bytes name = call.spec.name;
  if (is_among(name, " del unlink hdel srem zrem vrem xdel "))
    return {call.words.begin(), call.words.end()};
  if (const std::size_t word = overwritten_word(call); word != 0 && word < call.size())
    return {"DEL", call.arg(word)};
  const bool deletes =
      name.starts_with("json.") ? call.size() == 2 || call.arg(2) == "$" || call.arg(2) == "."
      : name == "delex" ? call.size() == 2
                        : name.ends_with("getdel") || (name.contains("ex") && ends_at_once(call));
  if (!deletes) return {};
  if (!name.starts_with('h')) return {"DEL", call.arg(1)};
  Command words{"HDEL", call.arg(1)};
  const std::size_t first = std::min(find_word(call, "fields") + 2, call.size() - 1);
  for (const Bytes field : call.words.subspan(first) |
                               std::views::take(parse_unsigned(call.arg(first - 1)).value_or(1)))
    words.push_back(field);
  return words;
}

// Takes back what the command wants to be logged. The expiries that it has met stay.
std::string take_logged(Call& call) {
  commands::Effects& effects = call.effects();
  const bool is_verbatim = effects.verbatim() && effects.dirty() > 0;
  std::string logged(effects.encoded());
  effects.take_back();
  logged.erase(0, effects.encoded().size());
  if (is_verbatim) resp::append_command(logged, call.words);
  return logged;
}

void mark_beginning(Call& call, Beginning beginning) {
  if (commands::Effects& effects = call.effects(); effects.verbatim()) {
    if (effects.dirty() == 0) return;
    const std::string name = marked_name(call.words[0], beginning);
    thread_local Command words;
    words.assign(call.words.begin(), call.words.end());
    words[0] = name;
    return effects.instead(words);
  }
  std::string logged = take_logged(call);
  for (const Write& write : Writes(logged)) {
    const std::size_t word = write.keys().first;
    if (word == 0 || write.words[word] != call.keys.back().text) continue;
    const Bytes name = write.words[0];
    if (read_edit(write, word).removes_key()) break;  // it is logged as a whole value
    std::ranges::copy(marked_name(name, beginning), logged.begin() + (name.data() - logged.data()));
    break;
  }
  call.effects().instead_encoded(logged);
}

}  // namespace

std::size_t find_word(const Call& call, Bytes word, std::size_t from) {
  for (std::size_t i = from; i < call.size(); ++i)
    if (call.is(i, word)) return i;
  return 0;
}

LifetimeLog::Traits LifetimeLog::Traits::of(const commands::CommandSpec& spec) {
  const bool writes = has(spec.flags, commands::Flag::write);
  const bool sets = is_among(spec.name, " getset mset msetex msetnx psetex set setex setnx ");
  const bool adds = has(spec.flags, commands::Flag::deny_oom) || spec.name == "smove";
  return {.writes = writes,
          .sets_string = sets,
          .may_create = writes && adds && !sets,
          .may_delete =
              spec.name.ends_with("store") ||
              is_among(spec.name,
                       " bitop del delex expire expireat ft.del georadius georadiusbymember getdel"
                       " getex hdel hexpire hexpireat hgetdel hgetex hpexpire hpexpireat json.del"
                       " json.forget pexpire pexpireat set sort srem unlink vrem xdel zrem ")};
}

LifetimeLog::Scope::Scope(const LifetimeLog& log, Call& call, Traits traits)
    : log_(log),
      call_(call),
      may_delete_(traits.may_delete),
      may_be_parked_(log.horizon.has_parked()) {
  const Bytes name = call.spec.name;
  is_in_write = true;
  // Most commands that set a deadline leave expired data hidden.
  if (may_delete_ && name.contains("ex") && ends_at_once(call))
    call.db.context().expiry = commands::ExpiryMode::remove;
  if (call.size() != 3 || name != "set")
    for (const store::Key& key : call.keys) expire_if_all_fields_have(call, key);
  if (traits.may_create) beginning_ = beginning_of(call);
  if (may_be_parked_ && (!traits.sets_string || name.ends_with("nx") || find_word(call, "nx") != 0))
    for (const store::Key& key : call.keys)
      if (call.db.peek(key) == nullptr) missing_.push_back(key.text);
}

LifetimeLog::Scope::~Scope() { is_in_write = false; }

void LifetimeLog::Scope::end() {
  if (beginning_ != Beginning::none) mark_beginning(call_, beginning_);
  if (may_delete_) log_deletion();
  if (may_be_parked_ && (!missing_.empty() || call_.spec.name.starts_with('h'))) share_expiries();
}

// HDEL is logged with all its fields, but HGETDEL and the like only with those that they find.
void LifetimeLog::Scope::log_deletion() {
  commands::Effects& effects = call_.effects();
  const bool has_changed = effects.dirty() > 0, is_of_fields = call_.spec.name.starts_with('h');
  const bool has_met_expired = !has_changed && effects.count() > 0;
  if (!(log_.horizon.may_lack_keys || may_be_parked_ || has_met_expired) ||
      (has_changed && (!is_of_fields || call_.spec.name == "hdel")))
    return;
  const Command words = deletion_in(call_);
  if (words.empty() || (words[0] == "DEL" && call_.db.peek(call_.db.key(words[1])) != nullptr))
    return;
  const std::string logged = take_logged(call_);
  effects.instead(words);
  effects.instead_encoded(logged);
}

// Puts a shared expiry in front of each logged write that relies on the absence of parked data.
void LifetimeLog::Scope::share_expiries() {
  const Bytes name = call_.spec.name;
  const bool creates_fields =
      beginning_ == Beginning::field || (name == "hsetex" && find_word(call_, "fnx") != 0);
  std::set<Bytes> missing(missing_.begin(), missing_.end());
  const std::string logged = take_logged(call_);
  std::string all;
  Bytes rest = logged;
  for (const Write& write : Writes(logged, call_.db.number())) {
    all += Bytes(rest.data(), write.raw.data());
    rest = Bytes(write.raw.data(), rest.data() + rest.size());
    if (write.database != call_.db.number()) continue;
    for (const std::size_t i : write.key_words()) {
      const Edit edit = read_edit(write, i);
      const bool is_deletion = edit.action == Action::remove_key && edit.whole == 0;
      if (edit.is_emptied ? name.starts_with('h') : missing.erase(edit.key) > 0 && !is_deletion)
        all += Lifetime{edit.key}.expiry_command(call_.now());
      else if (creates_fields && edit.is_addition)
        for (const Edit::Cell& cell : edit.cells)
          all += Lifetime{edit.key, cell.name}.expiry_command(call_.now());
    }
  }
  call_.effects().instead_encoded(all += rest);
}

void LifetimeLog::before_expiry(commands::Context& context, unsigned database,
                                const store::Entry& entry, std::optional<Bytes> field) const {
  if (!context.effects.wanted()) return;
  const Lifetime lifetime{entry.key(), field};
  const bool is_emptied =
      entry.type() == values::Type::hash && values::HashView(entry.body()).size() == 0;
  const UnixMs deadline =
      is_emptied ? context.now - 1 : lifetime.deadline_in(&entry).value_or(kNoExpiry);
  const bool is_final = deadline < horizon.final_before;
  constexpr std::size_t kParkedBytesMax = 32 * 1024 * 1024, kSamples = 5;
  const auto note = [&](Bytes content) {
    context.effects.before({"PING", note_text(Note::below, content)});
  };
  const std::string named = std::to_string(lifetime.deadline_in(&entry).value_or(kNoExpiry));
  if (!is_in_write && is_final) return note("");
  if (!is_in_write && horizon.parks && (field || entry.memory_bytes(kSamples) <= kParkedBytesMax) &&
      horizon.parks(context, database, entry.key(), field || is_emptied))
    return note(named + std::string(kParkedMark) + lifetime.value_in(entry));
  if (!is_final && !is_emptied) note(named);
  // The deletion of the empty hash would also remove the fields that are parked.
  if (!is_emptied || !horizon.has_parked()) return;
  note(std::to_string(context.now));
  context.effects.before({resp::by_server("DEL"), entry.key()});
}

}  // namespace banyan::active
