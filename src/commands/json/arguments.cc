#include "commands/json/arguments.h"

#include <fmt/core.h>

namespace banyan::json_commands {

std::size_t depth_max(const Call& call) {
  return call.session.is_client() ? documents::kDepthMax : documents::kStoredDepthMax;
}

Result<Document> json_arg(const Call& call, std::size_t i,
                          std::optional<documents::Precision> precision) {
  commands::Context& context = call.db.context();
  if (context.json_parser == nullptr)
    context.json_parser = std::make_shared<documents::Parser>(context.limits.table_secret);
  return context.json_parser->parse(call.arg(i), {depth_max(call), precision});
}

Result<Value> find_document(Call& call) {
  const store::Entry* const entry = call.db.find(call.key());
  if (entry == nullptr) return Value();
  if (entry->type() != DocumentBody::kType) return not_a_document();
  return DocumentBody::of(entry->body());
}

std::unexpected<Error> wrong_arity(const Call& call) {
  return fail(fmt::format("wrong number of arguments for '{}' command", call.spec.name));
}

// Redis sends this text without a code. Ours lets routers and clients recognise the error.
std::unexpected<Error> not_a_document() {
  return fail(Errc::wrong_type, "Existing key has wrong Redis type");
}

std::unexpected<Error> no_such_document() {
  return fail("could not perform this operation on a key that doesn't exist");
}

std::unexpected<Error> no_such_path() { return fail("Path does not exist"); }

std::unexpected<Error> no_path_to(Kind kind) {
  constexpr Bytes kEndings[] = {"not null",     "not a bool",   "does not contains a number",
                                "not a string", "not an array", "not an object"};
  return fail(fmt::format("Path does not exist or {}", kEndings[std::to_underlying(kind)]));
}

std::unexpected<Error> wrong_kind(Kind expected) {
  return fail(Errc::wrong_type,
              fmt::format("wrong type of path value - expected {}", name_of(expected)));
}

Bytes name_of(Kind kind) {
  constexpr Bytes kNames[] = {"null", "boolean", "number", "string", "array", "object"};
  return kNames[std::to_underlying(kind)];
}

}  // namespace banyan::json_commands
