// The commands that return values: JSON.GET, JSON.MGET and JSON.RESP.
#include <set>

#include "commands/json/families.h"
#include "commands/json/replies.h"
#include "data/documents/spelling.h"

namespace banyan::json_commands {

namespace {

using json_path::Term;

Result<Path> parse_query(Bytes text) {
  return json_path::parse_path(text, json_path::Projections::accepted);
}

struct GetRequest {
  documents::Layout layout;
  Format format = Format::string;
  std::vector<Bytes> paths;
};

Bytes* layout_option(const Call& call, std::size_t i, documents::Layout& layout) {
  if (call.is(i, "INDENT")) return &layout.indent;
  if (call.is(i, "NEWLINE")) return &layout.newline;
  return call.is(i, "SPACE") ? &layout.space : nullptr;
}

// Options and paths may come in any order.
Result<GetRequest> read_get_request(const Call& call) {
  GetRequest request;
  for (std::size_t i = 2; i < call.size(); ++i) {
    Bytes* const option = layout_option(call, i, request.layout);
    if (option == nullptr && !call.is(i, "FORMAT")) {
      if (!call.is(i, "NOESCAPE")) request.paths.push_back(call.arg(i));
    } else if (++i == call.size()) {
      return wrong_arity(call);
    } else if (option != nullptr) {
      *option = call.arg(i);
    } else if (call.reply.protocol() == resp::Protocol::resp3 || request.paths.empty()) {
      TRY(request.format, format_arg(call, i, Format::string));
    }
  }
  if (request.paths.empty()) request.paths.emplace_back(".");
  return request;
}

// A legacy path gives only its first match.
Result<Term> select_for_reply(Value root, const Path& path) {
  TRY(Term term, Selector(root).evaluate(path));
  Matches& matches = term.values;
  if (path.is_legacy && matches.size() > 1) matches.resize(1);
  if (matches.size() > 1) {
    std::size_t room = bytes_allowed(root);
    TRY_DO(claim_room(room, matches));
  }
  return term;
}

Result<> get_plainly(Call& call, Value root, Bytes text) {
  if (text == "$" || text == ".") {
    const Match whole{root, {}};
    reply_text(call.reply, {&whole, 1}, text == "$");
    return {};
  }
  TRY(const Path path, parse_query(text));
  TRY(const Term found, select_for_reply(root, path));
  if (path.is_legacy && found.values.empty()) return no_such_path();
  reply_text(call.reply, found.values, !path.is_legacy);
  return {};
}

Result<> reply_written(Call& call, const documents::LayoutWriter& writer) {
  if (!writer.text()) return reply_too_long();
  call.reply.bulk(*writer.text());
  return {};
}

Result<> get_expanded(Call& call, Value root, const GetRequest& request,
                      std::span<const Term> found) {
  std::size_t room = bytes_allowed(root);
  call.reply.array(found.size());
  for (const Term& term : found) {
    const Matches& matches = term.values;
    TRY_DO(claim_room(room, matches));
    call.reply.array(matches.size());
    for (const Match& match : matches) {
      if (request.format == Format::expand || !match.value.is_container()) {
        reply_value(call.reply, match.value, request.format);
        continue;
      }
      documents::LayoutWriter writer(request.layout, room);
      writer.write(match.value);
      TRY_DO(reply_written(call, writer));
      room -= std::min(room, writer.text()->size() - match.value.text_size());
    }
  }
  return {};
}

void write_array(documents::LayoutWriter& writer, const Matches& matches) {
  writer.open('[');
  for (const Match& match : matches) {
    writer.begin_item();
    writer.write(match.value);
  }
  writer.close(']');
}

// Several paths give an object with a member for each. One JSONPath makes all results arrays.
Result<> get_with_options(Call& call, Value root, const GetRequest& request) {
  Selector selector(root);
  std::vector<Term> found;
  std::vector<Path> projections;  // their results may point into them
  bool is_legacy = true;
  for (const Bytes text : request.paths) {
    TRY(Path path, parse_query(text));
    TRY(found.emplace_back(), selector.evaluate(path));
    is_legacy &= path.is_legacy;
    if (path.projection != nullptr) projections.push_back(std::move(path));
  }
  if (request.format != Format::string) return get_expanded(call, root, request, found);
  documents::LayoutWriter writer(request.layout, bytes_allowed(root));
  std::set<Bytes> seen;
  std::string room;
  if (found.size() > 1) writer.open('{');
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (is_legacy && found[i].values.empty()) return no_such_path();
    if (!seen.insert(request.paths[i]).second) continue;
    if (found.size() > 1) writer.begin_item(documents::spell(request.paths[i], room));
    is_legacy ? writer.write(found[i].values[0].value) : write_array(writer, found[i].values);
  }
  if (found.size() > 1) writer.close('}');
  return reply_written(call, writer);
}

Result<> json_get(Call& call) {
  TRY(const GetRequest request, read_get_request(call));
  TRY(const Value root, find_document(call));
  if (!root) {
    call.reply.null();
    return {};
  }
  if (request.paths.size() == 1 && request.layout.is_plain() && request.format == Format::string)
    return get_plainly(call, root, request.paths[0]);
  return get_with_options(call, root, request);
}

Result<> json_mget(Call& call) {
  TRY(const Path path, parse_query(call.words.back()));
  call.reply.array(call.keys.size());
  for (const store::Key& key : call.keys) {
    const store::Entry* const entry = call.db.find(key);
    if (entry == nullptr || entry->type() != DocumentBody::kType) {
      call.reply.null();
      continue;
    }
    TRY(const Term found, select_for_reply(DocumentBody::of(entry->body()), path));
    if (path.is_legacy && found.values.empty())
      call.reply.null();
    else
      reply_text(call.reply, found.values, !path.is_legacy);
  }
  return {};
}

void reply_nested(resp::ReplyWriter& reply, Value value) {
  if (value.is(Kind::boolean)) return reply.simple(value.boolean() ? "true" : "false");
  if (!value.is_container()) return reply_value(reply, value, Format::expand);
  const bool is_object = value.is(Kind::object);
  reply.array(1 + value.count() * (is_object ? 2 : 1));
  reply.simple(is_object ? "{" : "[");
  for (const Item& item : Items(value)) {
    if (is_object) reply_string(reply, item.name);
    reply_nested(reply, item.value);
  }
}

Result<> json_resp(Call& call) {
  TRY(const Value root, find_document(call));
  TRY(const Path path, parse_query(call.size() > 2 ? call.arg(2) : "."));
  if (!root) {
    call.reply.null();
    return {};
  }
  TRY(const Term found, select_for_reply(root, path));
  const Matches& matches = found.values;
  if (path.is_legacy && matches.empty()) return no_such_path();
  if (!path.is_legacy) call.reply.array(matches.size());
  for (const Match& match : matches) reply_nested(call.reply, match.value);
  return {};
}

constexpr commands::KeySpec kAllButLast = {
    .flags = kKeyRead, .begin = commands::KeySpec::Begin::index, .index = 1, .last = -2};

constexpr CommandSpec kTable[] = {
    json_command({.name = "json.get",
                  .summary = "Returns the values at the given paths of a document as JSON text.",
                  .complexity = "O(V+N) for V visited values and a reply of size N.",
                  .since = "1.0.0",
                  .arity = at_least(2),
                  .flags = Flag::readonly,
                  .syntax = "key [INDENT indent] [NEWLINE newline] [SPACE space] [path ...]",
                  .run = json_get}),
    json_command({.name = "json.mget",
                  .summary = "Returns the values at one path of several documents.",
                  .complexity = "O(V+N) for V visited values and a reply of size N.",
                  .since = "1.0.0",
                  .arity = at_least(3),
                  .flags = Flag::readonly,
                  .keys = {kAllButLast},
                  .syntax = "key... path",
                  .run = json_mget}),
    json_command({.name = "json.resp",
                  .summary = "Returns the values at a path as nested arrays.",
                  .complexity = "O(V+N) for V visited values and a reply of size N.",
                  .since = "1.0.0",
                  .arity = at_least(2),
                  .flags = Flag::readonly,
                  .syntax = "key [path]",
                  .run = json_resp}),
};
static_assert(valid(kTable));

}  // namespace

commands::Family reading_commands() { return kTable; }

}  // namespace banyan::json_commands
