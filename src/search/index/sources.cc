#include "search/index/sources.h"

#include <fmt/core.h>

#include <ranges>

#include "base/number.h"
#include "commands/collections/geo_cell.h"
#include "data/documents/spelling.h"
#include "data/documents/text.h"
#include "data/json_path/selector.h"
#include "data/store/key_expiries.h"
#include "data/values/document_body.h"
#include "data/values/hash_value.h"
#include "data/vectors/elements.h"
#include "search/analysis/ideographs.h"
#include "search/analysis/shapes.h"

namespace banyan::search {
namespace {

using JsonKind = documents::Kind;

bool has_expired(const values::HashField& field, UnixMs now) {
  return field.expiry != kNoExpiry && field.expiry < now;
}

Result<json_path::Matches> select(const json_path::Path* path, const store::Entry& entry) {
  if (path == nullptr) return json_path::Matches();
  return json_path::Selector(values::DocumentBody::of(entry.body())).select(path->segments);
}

Value value_of_json(documents::Value value) {
  std::string room;
  switch (value.kind()) {
    case JsonKind::null:
      return Value::null();
    case JsonKind::boolean:
      return Value::of_truth(value.boolean());
    case JsonKind::number:
      return Value::of_stored_number(value.real(), [&] { return documents::json_of(value); });
    case JsonKind::string:
      return Value::of_text(std::string(documents::unspell(value.spelling(), room)));
    case JsonKind::array:
    case JsonKind::object:
      break;
  }
  return Value::of_text(documents::json_of(value));
}

Value array_of(const json_path::Matches& matches) {
  std::string text = "[";
  for (const json_path::Match& match : matches) text.append(documents::json_of(match.value)) += ',';
  text.back() = ']';
  return Value::of_text(std::move(text));
}

Value load_everything(const Load& how, const store::Entry& entry, UnixMs now) {
  Value list = Value::list();
  if (entry.type() != values::Type::hash) {
    list.add_text("$");
    const std::string whole = documents::json_of(values::DocumentBody::of(entry.body()));
    how.is_array ? list.add_text('[' + whole + ']') : list.add_text(whole);
    return list;
  }
  values::HashView(entry.body()).for_each([&](const values::HashField& field) {
    const Bytes name = field.member;
    if (has_expired(field, now) || (!how.path.empty() && name == how.path)) return;
    if (name.starts_with("__") && !how.shows_all && (name == kScoreField || name == kLanguageField))
      return;
    list.add_text(name);
    list.add_text(field.value);
  });
  return list;
}

std::optional<double> parse_place(Bytes text) {
  const std::size_t gap = text.find_first_of(", ", text.find_first_not_of(' '));
  if (gap == Bytes::npos) return std::nullopt;
  const std::optional<double> longitude = parse_double(trim(text.substr(0, gap)));
  const std::optional<double> latitude = parse_double(trim(text.substr(gap + 1)));
  if (!longitude || !latitude || !collections::geo::is_on_map({*longitude, *latitude}))
    return std::nullopt;
  return collections::geo::score_of({*longitude, *latitude});
}

// Most stored numbers are small integers, which are several times faster to read.
std::optional<double> parse_stored_number(Bytes text) {
  constexpr std::size_t kExactDigits = 15;
  if (text.empty() || text.size() > kExactDigits) return parse_double(text);
  std::int64_t integer = 0;
  for (const char digit : text) {
    if (digit < '0' || digit > '9') return parse_double(text);
    integer = 10 * integer + (digit - '0');
  }
  return static_cast<double>(integer);
}

// These two functions return false if the value does not suit the type.
bool capture_text(Bytes text, FieldType type, std::string& out) {
  if (type <= FieldType::tag) return pack_text(out, text), true;
  const std::optional<double> number =
      type == FieldType::geo ? parse_place(text) : parse_stored_number(text);
  if (number) pack_fixed(out, *number);
  return number.has_value();
}

bool capture_json(documents::Value value, FieldType type, std::string& out, bool is_element) {
  std::string room;
  switch (value.kind()) {
    case JsonKind::null:
      return true;
    case JsonKind::boolean:
      return type == FieldType::tag && capture_text(value.boolean() ? "true" : "false", type, out);
    case JsonKind::number:
      return pack_fixed(out, value.real()), type == FieldType::numeric;
    case JsonKind::string:
      return type != FieldType::numeric &&
             capture_text(documents::unspell(value.spelling(), room), type, out);
    case JsonKind::object:
      return false;
    case JsonKind::array:
      break;
  }
  if (is_element) return false;
  for (const documents::Item& item : documents::Items(value))
    if (!capture_json(item.value, type, out, true)) return false;
  return true;
}

// valkey-search keeps a vector in a string such as "[1, 0]".
bool capture_spelled_vector(Bytes text, const vectors::Space& space, std::string& out) {
  text = trim(text);
  if (!text.starts_with('[') || !text.ends_with(']')) return false;
  std::size_t count = 0;
  for (const auto part : std::views::split(text.substr(1, text.size() - 2), ',')) {
    const std::optional<double> number = parse_double(trim(Bytes(part.begin(), part.end())));
    if (!number || ++count > space.dimension ||
        !vectors::append_element(space.element, *number, out))
      return false;
  }
  return count == space.dimension;
}

bool capture_vector(documents::Value value, const vectors::Space& space, std::string& out) {
  if (value.is(JsonKind::null)) return true;
  if (std::string room; value.is(JsonKind::string))
    return capture_spelled_vector(documents::unspell(value.spelling(), room), space, out);
  if (!value.is(JsonKind::array) || value.count() != space.dimension) return false;
  for (const documents::Item& item : documents::Items(value))
    if (!item.value.is(JsonKind::number) ||
        !vectors::append_element(space.element, item.value.real(), out))
      return false;
  return true;
}

bool capture_shape(Bytes text, const Field& field, std::string& out) {
  const Result<Shape> shape = Shape::parse(text, field.is_spherical);
  if (shape) pack_fixed(out, shape->box());
  return shape.has_value();
}

// A document may have only one shape in a field.
bool capture_shape(const json_path::Matches& matches, const Field& field, std::string& out) {
  if (matches.size() != 1) return matches.empty();
  const documents::Value value = matches.front().value;
  std::string room;
  return value.is(JsonKind::string)
             ? capture_shape(documents::unspell(value.spelling(), room), field, out)
             : value.is(JsonKind::null);
}

// In an index, RedisJSON reads $name as $.name.
std::string full_path(Bytes path, bool is_json) {
  const bool lacks_dot = is_json && path.size() > 1 && path[0] == '$' && is_word_byte(path[1]);
  return lacks_dot ? "$." + std::string(path.substr(1)) : std::string(path);
}

struct CaptureHead {
  UnixMs expiry = kNoExpiry;
  std::uint64_t size : 56 = 0;
  std::uint64_t is_invalid : 8 = 0;
};

}  // namespace

Source::Source(Bytes path, bool is_json)
    : text_(std::make_unique<const std::string>(full_path(path, is_json))) {
  if (!is_json || !path.starts_with('$')) return;
  if (Result<json_path::Path> parsed = json_path::parse_path(*text_)) path_ = *std::move(parsed);
}

Value Source::load(const Load& how, const store::Entry& entry, UnixMs now) const {
  if (how.kind == Load::Kind::everything) return load_everything(how, entry, now);
  if (how.kind == Load::Kind::key) return Value::of_text(std::string(entry.key()));
  Value value;
  if (entry.type() == values::Type::hash) {
    values::HashRoom room;
    const auto field = values::HashView(entry.body()).find(*text_, room);
    if (!field || has_expired(*field, now)) return value;
    const std::optional<double> number = how.is_number ? parse_double(field->value) : std::nullopt;
    const auto text = [&] { return std::string(field->value); };
    value = number ? Value::of_stored_number(*number, text) : Value::of_text(text());
  } else if (const Result<json_path::Matches> matches = select(path(), entry);
             matches && !matches->empty()) {
    if (how.is_array) return array_of(*matches);
    documents::Value first = matches->front().value;
    if (how.is_number && first.is(JsonKind::array) && first.count() > 0)
      first = documents::item_at(first, 0).value;
    value = value_of_json(first);
  }
  if (how.is_folded && value.is(Value::Kind::text)) fold_case(value.text);
  return value;
}

Result<> check_paths(const Definition& definition) {
  for (const Field& field : definition.fields)
    if (definition.is_json && Source(field.path, true).path() == nullptr)
      return fail_as_redis(
          fmt::format("Invalid JSONPath '{}' in attribute '{}'", field.path, field.name));
  return {};
}

Result<> check_libraries(const Definition& definition) {
  if (is_ideographic(definition.language)) TRY_DO(Ideographs::check_library());
  if (std::ranges::count(definition.fields, FieldType::shape, &Field::type) == 0) return {};
  return Shape::check_library();
}

Bytes read_vectors(const Source& source, const vectors::Space& space, const store::Entry& entry,
                   std::string& room) {
  if (entry.type() == values::Type::hash) {
    values::HashRoom digits;
    const auto field = values::HashView(entry.body()).find(source.text(), digits);
    CHECK(field.has_value());
    return field->value.size() > sizeof digits ? field->value : Bytes(room = field->value);
  }
  room.clear();
  const Result<json_path::Matches> matches = select(source.path(), entry);
  CHECK(matches.has_value());
  for (const json_path::Match& match : *matches) (void)capture_vector(match.value, space, room);
  return room;
}

void capture(const Source& source, const Field& field, const store::Entry& entry,
             std::string& out) {
  const bool is_vector = field.type == FieldType::vector;
  const vectors::Space& space = field.vector.graph.space;
  const std::size_t begin = out.size();
  CaptureHead head;
  pack_fixed(out, head);
  bool is_valid = true;
  if (entry.type() == values::Type::hash) {
    values::HashRoom room;
    if (const auto found = values::HashView(entry.body()).find(source.text(), room)) {
      head.expiry = found->expiry;
      is_valid = is_vector                        ? vectors::is_valid(space, found->value)
                 : field.type == FieldType::shape ? capture_shape(found->value, field, out)
                                                  : capture_text(found->value, field.type, out);
      if (is_vector && is_valid) out += found->value;
    }
  } else {
    const Result<json_path::Matches> matches = select(source.path(), entry);
    const auto capture_match = [&](const json_path::Match& match) {
      return is_vector ? capture_vector(match.value, space, out)
                       : capture_json(match.value, field.type, out, false);
    };
    is_valid =
        matches && (field.type == FieldType::shape ? capture_shape(*matches, field, out)
                                                   : std::ranges::all_of(*matches, capture_match));
  }
  head.size = (out.size() - begin - sizeof head) & ((std::uint64_t{1} << 56) - 1);
  head.is_invalid = is_valid ? 0 : 1;
  store_to(out.data() + begin, head);
}

Captured take_captured(Bytes& in, UnixMs as_of) {
  CHECK(in.size() >= sizeof(CaptureHead));
  const auto head = load<CaptureHead>(in.data());
  const Bytes values = in.substr(sizeof head, head.size);
  in.remove_prefix(sizeof head + values.size());
  if (head.expiry != kNoExpiry && head.expiry < as_of) return {};
  if (head.is_invalid != 0) return {Captured::State::invalid};
  return {values.empty() ? Captured::State::missing : Captured::State::present, values};
}

std::optional<UnixMs> next_field_expiry(const store::Entry& entry, UnixMs as_of) {
  const UnixMs soonest = values::soonest_field_expiry(entry.type(), entry.body());
  if (soonest == kNoExpiry) return store::kNever;
  if (soonest >= as_of) return soonest;
  std::optional<UnixMs> next;
  values::HashView(entry.body()).for_each([&](const values::HashField& field) {
    if (has_expired(field, as_of)) return;
    next = std::min(next.value_or(store::kNever),
                    field.expiry == kNoExpiry ? store::kNever : field.expiry);
  });
  return next;
}

}  // namespace banyan::search
