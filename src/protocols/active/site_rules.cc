#include "protocols/active/site_rules.h"

#include "base/crc.h"
#include "commands/keys.h"
#include "commands/streams/stream_args.h"
#include "commands/streams/stream_handlers.h"
#include "data/values/opaque_body.h"
#include "data/values/set.h"
#include "protocols/active/data.h"
#include "protocols/active/logged_forms.h"
#include "protocols/active/vector_elements.h"
#include "resp/request_writer.h"

namespace banyan::active {

namespace {

using commands::Call;

Result<> shrink(Call& call, const Rules&) {
  TRY(const bool has_changed, changes(call));
  if (const Words words = has_changed ? logged(call) : Words(); words.size() > 1)
    log_if_gone(call, words[1]);
  return {};
}

// The handler logs a pop of all members as DEL, which does not say what the client has received.
Result<> pop_members(Call& call, const Rules& rules) {
  const store::Entry* const entry = call.size() == 3 ? call.db.peek(call.key()) : nullptr;
  if (entry == nullptr || entry->type() != values::Type::set ||
      std::cmp_less(parse_int(call.arg(2)).value_or(0), values::Set::of(entry->body()).size()))
    return shrink(call, rules);
  Words words{"SREM", std::string(call.arg(1))};
  IntegerText room;
  values::Set::of(entry->body()).for_each([&](const auto& each) {
    words.emplace_back(each.as_text(room));
  });
  TRY_DO(run_handler(call));
  call.effects().take_back();
  log(call, words);
  log_if_gone(call, call.arg(1));
  return {};
}

// The command is logged even if it changed nothing, because it must survive a concurrent write that
// had not seen it.
Result<> add_members(Call& call, const Rules&) {
  TRY(const bool has_changed, changes(call));
  const bool has_options = call.spec.name == "zadd" && !parse_double(call.arg(2));
  if (!has_changed && !has_options) call.effects().instead(call.words);
  return {};
}

// Only the new items are logged, because other sites expect that each item was new here
// (bloom_additions.h).
Result<> add_items(Call& call, const Rules&) {
  const store::Entry* const entry = call.db.peek(call.key());
  if (entry == nullptr || entry->type() != values::Type::bloom_filter) return run_handler(call);
  const sketches::BloomFilter* const filter = &values::BloomBody::of(entry->body());
  Command words{call.arg(0), call.arg(1)};
  std::set<Bytes> added;
  for (const Bytes item : call.words.subspan(2))
    if (!filter->contains(item) && added.insert(item).second) words.push_back(item);
  TRY(const bool has_changed, changes(call));
  if (has_changed && call.effects().verbatim()) call.effects().instead(words);
  return {};
}

Result<> add_real(Call& call, const Rules&) {
  TRY_DO(run_handler(call));
  call.effects().take_back();
  call.effects().instead(call.words);
  return {};
}

Result<> move_member(Call& call, const Rules&) {
  TRY(const bool has_changed, changes(call));
  if (!has_changed) return {};
  call.effects().instead({"SADD", call.arg(2), call.arg(3)});
  call.effects().instead({"SREM", call.arg(1), call.arg(3)});
  log_if_gone(call, call.arg(1));
  return {};
}

// Conditions such as NX and GT are evaluated here, and only the resulting deadline is logged.
Result<> set_deadline(Call& call, const Rules&) {
  TRY(const bool has_changed, changes(call));
  const store::Entry* const entry = has_changed ? call.db.peek(call.key()) : nullptr;
  if (entry == nullptr) return {};
  call.effects().take_back();
  call.effects().instead({"PEXPIREAT", call.arg(1), std::to_string(entry->expiry())});
  return {};
}

Result<> refuse(Call& call, const Rules&) {
  return fail(upper(call.spec.name) + " is not allowed on an active site");
}

// ---- Whole values.

void log_whole(Call& call, unsigned database, const store::Key& key) {
  const bool is_other = database != call.db.number();
  const std::string commands = whole_commands(key.text, call.db.other(database).peek(key));
  if (is_other) call.effects().instead({"SELECT", std::to_string(database)});
  Writes writes(commands, 0, 0);
  while (const Write* const write = writes.next()) {
    if (write->note) call.effects().instead({"PING", note_text(Note::whole, write->note->content)});
    call.effects().instead(write->words);
  }
  if (is_other) call.effects().instead({"SELECT", std::to_string(call.db.number())});
}

Result<> write_whole(Call& call, const Rules&) {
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

// ---- Documents.

// NX stays in the log of a new document, so that a replay spares one that this site had lost.
Result<> set_document(Call& call, const Rules&) {
  const bool has_nx = std::ranges::any_of(
      call.words.subspan(4), [](Bytes each) { return equals_ignoring_case(each, "NX"); });
  if (!has_nx || call.db.peek(call.key()) != nullptr) return run_handler(call);
  TRY(const bool has_changed, changes(call));
  if (!has_changed) return {};
  Words words = logged(call);
  words.emplace_back("NX");
  call.effects().take_back();
  log(call, words);
  return {};
}

// Rules::run() marks only the last key of a command as new.
Result<> set_documents(Call& call, const Rules&) {
  std::set<Bytes> created;
  for (const store::Key& key : call.keys)
    if (call.db.peek(key) == nullptr) created.insert(key.text);
  TRY_DO(run_handler(call));
  const std::string all(call.effects().encoded());
  call.effects().take_back();
  Writes writes(Bytes(all).substr(call.effects().encoded().size()), 0, 0);
  while (const Write* const write = writes.next()) {
    Command words = write->words;
    const std::string marked = marked_name(words[0], Beginning::key);
    if (created.erase(words[1]) > 0) words[0] = marked;
    call.effects().instead(words);
  }
  return {};
}

// ---- Streams.

const values::StreamValue* find_stream_value(Call& call) {
  const store::Entry* const entry = call.db.peek(call.key());
  return entry != nullptr && entry->type() == values::Type::stream
             ? &values::Stream::of(entry->body())
             : nullptr;
}

std::string id_text(values::StreamId id) { return std::string(values::StreamIdText(id).text()); }

// The trim is logged with MAXLEN instead of MINID. On a Redis replica, MINID stops at a deleted
// entry with a higher ID, and the merge leaves such entries in front of one that it has inserted
// (stream_history.h).
void log_trim(Call& call, const values::StreamValue& stream) {
  values::StreamReader reader(stream, values::kStreamIdMin, values::kStreamIdMax);
  const values::StreamId first =
      reader.next() ? reader.entry().id : stream.last_id().next().value_or(values::kStreamIdMax);
  call.effects().instead({"PING", note_text(Note::below, id_text(first))});
  call.effects().instead({"XTRIM", call.arg(1), "MAXLEN", std::to_string(stream.size())});
  if (stream.size() == 0 && first == stream.last_id())
    call.effects().instead({"XDEL", call.arg(1), id_text(first)});
}

// Discards what XADD or XTRIM has logged, and logs `first` instead. Their commands about groups,
// producers and single entries are logged again after it.
void log_stream_parts(Call& call, const Command& first) {
  const std::vector<Words> parts = all_logged(call);
  call.effects().take_back();
  if (!first.empty()) call.effects().instead(first);
  for (const Words& part : parts)
    if (part[0] == "XACK" || part[0] == "XDEL" || part[0] == "XIDMPRECORD") log(call, part);
}

Result<> trim_stream(Call& call, const Rules&) {
  TRY(const bool has_changed, changes(call));
  if (!has_changed) return {};
  log_stream_parts(call, {});
  log_trim(call, *find_stream_value(call));
  return {};
}

// The actual ID is logged, because "$" means a different ID in other sites.
Result<> place_group(Call& call, const Rules&) {
  TRY_DO(run_handler(call));
  Words words(call.words.begin(), call.words.end());
  words[4] = id_text(find_stream_value(call)->find_group(words[3])->last_id);
  call.effects().take_back();
  log(call, words);
  return {};
}

// The consumer's pending entries are logged in an XACK, because other sites may concurrently
// deliver more entries to it.
Result<> remove_consumer(Call& call, const Rules&) {
  const values::StreamValue* const stream = find_stream_value(call);
  const auto* const group = stream != nullptr ? stream->find_group(call.arg(3)) : nullptr;
  const auto* const consumer = group != nullptr ? group->find_consumer(call.arg(4)) : nullptr;
  if (consumer == nullptr || consumer->pending.size() == 0) return run_handler(call);
  Words words{"XACK", std::string(call.arg(2)), std::string(call.arg(3))};
  const auto& ids = consumer->pending;
  for (auto at = ids.begin(); !ids.is_end(at); at = ids.next(at))
    words.push_back(id_text(ids.at(at)));
  TRY_DO(run_handler(call));
  call.effects().take_back();
  log(call, words);
  call.effects().instead(call.words);
  return {};
}

}  // namespace

void Rules::set_site_number(unsigned number) {
  sequence_remainder_ = number;
  sequence_step_ = kSitesMax;
}

// A site that counts in steps of eight would need half a million entries in one millisecond to
// reach these numbers.
void Rules::add_name_to_ids(Bytes name) {
  constexpr std::uint64_t kMarks = 1 << 19;
  const std::uint64_t mark = kMarks + crc64(0, name) % kMarks;
  sequence_remainder_ = mark * kSitesMax + sequence_remainder_ % kSitesMax;
  sequence_step_ = 2 * kMarks * kSitesMax;
}

Result<> Rules::add_entry(Call& call, const Rules& rules) {
  TRY(const streams::StreamAddOptions options, streams::parse_xadd(call));
  const values::StreamValue* stream = find_stream_value(call);
  const values::StreamId last = stream != nullptr ? stream->last_id() : values::StreamId();
  const std::uint64_t size = stream != nullptr ? stream->size() : 0;
  values::StreamId id = options.id;
  if (!options.has_id) id.ms = std::max(last.ms, static_cast<std::uint64_t>(call.now()));
  Command words(call.words.begin(), call.words.end());
  std::optional<values::StreamId> own_id;
  const std::uint64_t step = rules.sequence_step_;
  if (!(options.has_id && options.has_seq) && last.seq < UINT64_MAX - step) {
    const std::uint64_t least = id.ms == last.ms ? last.seq + 1 : 0;
    id.seq = least + (rules.sequence_remainder_ + step - least % step) % step;
    own_id = id;
  }
  TRY_DO(streams::add_entry(call, options, own_id));
  if (call.effects().dirty() == 0) return {};
  stream = find_stream_value(call);
  words.erase(words.begin() + 2, words.begin() + static_cast<std::ptrdiff_t>(options.id_word));
  const std::string chosen = id_text(stream->last_id());
  words[2] = chosen;
  log_stream_parts(call, words);
  if (stream->size() <= size) log_trim(call, *stream);
  return {};
}

// SET with KEEPTTL is logged with the actual deadline, because the key may have a different one in
// other sites.
Result<> Rules::set(Call& call, const Rules& rules) {
  if (call.size() == 3) return run_handler(call);
  TRY(const bool has_changed, changes(call));
  const store::Entry* const entry = has_changed ? call.db.peek(call.key()) : nullptr;
  if (entry == nullptr) return {};
  const auto has_word = [&](Bytes word) {
    return std::ranges::any_of(call.words.subspan(3),
                               [&](Bytes each) { return equals_ignoring_case(each, word); });
  };
  if (entry->has_expiry() && has_word("NX")) rules.on_lock_(call.arg(1));
  if (!has_word("KEEPTTL")) return {};
  call.effects().take_back();
  log_whole(call, call.db.number(), call.key());
  return {};
}

std::optional<Rules::Form> Rules::form_of(Bytes command) {
  const std::pair<Form, Bytes> forms[] = {
      {set, " set "},
      {nullptr, " del unlink "},
      {add_members, " sadd setbit zadd "},
      {add_items, " bf.madd "},
      {add_real, " incrbyfloat hincrbyfloat "},
      {pop_members, " spop "},
      {move_member, " smove "},
      {set_deadline, " expire expireat pexpire pexpireat "},
      {[](Call& call, const Rules&) { return move_elements(call); }, " blmovem lmovem "},
      {write_whole,
       " bitop cms.merge copy georadius georadiusbymember geosearchstore himport|set move pfdebug"
       " pfmerge rename renamenx restore restore-asking sdiffstore sinterstore sort sunionstore"
       " trimslots zdiffstore zinterstore zrangestore zunionstore "},
      {[](Call& call, const Rules&) { return write_element(call); }, " vadd vsetattr "},
      {set_document, " json.set "},
      {set_documents, " json.mset "},
      // These log single edits (document_edit.h).
      {nullptr,
       " json.arrappend json.arrinsert json.arrpop json.arrtrim json.clear json.del json.forget"
       " json.merge json.numincrby json.nummultby json.numpowby json.strappend json.toggle "},
      {nullptr,
       " bf.add bf.insert bf.loadchunk bf.reserve cf.add cf.addnx cf.compact cf.del cf.insert "
       "cf.insertnx cf.loadchunk cf.reserve cms.incrby cms.initbydim cms.initbyprob topk.add "
       "topk.incrby topk.reserve "},
      {nullptr,
       " cluster|flushslot function|delete function|flush function|load function|restore"
       " xgroup|createconsumer xgroup|destroy "},
      {nullptr,
       " ft._merge ft._purge ft.aliasadd ft.aliasdel ft.aliasupdate ft.alter ft.create ft.drop"
       " ft.dropindex "},
      {refuse, " swapdb "},
      {add_entry, " xadd "},
      {trim_stream, " xtrim "},
      {place_group, " xgroup|create xgroup|setid "},
      {remove_consumer, " xgroup|delconsumer "},
      {[](Call& call, const Rules&) { return change_list(call); },
       " blmove blmpop blpop brpop brpoplpush linsert lmove lmpop lpop lpushx lrem lset ltrim rpop"
       " rpoplpush rpushx "},
      {shrink,
       " bzmpop bzpopmax bzpopmin hdel hexpire hexpireat hgetdel hgetex hpexpire hpexpireat hsetex"
       " srem vrem zmpop zpopmax zpopmin zrem zremrangebylex zremrangebyrank zremrangebyscore "},
      {nullptr,
       " append bitfield decr decrby delifeq flushall flushdb geoadd getdel getex getset "
       "hincrby"
       " hmset hpersist hset hsetnx incr incrby lpush migrate mset msetnx persist pfadd psetex "
       "rpush"
       " setex setnx setrange xack xautoclaim xclaim xdel xreadgroup xsetid zincrby delex "
       "increx msetex xackdel xcfgset xdelex xidmprecord xnack "}};
  const std::string name = " " + std::string(command) + " ";
  for (const auto& [form, names] : forms)
    if (names.contains(name)) return form;
  return std::nullopt;
}

Rules::Rules(const commands::Registry& registry, std::function<void(Bytes)> on_lock)
    : on_lock_(std::move(on_lock)) {
  for (std::uint32_t id = 0; id < registry.id_count(); ++id) {
    const commands::CommandSpec& spec = registry.by_id(id);
    forms_.push_back(form_of(spec.name).value_or(
        has(spec.flags, commands::Flag::write) ? write_whole : nullptr));
    traits_.push_back(LifetimeLog::Traits::of(spec, forms_.back() == write_whole));
  }
}

Result<> Rules::run(Call& call, std::size_t id) const {
  const Form form = forms_[id];
  if (&call.session == unlogged_) return run_unlogged(call, form);
  if (!call.effects().wanted() || call.session.imports_slots) return call.spec.run(call);
  if (!traits_[id].writes) return form == nullptr ? call.spec.run(call) : form(call, *this);
  LifetimeLog::Scope command(lifetimes_, call, traits_[id]);
  TRY_DO(form == nullptr ? call.spec.run(call) : form(call, *this));
  command.end();
  return {};
}

void Rules::before_expiry(commands::Context& context, unsigned database, const store::Entry& entry,
                          std::optional<Bytes> field) const {
  lifetimes_.before_expiry(context, database, entry, field);
}

Result<> Rules::run_unlogged(Call& call, Form form) const {
  commands::Effects& effects = call.effects();
  effects.begin(captured_ != nullptr);
  if (captured_ == nullptr) return call.spec.run(call);
  Result<> result = form == nullptr ? call.spec.run(call) : form(call, *this);
  *captured_ += effects.encoded();
  const std::uint64_t changes = effects.dirty();
  if (effects.verbatim() && changes > 0) resp::append_command(*captured_, call.words);
  effects.begin(false);
  effects.changed(changes);
  return result;
}

}  // namespace banyan::active
