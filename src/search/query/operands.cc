#include "search/query/operands.h"

#include <fmt/core.h>

#include <cmath>

#include "base/number.h"
#include "commands/collections/geo_cell.h"
#include "data/vectors/elements.h"
#include "search/analysis/splitter.h"

namespace banyan::search {
namespace {

using TokenKind = Token::Kind;

constexpr std::size_t kVectorRangesMax = 64;

std::unexpected<Error> needs_index_empty() {
  return fail_as_redis(
      "Use `INDEXEMPTY` in field creation in order to index and query for empty strings");
}

// No number lies beyond infinity, and NaN as a bound matches none.
double exclusive(double bound, double direction) {
  return bound == direction ? NAN : std::nextafter(bound, direction);
}

}  // namespace

std::unexpected<Error> Operands::syntax_error() const {
  return fail_as_redis(fmt::format("Syntax error at offset {} near {}", lexer_.peek().offset,
                                   lexer_.peek().text.substr(0, 64)));
}

Result<> Operands::expect(Bytes symbol) {
  return lexer_.take(symbol) ? Result<>() : syntax_error();
}

Result<> Operands::count_part() {
  if (++parts_ <= kQueryPartsMax) return {};
  return fail(fmt::format("a query may have at most {} parts", kQueryPartsMax));
}

bool Operands::is_stop_word(Bytes word) const {
  return !options_.keeps_stop_words && definition_.stop_words.contains(word);
}

Result<const Field*> Operands::find_field(const Token& name, std::optional<FieldType> type) const {
  const Field* const field = definition_.find(unescaped(name.text));
  const bool fits = field != nullptr && field->type == type.value_or(field->type);
  if (fits || options_.dialect == 1) return fits ? field : nullptr;
  return fail_as_redis(fmt::format(
      "{} at offset {} near {}",
      field == nullptr ? "Unknown field" : fmt::format("Expected a {} field", name_of(*type)),
      name.offset, name.text.substr(0, 64)));
}

Result<std::string> Operands::value_of(const Token& token) const {
  if (token.kind != TokenKind::parameter) return unescaped(token.text);
  const auto found = options_.parameters.find(token.text);
  if (found != options_.parameters.end() && found->second.size() <= kQueryBytesMax / 16)
    return found->second;
  if (found != options_.parameters.end()) return fail("a word of a query may have at most 64 KiB");
  return fail_as_redis(fmt::format("No such parameter `{}`", token.text.substr(0, 64)));
}

Result<std::string> Operands::take_value() {
  if (!lexer_.peek().is_plain_word() && lexer_.peek().kind != TokenKind::parameter)
    return syntax_error();
  return value_of(lexer_.take());
}

Result<double> Operands::take_number() {
  const bool is_negated = lexer_.take("-");
  const Token token = lexer_.peek();
  TRY(const std::string text, take_value());
  const std::optional<double> number = parse_double(text);
  if (!number)
    return fail_as_redis(fmt::format("Syntax error at offset {} near {}: expected a number",
                                     token.offset, text.substr(0, 64)));
  return is_negated ? -*number : *number;
}

Result<Query> Operands::make_term(const Token& token, bool keeps_case) {
  TRY_DO(count_part());
  Query term{Query::Kind::term};
  const bool is_wildcard = token.kind == TokenKind::wildcard;
  if (is_wildcard && token.text.starts_with('$') && token.text.size() > 1) {
    TRY(term.text, value_of({TokenKind::parameter, token.text.substr(1)}));
  } else {
    TRY(term.text, is_wildcard ? std::string(token.text) : value_of(token));
    if (token.kind == TokenKind::parameter) term.text = unescaped(term.text);
  }
  if (!keeps_case) fold_case(term.text);
  if (!is_wildcard && !token.star_before && !token.star_after) return term;
  term.kind = Query::Kind::pattern;
  term.form = is_wildcard          ? Query::Form::wildcard
              : !token.star_before ? Query::Form::prefix
              : token.star_after   ? Query::Form::infix
                                   : Query::Form::suffix;
  if (!is_wildcard && options_.prefix_min > 1 && count_characters(term.text) < options_.prefix_min)
    term.kind = Query::Kind::nothing;
  return term;
}

Parsed Operands::parse_text(const TextFields& fields) {
  if (lexer_.peek().is("%")) return parse_fuzzy(fields);
  const TokenKind kind = lexer_.peek().kind;
  if (kind == TokenKind::end || kind >= TokenKind::field) return syntax_error();
  const Token token = lexer_.take();
  if (kind == TokenKind::quoted && !token.star_before && !token.star_after)
    return parse_phrase(token, fields);
  TRY(Query term, make_term(token, false));
  if (term.kind == Query::Kind::term && is_stop_word(term.text)) return std::nullopt;
  term.text_fields = fields;
  return term;
}

Parsed Operands::parse_fuzzy(const TextFields& fields) {
  TRY_DO(count_part());
  Query fuzzy{.kind = Query::Kind::pattern, .form = Query::Form::fuzzy, .text_fields = fields};
  while (fuzzy.edits < 3 && lexer_.take("%")) ++fuzzy.edits;
  TRY(fuzzy.text, take_value());
  fold_case(fuzzy.text);
  for (unsigned i = 0; i < fuzzy.edits; ++i) TRY_DO(expect("%"));
  return fuzzy;
}

Parsed Operands::parse_phrase(const Token& token, const TextFields& fields) {
  if (token.text.empty()) {
    for (const Field& field : definition_.fields)
      if (field.indexes_empty && (fields == nullptr || (*fields)[definition_.number_of(field)]))
        return Query{.kind = Query::Kind::term, .is_exact = true, .text_fields = fields};
    return needs_index_empty();
  }
  const auto parameter = token.text.starts_with('$')
                             ? options_.parameters.find(token.text.substr(1))
                             : options_.parameters.end();
  Splitter words;
  words.begin(parameter == options_.parameters.end() ? token.text : Bytes(parameter->second),
              options_.language_in(definition_));
  Query phrase{.kind = Query::Kind::all_of, .slop = 0, .is_in_order = true};
  while (words.next()) {
    TRY_DO(count_part());
    if (!is_stop_word(words.word()))
      phrase.children.push_back({.kind = Query::Kind::term,
                                 .text = std::string(words.word()),
                                 .is_exact = true,
                                 .text_fields = fields});
  }
  if (phrase.children.empty()) return std::nullopt;
  return phrase.children.size() == 1 ? std::move(phrase.children[0]) : std::move(phrase);
}

// Several words in a row are one tag, with a space between them.
Result<Query> Operands::parse_tag(const Field& field) {
  const auto sees_word = [&] {
    return lexer_.peek().kind != TokenKind::end && lexer_.peek().kind < TokenKind::field;
  };
  if (!sees_word()) return syntax_error();
  TRY(Query tag, make_term(lexer_.take(), field.is_case_sensitive));
  while (tag.kind == Query::Kind::term && sees_word()) {
    TRY(Query next, make_term(lexer_.take(), field.is_case_sensitive));
    if (next.kind == Query::Kind::pattern && next.form != Query::Form::prefix)
      return syntax_error();
    next.text = tag.text + ' ' + next.text;
    if (next.text.size() > kQueryBytesMax / 16) return fail("a tag may have at most 64 KiB");
    tag = std::move(next);
  }
  if (tag.text.empty() && !field.indexes_empty) return needs_index_empty();
  return tag;
}

Result<Query> Operands::parse_tags(const Token& name) {
  TRY(const Field* const field, find_field(name, FieldType::tag));
  Query any{Query::Kind::any_of};
  do {
    TRY(Query tag, parse_tag(field != nullptr ? *field : Field()));
    if (field != nullptr) tag.field = definition_.number_of(*field);
    any.children.push_back(std::move(tag));
  } while (lexer_.take("|"));
  TRY_DO(expect("}"));
  if (field == nullptr) return Query();
  return any.children.size() == 1 ? std::move(any.children[0]) : std::move(any);
}

Result<Query> Operands::parse_brackets(const Token& name) {
  if (equals_ignoring_case(lexer_.peek().text, "VECTOR_RANGE")) return parse_vector_range(name);
  for (std::size_t i = 0; i < std::size(kRelationNames); ++i)
    if (lexer_.peek().is_plain_word() &&
        equals_ignoring_case(lexer_.peek().text, kRelationNames[i]))
      return parse_shape(name, static_cast<Relation>(i));
  const bool excludes_low = lexer_.take("(");
  TRY(const double low, take_number());
  const bool is_single = lexer_.peek().is("]") && !excludes_low;
  const bool excludes_high = lexer_.take("(");
  TRY(const double high, is_single ? low : take_number());
  if (!lexer_.take("]")) return parse_radius(name, low, high);
  TRY(const Field* const field, find_field(name, FieldType::numeric));
  if (field == nullptr) return Query();
  return Query{.kind = Query::Kind::range,
               .field = definition_.number_of(*field),
               .low = excludes_low ? exclusive(low, INFINITY) : low,
               .high = excludes_high ? exclusive(high, -INFINITY) : high,
               .excludes_low = excludes_low,
               .excludes_high = excludes_high};
}

Result<Query> Operands::parse_radius(const Token& name, double longitude, double latitude) {
  TRY(const double radius, take_number());
  TRY(const std::string unit, take_value());
  TRY_DO(expect("]"));
  constexpr std::pair<Bytes, double> kUnits[] = {
      {"m", 1}, {"km", 1000}, {"ft", 0.3048}, {"mi", 1609.34}};
  const auto* const found =
      std::ranges::find(kUnits, lower(unit), &std::pair<Bytes, double>::first);
  if (found == std::end(kUnits)) return fail_as_redis("Invalid GeoFilter unit");
  if (!(radius > 0) || std::isinf(radius)) return fail_as_redis("Invalid GeoFilter radius");
  if (!collections::geo::is_on_map({longitude, latitude}))
    return fail_as_redis("Invalid GeoFilter lat/lon");
  TRY(const Field* const field, find_field(name, FieldType::geo));
  if (field == nullptr) return Query();
  return Query{.kind = Query::Kind::radius,
               .field = definition_.number_of(*field),
               .low = longitude,
               .high = latitude,
               .metres = std::min(radius * found->second, 4e7)};
}

Result<Query> Operands::parse_shape(const Token& name, Relation relation) {
  (void)lexer_.take();
  if (lexer_.peek().kind != TokenKind::parameter) return syntax_error();
  const Bytes parameter = lexer_.take().text;
  const auto text = options_.parameters.find(parameter);
  if (text == options_.parameters.end())
    return fail_as_redis(fmt::format("No such parameter `{}`", parameter.substr(0, 64)));
  TRY_DO(expect("]"));
  TRY(const Field* const field, find_field(name, FieldType::shape));
  if (field == nullptr) return Query();
  shape_bytes_ += text->second.size();
  if (shape_bytes_ > kQueryBytesMax) return fail("the shapes of a query may have at most 1 MiB");
  TRY_DO(Shape::parse(text->second, field->is_spherical));
  return Query{.kind = Query::Kind::shape,
               .text = text->second,
               .relation = relation,
               .field = definition_.number_of(*field)};
}

Result<Query> Operands::parse_vector_range(const Token& name) {
  (void)lexer_.take();
  TRY(const double radius, take_number());
  if (lexer_.peek().kind != TokenKind::parameter) return syntax_error();
  TRY(const FieldVector found,
      find_vector(unescaped(name.text), lexer_.take().text, options_, definition_));
  TRY_DO(expect("]"));
  const VectorOptions& options = definition_.fields[found.field].vector;
  if (radius < 0 && options.graph.space.metric != vectors::Metric::inner_product)
    return fail("the radius of VECTOR_RANGE must not be negative");
  if (++vector_ranges_ > kVectorRangesMax)
    return fail(fmt::format("a query may have at most {} vector ranges", kVectorRangesMax));
  return Query{.kind = Query::Kind::vector_range,
               .text = std::string(found.vector),
               .field = found.field,
               .low = options.epsilon,
               .high = radius};
}

Result<FieldVector> find_vector(Bytes field, Bytes parameter, const QueryOptions& options,
                                const Definition& definition) {
  const Field* const found = definition.find(field);
  if (found == nullptr || found->type != FieldType::vector)
    return fail_as_redis(fmt::format("{} near {}",
                                     found == nullptr ? "Unknown field" : "Expected a VECTOR field",
                                     field.substr(0, 64)));
  const auto value = options.parameters.find(parameter);
  if (value == options.parameters.end())
    return fail_as_redis(fmt::format("No such parameter `{}`", parameter.substr(0, 64)));
  const vectors::Space& space = found->vector.graph.space;
  if (value->second.size() != space.vector_bytes())
    return fail_as_redis(fmt::format(
        "Error parsing vector similarity query: query vector blob size ({}) does not match index's "
        "expected size ({}).",
        value->second.size(), space.vector_bytes()));
  if (!vectors::is_valid(space, value->second))
    return fail("the vector of the query has an element that is infinite or not a number");
  return FieldVector{definition.number_of(*found), value->second};
}

Result<Query> Operands::parse_comparison(const Token& name, Bytes comparison) {
  TRY(const Field* const field, find_field(name, FieldType::numeric));
  TRY(const double number, take_number());
  Query range{.kind = Query::Kind::range,
              .field = definition_.number_of(*field),
              .low = comparison[0] == '<' ? -INFINITY : number,
              .high = comparison[0] == '>' ? INFINITY : number};
  range.excludes_low = comparison == ">";
  range.excludes_high = comparison == "<";
  if (range.excludes_low) range.low = exclusive(number, INFINITY);
  if (range.excludes_high) range.high = exclusive(number, -INFINITY);
  if (comparison != "!=") return range;
  return Query{.kind = Query::Kind::negation, .children = {std::move(range)}};
}

Result<Query> Operands::parse_missing() {
  if (lexer_.peek().kind != TokenKind::field) return syntax_error();
  TRY(const Field* const field, find_field(lexer_.take(), std::nullopt));
  TRY_DO(expect(")"));
  if (!field->indexes_missing)
    return fail_as_redis(fmt::format(
        "'ismissing' requires field '{}' to be defined with 'INDEXMISSING'", field->name));
  return Query{.kind = Query::Kind::missing, .field = definition_.number_of(*field)};
}

}  // namespace banyan::search
