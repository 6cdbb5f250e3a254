// What all handlers of JSON commands need: their arguments, the document of a key, the errors that
// they share, and the common parts of their tables.
//
// Threads   See Call.
#pragma once

#include "commands/call.h"
#include "data/documents/parser.h"
#include "data/json_path/selector.h"
#include "data/values/document_body.h"

namespace banyan::json_commands {

using commands::at_least;
using commands::Call;
using commands::CommandSpec;
using commands::exactly;
using commands::Flag;
using documents::Document;
using documents::Item;
using documents::Items;
using documents::Kind;
using documents::Location;
using documents::Scalar;
using documents::Value;
using json_path::Match;
using json_path::Matches;
using json_path::Path;
using json_path::Selector;
using values::DocumentBody;

inline constexpr auto kKeyRead = commands::KeyFlag::ro | commands::KeyFlag::access;
inline constexpr auto kKeyUpdate =
    commands::KeyFlag::rw | commands::KeyFlag::access | commands::KeyFlag::update;
inline constexpr Flag kAddsData = Flag::write | Flag::deny_oom;

// Unless the spec says otherwise, the first argument is the only key.
constexpr CommandSpec json_command(CommandSpec spec) {
  spec.group = commands::Group::json;
  if (spec.keys[0].begin == commands::KeySpec::Begin::none)
    spec.keys[0] = commands::key_at(1, has(spec.flags, Flag::write) ? kKeyUpdate : kKeyRead);
  return spec;
}

// An omitted path is the legacy root.
inline Result<Path> path_arg(const Call& call, std::size_t i) {
  return json_path::parse_path(i < call.size() ? call.arg(i) : ".");
}
Result<Document> json_arg(const Call& call, std::size_t i,
                          std::optional<documents::Precision> precision = {});
std::size_t depth_max(const Call& call);

// Matches can repeat and contain each other, and white space can be of any length. A command may
// therefore send or copy only a multiple of the size of its document.
inline std::size_t bytes_allowed(std::size_t text_bytes) {
  return (std::size_t{64} << 20) + 16 * text_bytes;
}
inline std::size_t bytes_allowed(Value root) { return bytes_allowed(root.text_size()); }

// The result refers to nothing if the key is missing.
Result<Value> find_document(Call& call);

std::unexpected<Error> wrong_arity(const Call& call);
std::unexpected<Error> not_a_document();
std::unexpected<Error> no_such_document();
std::unexpected<Error> no_such_path();
// Redis has two wordings for a value of another kind, and each command uses one of them.
std::unexpected<Error> no_path_to(Kind kind);
std::unexpected<Error> wrong_kind(Kind expected);

Bytes name_of(Kind kind);

}  // namespace banyan::json_commands
