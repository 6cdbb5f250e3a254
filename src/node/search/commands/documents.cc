// FT.ADD, FT.DEL, FT.GET and FT.MGET, with which RediSearch 1 stored its documents. They are
// commands on hashes here, as in Redis 8, and the log gets DEL and HSET.
#include "data/values/hash_value.h"
#include "node/search/commands/handlers.h"
#include "node/search/search_driver.h"
#include "search/index/sources.h"
#include "search/requests/options.h"

namespace banyan::node {
namespace {

Result<const search::Definition*> index_of_hashes(commands::Call& call) {
  const auto* const index =
      node_of(call).search().catalog_of(call.db.number()).find_index(call.arg(1));
  if (index == nullptr) return search::index_not_found(call.arg(1));
  if (index->second.definition->is_json)
    return fail(fmt::format("{} needs an index of hashes", upper(call.spec.name)));
  return index->second.definition.get();
}

struct OldDocument {
  bool replaces = false, is_partial = false, creates = true;
  std::optional<Bytes> condition = {};
  std::vector<Bytes> words = {};  // of HSET
};

Result<OldDocument> parse_document(const commands::Call& call, const search::Definition& index) {
  const std::optional<double> score = parse_double(call.arg(3));
  if (!score) return search::fail_with_code("ADD_ARGS", "Could not parse document score");
  if (!(*score >= 0 && *score <= 1))
    return search::fail_with_code("ADD_ARGS", "Score must be between 0 and 1");
  OldDocument document{.words = {"HSET", call.arg(2)}};
  std::vector<Bytes> own;
  if (*score != index.score) own = {index.score_path(), call.arg(3)};
  std::size_t i = 4;
  for (; i < call.size() && !call.is(i, "FIELDS"); ++i) {
    const bool has_value = call.is(i, "LANGUAGE") || call.is(i, "PAYLOAD") || call.is(i, "IF");
    if (has_value && i + 1 == call.size())
      return search::fail_with_code(
          "ADD_ARGS",
          fmt::format(
              "Parsing error for document option {}: Expected an argument, but none provided",
              upper(call.arg(i))));
    if (call.is(i, "LANGUAGE")) {
      if (!search::parse_language(call.arg(++i)))
        return search::fail_with_code("ADD_ARGS", "Unsupported language");
      own.insert(own.end(), {index.language_path(), call.arg(i)});
    } else if (call.is(i, "PAYLOAD")) {
      own.insert(own.end(), {index.payload_path(), call.arg(++i)});
    } else if (call.is(i, "IF")) {
      document.condition = call.arg(++i);
    } else if (call.is(i, "REPLACE") || call.is(i, "PARTIAL")) {
      (call.is(i, "REPLACE") ? document.replaces : document.is_partial) = true;
    } else if (call.is(i, "NOCREATE")) {
      document.creates = false;
    } else if (!call.is(i, "NOSAVE")) {  // an index needs its keys
      return search::fail_with_code(
          "ADD_ARGS", fmt::format("Unknown keyword `{}` provided", call.arg(i).substr(0, 128)));
    }
  }
  if (i == call.size()) return search::fail_with_code("ADD_ARGS", "No field list found");
  if ((call.size() - i) % 2 == 0)
    return search::fail_with_code("ADD_ARGS", "Fields must be specified in FIELD VALUE pairs");
  // The usual score is stored only to replace another one, or to give the hash a field.
  if (*score == index.score && (document.is_partial || i + 1 == call.size()))
    own.insert(own.end(), {index.score_path(), call.arg(3)});
  document.words.insert(document.words.end(),
                        call.words.begin() + static_cast<std::ptrdiff_t>(i) + 1, call.words.end());
  document.words.insert(document.words.end(), own.begin(), own.end());
  return document;
}

Result<bool> holds_for(Bytes condition, const search::Definition& index, const store::Entry& entry,
                       UnixMs now) {
  search::Row row;
  TRY(const search::Expression expression,
      search::parse_expression(condition, [&](Bytes name) -> Result<std::size_t> {
        const search::Load load = search::load_of(name, &index);
        row.push_back(search::Source(load.path, false).load(load, entry, now));
        return row.size() - 1;
      }));
  return search::admits(expression, row);
}

Result<> store_fields(commands::Call& call, std::span<const Bytes> words) {
  resp::Output unused;
  resp::ReplyWriter reply(unused, call.reply.protocol());
  const commands::CommandSpec& spec = *call.registry.look_up_in_stream("hset").spec;
  commands::Call inner{words, call.keys,     spec,      call.session,         call.db,
                       reply, call.registry, call.node, call.string_bytes_max};
  TRY_DO(spec.run(inner));
  call.effects().instead(words);
  return {};
}

void write_document(commands::Call& call, const search::Definition& index, const store::Key& key) {
  const store::Entry* const entry = call.db.find(key);
  if (entry == nullptr || entry->type() != values::Type::hash || !index.covers(key.text))
    return call.reply.null();
  const auto array = call.reply.begin_array();
  std::size_t count = 0;
  values::HashView(entry->body()).for_each([&](const values::HashField& field) {
    const Bytes name = field.member;
    if (field.expiry != kNoExpiry && field.expiry < call.now()) return;
    if (name == index.score_path() || name == index.language_path() || name == index.payload_path())
      return;
    call.reply.bulk(name);
    call.reply.bulk(field.value);
    count += 2;
  });
  call.reply.end_array(array, count);
}

}  // namespace

Result<> add_document(commands::Call& call) {
  TRY(const search::Definition* index, index_of_hashes(call));
  TRY(const OldDocument document, parse_document(call, *index));
  TRY(const store::Entry* old, call.db.find(call.key(), values::Type::hash));
  if (old == nullptr && !document.creates)
    return search::fail_with_code("DOCUMENT_NOT_FOUND", "Document does not exist");
  if (old != nullptr && !document.replaces)
    return search::fail_with_code("DOCUMENT_EXISTS", "Document already exists");
  if (old != nullptr && document.condition) {
    TRY(const bool holds, holds_for(*document.condition, *index, *old, call.now()));
    if (!holds) return call.reply.simple("NOADD"), Result<>();
  }
  if (old != nullptr && !document.is_partial) {
    call.db.erase(call.key());
    call.db.changed(call.key(), commands::EventKind::generic, "del");
    call.effects().instead({"DEL", call.arg(2)});
  }
  TRY_DO(store_fields(call, document.words));
  call.reply.ok();
  return {};
}

Result<> delete_document(commands::Call& call) {
  if (call.size() > 4 || (call.size() == 4 && !call.is(3, "DD"))) return fail(Errc::syntax);
  TRY_DO(index_of_hashes(call));
  TRY(const store::Entry* old, call.db.find(call.key(), values::Type::hash));
  call.reply.integer(old != nullptr ? 1 : 0);
  if (old == nullptr) return {};
  call.db.erase(call.key());
  call.db.changed(call.key(), commands::EventKind::generic, "del");
  call.effects().instead({"DEL", call.arg(2)});
  return {};
}

Result<> get_documents(commands::Call& call) {
  TRY(const search::Definition* index, index_of_hashes(call));
  if (call.spec.name == "ft.mget") call.reply.array(call.keys.size());
  for (const store::Key& key : call.keys) write_document(call, *index, key);
  return {};
}

}  // namespace banyan::node
