#include "protocols/active/document_edit.h"

#include "base/number.h"
#include "data/documents/text.h"
#include "data/values/document_body.h"

namespace banyan::active {

static documents::Value value_in(const store::Entry* entry, Bytes location) {
  if (entry == nullptr || type_of(*entry) != Type::document) return {};
  return value_at(values::DocumentBody::of(entry->body()), location);
}

// Returns the position of the nearest element with this fingerprint.
static std::optional<std::size_t> find_moved_element(documents::Value array, std::size_t index,
                                                     Bytes wanted) {
  constexpr std::size_t kDistanceMax = 64;
  for (std::size_t distance = 0; distance <= kDistanceMax; ++distance)
    for (const std::size_t at : {index - distance, index + distance})
      if (at < array.count() && fingerprint_of(item_at(array, at).value) == wanted) return at;
  return std::nullopt;
}

std::optional<DocumentEdit> DocumentEdit::of(const Write& write) {
  static constexpr std::pair<Bytes, Kind> kKinds[] = {
      {"json.set", Kind::add},          {"json.del", Kind::remove},
      {"json.numincrby", Kind::sum},    {"json.strappend", Kind::text},
      {"json.arrappend", Kind::append}, {"json.arrinsert", Kind::insert},
      {"json.arrpop", Kind::pop},       {"json.arrtrim", Kind::trim}};
  const Command& words = write.words;
  if (words.size() < 3 || short_name(words[0].substr(0, 4)) != short_name("json"))
    return std::nullopt;
  const auto named = std::ranges::find_if(
      kKinds, [&](const auto& each) { return equals_ignoring_case(words[0], each.first); });
  const Result<json_path::Path> path = json_path::parse_path(words[2]);
  if (named == std::end(kKinds) || !path || !path->is_static()) return std::nullopt;
  DocumentEdit edit{named->second, words};
  if (edit.assigns() && path->is_root()) return std::nullopt;
  if (edit.kind == Kind::add && words.back() == "XX") edit.kind = Kind::replace;
  if (edit.kind >= Kind::insert && words.size() > 3)
    edit.index = parse_unsigned(words[3]).value_or(SIZE_MAX);
  for (const json_path::Segment& segment : path->segments) {
    if (segment.kind == json_path::Segment::Kind::name)
      documents::append_name(edit.location, segment.name);
    else
      edit.location += documents::Scalar::integer(segment.index).value().bytes();
  }
  return edit;
}

documents::Value DocumentEdit::target_in(const store::Entry* entry) const {
  return value_in(entry, location);
}

std::optional<Command> DocumentEdit::command_for(const store::Entry* entry) const {
  Bytes needed = location;
  if (kind == Kind::add) (void)documents::take_last_step(needed);
  const documents::Value value = value_in(entry, needed);
  if (!value || (kind == Kind::add && !value.is(documents::Kind::object)) ||
      (kind == Kind::sum && !value.is(documents::Kind::number)) ||
      (kind == Kind::text && !value.is(documents::Kind::string)) ||
      (kind >= Kind::append && !value.is(documents::Kind::array)))
    return std::nullopt;
  if (kind == Kind::pop) {
    const std::optional<std::size_t> at = find_moved_element(value, index, words.back());
    if (!at) return std::nullopt;
    found_index = std::to_string(*at);
    return Command{words[0], words[1], words[2], found_index, words.back()};
  }
  // JSON.DEL would delete the key together with its last member.
  if (kind == Kind::remove && documents::step_count(location) == 1 &&
      value_in(entry, {}).count() == 1)
    return Command{"JSON.SET", words[1], "$", "{}"};
  return words;
}

Conflict DocumentEdit::loss(unsigned database, Bytes site) const {
  std::string lost = kind < Kind::remove ? "" : upper(words[0]);
  for (std::size_t i = 3; i < words.size() - (kind == Kind::replace || kind == Kind::pop ? 1 : 0);
       ++i)
    lost.append(lost.empty() ? "" : " ").append(words[i].substr(0, Conflict::kLostBytesMax));
  using enum Conflict::Kind;
  return {kind == Kind::sum   ? increment
          : kind == Kind::pop ? pop
                              : value,
          database,
          words[1],
          {words[2], lost},
          site};
}

}  // namespace banyan::active
