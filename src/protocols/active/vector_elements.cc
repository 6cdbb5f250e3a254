#include "protocols/active/vector_elements.h"

#include "data/values/opaque_body.h"
#include "data/vector_sets/exact_element.h"
#include "protocols/active/logged_forms.h"
#include "resp/request_writer.h"

namespace banyan::active {
namespace {

// Requires: the command has succeeded.
Bytes element_named_in(const commands::Call& call) {
  if (call.spec.name != "vadd") return call.arg(2);
  const std::size_t at = call.is(2, "REDUCE") ? 4 : 2;
  return call.arg(at + 2 + (call.is(at, "VALUES") ? *parse_unsigned(call.arg(at + 1)) : 0));
}

}  // namespace

Result<> write_element(commands::Call& call) {
  TRY(const bool has_changed, changes(call));
  if (!has_changed) return {};
  const vector_sets::VectorSet& set = values::VectorSetBody::of(call.db.peek(call.key())->body());
  const vector_sets::Element& element = *set.find(element_named_in(call));
  const std::string packed = pack(set.form(), element.vector());
  const std::string width = std::to_string(vector_sets::kDefaultBuildWidth);
  Command words = exact_command(call.arg(1), packed, element);
  words.insert(words.end(), {"EF", width});
  call.effects().take_back();
  call.effects().instead(words);
  return {};
}

vector_sets::Form form_in(Bytes value) {
  const auto unpacked =
      vector_sets::unpack(Writes(value, 0, 0).next()->words[vector_sets::kPackedWord]);
  return unpacked ? unpacked->form : vector_sets::Form();
}

std::string put_element(unsigned database, Bytes key, const Edit::Cell& cell, Block& out) {
  const Command words = put_command(Type::vector_set, key, cell);
  if (out.run(database, words)) return "";
  const store::Entry* const entry = out.data().find(database, key);
  if (entry == nullptr || entry->type() != values::Type::vector_set) return "";
  const vector_sets::VectorSet& set = values::VectorSetBody::of(entry->body());
  std::string removals;
  if (form_in(cell.value) < set.form()) {
    out.data().set_aside(database, cell.value);
    return resp::encode_command({"VREM", key, cell.name});
  }
  out.data().set_aside(database, whole_commands(key, entry));
  set.visit_from("", [&](const vector_sets::Element& each) {
    if (each.name() != cell.name) resp::append_command(removals, {"VREM", key, each.name()});
    return true;
  });
  out.run(database, {"DEL", key});
  out.run(database, words);
  return removals;
}

}  // namespace banyan::active
