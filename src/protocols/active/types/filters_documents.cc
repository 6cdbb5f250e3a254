// Filters, suggestions and JSON documents. Such a value is one cell, and is repaired with its DUMP.
#include "commands/keys/dump_codec.h"
#include "data/values/opaque_body.h"
#include "protocols/active/commuting.h"
#include "protocols/active/types/forms.h"

namespace banyan::active {
namespace {

// A DUMP of a document begins with the type of module values, and the name "ReJSON-RL".
bool is_dump_of_document(Bytes value) {
  return value.starts_with("\x07\x81\x45\xe2\x52\x38\xdf\x91\x2c");
}

void read_dump(Edit& edit, Rest rest, const Write&) {
  edit.cells[0].value = rest[1];
  if (is_dump_of_document(rest[1])) edit.type = Type::document;
}

Command put_dump(Bytes key, Bytes value) { return {"RESTORE", key, "0", value, "REPLACE"}; }

std::string repair_dump(const store::Entry& entry, Bytes) {
  const std::string deadline = std::to_string(std::max<UnixMs>(entry.expiry(), 0));
  return resp::encode_command(
      {"RESTORE", entry.key(), deadline, keys::dump_value(entry), "REPLACE", "ABSTTL"});
}

// Only the new items are logged, because other sites expect that each item was new here
// (commuting.h).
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

constexpr Rule kFilterCommands[] = {
    {"restore", write_whole, Action::put, 4, read_dump},
    {"bf.add", nullptr, Action::change, 3, nullptr, Change::items},
    {"bf.madd", add_items, Action::change, 3, nullptr, Change::items},
    {"bf.insert bf.loadchunk bf.reserve topk.add topk.incrby topk.reserve", nullptr,
     Action::change},
    {"cf.add cf.addnx cf.del cf.insert cf.insertnx cf.loadchunk", nullptr, Action::change},
    {"cf.reserve cms.incrby cms.initbydim cms.initbyprob", nullptr, Action::change},
    {"cf.compact", nullptr, Action::change, 2},
    {"cms.merge", write_whole},
    {"ft.sugadd", nullptr, Action::change, 4},
    {"ft.sugdel", if_changed<log_emptying>, Action::change, 3}};

// NX stays in the log of a new document, so that a replay spares one that this site had lost.
Result<> set_document(Call& call, const Rules&) {
  if (!find_word(call, "nx", 4) || call.db.peek(call.key()) != nullptr) return run_handler(call);
  TRY(const bool has_changed, changes(call));
  if (!has_changed) return {};
  Words words = logged(call);
  words.emplace_back("NX");
  log_instead(call, words);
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
  for (const Write& write : Writes(Bytes(all).substr(call.effects().encoded().size()))) {
    Command words = write.words;
    const std::string marked = marked_name(words[0], Beginning::key);
    if (created.erase(words[1]) > 0) words[0] = marked;
    call.effects().instead(words);
  }
  return {};
}

void read_document(Edit& edit, Rest rest, const Write&) {
  if (rest[0] != "$") return;
  edit.action = Action::put;
  edit.cells[0].value = rest[1];
}

Command put_document(Bytes key, Bytes value) {
  return is_dump_of_document(value) ? put_dump(key, value) : Command{"JSON.SET", key, "$", value};
}

// The handlers log single edits (document_edit.h).
constexpr Rule kDocumentCommands[] = {
    {"json.set", set_document, Action::change, 4, read_document, Change::path},
    {"json.mset", set_documents},
    {"json.del", nullptr, Action::change, 3, nullptr, Change::path},
    {"json.arrappend json.arrinsert json.arrpop json.arrtrim json.numincrby json.strappend",
     nullptr, Action::change, 4, nullptr, Change::path},
    {"json.clear json.forget json.merge json.nummultby json.numpowby json.toggle"}};

}  // namespace

constexpr TypeRules kFilterRules{.type = Type::filter,
                                 .commands = kFilterCommands,
                                 .repair = repair_dump,
                                 .special_put = put_dump};
constexpr TypeRules kDocumentRules{.type = Type::document,
                                   .commands = kDocumentCommands,
                                   .repair = repair_dump,
                                   .special_put = put_document};

static const sketches::BloomFilter* find_bloom(const Write& write, Data& data) {
  const store::Entry* const entry = data.find(write.database, write.words[1]);
  return entry != nullptr && entry->type() == values::Type::bloom_filter
             ? &values::BloomBody::of(entry->body())
             : nullptr;
}

void BloomAdditions::take(const Write& write) {
  for (const Bytes item : std::span(write.words).subspan(2)) ++counts_[item];
}

bool BloomAdditions::run(const Write& write, Block& out) const {
  const sketches::BloomFilter* filter = find_bloom(write, out.data());
  std::uint64_t expected = filter != nullptr ? filter->items() : 0;
  // An item that two sites have added is counted once, whichever write comes first.
  for (const Bytes item : std::span(write.words).subspan(2))
    if (filter == nullptr || counts_.at(item) == 1 || !filter->contains(item)) ++expected;
  if (!out.run(write.database, write.words)) return false;
  filter = find_bloom(write, out.data());
  return filter != nullptr && filter->items() == expected &&
         (filter->layers().size() == 1 || filter->layers().back().figures.items > counts_.size());
}

}  // namespace banyan::active
