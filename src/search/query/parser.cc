// The operators of a query. In dialect 2, '|' binds less tightly than a space, and '-', '~' and a
// field apply to one operand. In dialect 1, '|' binds more tightly, a run of plain words is one
// operand, and '-' and '~' reach over the operands that follow.
#include <fmt/core.h>

#include "search/query/operands.h"

namespace banyan::search {
namespace {

class QueryParser {
 public:
  QueryParser(Bytes text, const QueryOptions& options, const Definition& definition)
      : lexer_(text, options.dialect),
        operands_(lexer_, options, definition),
        options_(options),
        definition_(definition) {}

  Result<Query> parse(const TextFields& fields) {
    if (lexer_.peek().kind == Token::Kind::end) return Query();
    TRY(std::optional<Query> whole, parse_group(fields));
    if (lexer_.peek().kind != Token::Kind::end) return operands_.syntax_error();
    return std::move(whole).value_or(Query());
  }

 private:
  using Kind = Query::Kind;

  bool is_old() const { return options_.dialect == 1; }

  // As in RediSearch, a group without attributes becomes part of the same kind of group around it.
  // That matters for SLOP, which counts the words between all members of one group.
  void add(Query& group, std::optional<Query> child) const {
    if (!child) return;
    const bool is_plain = child->kind == group.kind && child->weight == 1 && !child->is_phonetic &&
                          child->slop == group.slop && child->is_in_order == group.is_in_order;
    if (is_plain && child->slop != 0U) {
      std::ranges::move(child->children, std::back_inserter(group.children));
    } else {
      group.children.push_back(*std::move(child));
    }
  }
  Query begin_all_of() const {
    return {.kind = Kind::all_of, .slop = options_.slop, .is_in_order = options_.is_in_order};
  }
  static Parsed finish(Query group) {
    if (group.children.empty()) return std::nullopt;
    return group.children.size() == 1 ? std::move(group.children[0]) : std::move(group);
  }

  Parsed parse_group(const TextFields& fields) {
    return is_old() ? parse_sequence(fields, "") : parse_alternatives(fields);
  }

  Parsed parse_alternatives(const TextFields& fields) {
    Query any{Kind::any_of};
    do {
      TRY(std::optional<Query> child, is_old() ? parse_unary(fields) : parse_sequence(fields, "|"));
      add(any, std::move(child));
    } while (lexer_.take("|"));
    return finish(std::move(any));
  }

  // The sequence also ends before the symbols in `stops`, where '"' stands for a phrase.
  Parsed parse_sequence(const TextFields& fields, Bytes stops) {
    const auto goes_on = [&](const Token& next) {
      if (next.kind == Token::Kind::quoted) return !stops.contains('"');
      if (next.kind != Token::Kind::symbol) return next.kind != Token::Kind::end;
      return !next.is(")") && !stops.contains(next.text);
    };
    Query all = begin_all_of();
    do {
      TRY(std::optional<Query> child, is_old() ? parse_alternatives(fields) : parse_unary(fields));
      add(all, std::move(child));
    } while (goes_on(lexer_.peek()));
    return finish(std::move(all));
  }

  Parsed parse_unary(const TextFields& fields) {
    TRY_DO(operands_.count_part());
    if (++depth_ > kQueryDepthMax)
      return fail(fmt::format("a query may be nested at most {} levels deep", kQueryDepthMax));
    const bool is_negation = lexer_.take("-");
    const bool has_operator = is_negation || lexer_.take("~");
    TRY(std::optional<Query> operand, !has_operator ? parse_atom(fields)
                                      : is_old()
                                          ? parse_sequence(fields, is_negation ? "-~\"" : "~")
                                          : parse_unary(fields));
    --depth_;
    if (has_operator && operand) {
      Query outer{is_negation ? Kind::negation : Kind::optional};
      outer.children.push_back(*std::move(operand));
      return outer;
    }
    Query ignored;
    while (lexer_.take("=>")) TRY_DO(parse_attributes(operand ? *operand : ignored));
    return operand;
  }

  Parsed parse_atom(const TextFields& fields) {
    const bool is_strictly_old = options_.is_strict && is_old();
    if (is_strictly_old && lexer_.peek().kind == Token::Kind::parameter)
      return operands_.syntax_error();
    if (lexer_.take("(")) {
      if (is_strictly_old && Lexer(lexer_).take("*")) return operands_.syntax_error();
      TRY(std::optional<Query> inner, parse_group(fields));
      TRY_DO(operands_.expect(")"));
      return inner;
    }
    if (lexer_.take("*")) return Query{Kind::everything};
    if (lexer_.peek().kind == Token::Kind::field) return parse_field(fields);
    if (!is_old() && equals_ignoring_case(lexer_.peek().text, "ismissing")) {
      if (Lexer ahead = lexer_; ahead.take().is_plain_word() && ahead.take("(")) {
        (void)lexer_.take();
        (void)lexer_.take();
        return operands_.parse_missing();
      }
    }
    if (!is_old() || !lexer_.peek().is_plain_word()) return operands_.parse_text(fields);
    Query words = begin_all_of();
    while (lexer_.peek().is_plain_word()) {
      TRY(std::optional<Query> word, operands_.parse_text(fields));
      add(words, std::move(word));
    }
    return finish(std::move(words));
  }

  Parsed parse_field(const TextFields& outer) {
    std::vector<Token> names{lexer_.take()};
    for (const Bytes comparison : {"==", "!=", "<=", ">=", "<", ">"})
      if (lexer_.take(comparison)) return operands_.parse_comparison(names[0], comparison);
    while (lexer_.take("|")) {
      if (!lexer_.peek().is_plain_word() && lexer_.peek().kind != Token::Kind::field)
        return operands_.syntax_error();
      names.push_back(lexer_.take());
    }
    TRY_DO(operands_.expect(":"));
    if (names.size() == 1 && lexer_.take("{")) return operands_.parse_tags(names[0]);
    if (names.size() == 1 && lexer_.take("[")) return operands_.parse_brackets(names[0]);
    if (Lexer ahead = lexer_; options_.is_strict && !is_old() && ahead.take("(") &&
                              ahead.peek().kind == Token::Kind::field)
      return operands_.syntax_error();
    const auto fields = std::make_shared<FieldSet>();
    for (const Token& name : names) {
      TRY(const Field* const field, operands_.find_field(name, FieldType::text));
      if (field != nullptr) fields->set(definition_.number_of(*field));
    }
    if (outer != nullptr) *fields &= *outer;
    return is_old() ? parse_alternatives(fields) : parse_unary(fields);
  }

  Result<> parse_attributes(Query& query) {
    TRY_DO(operands_.expect("{"));
    while (!lexer_.take("}")) {
      if (lexer_.peek().kind != Token::Kind::parameter) return operands_.syntax_error();
      const std::string name = lower(lexer_.take().text);
      TRY_DO(operands_.expect(":"));
      TRY_DO(parse_attribute(query, name));
      if (!lexer_.peek().is("}")) TRY_DO(operands_.expect(";"));
    }
    return {};
  }

  Result<> parse_attribute(Query& query, Bytes name) {
    if (name == "weight" || name == "slop") {
      TRY(const double number, operands_.take_number());
      if (number < (name == "slop" ? -1 : 0) || number > INT32_MAX)
        return fail(fmt::format("the attribute ${} is out of range", name));
      if (name == "weight" && options_.clause == "VSIM FILTER")
        return fail_with_code("WEIGHT_NOT_ALLOWED",
                              "Weight attributes are not allowed in FT.HYBRID VSIM FILTER");
      if (name == "weight") query.weight = number;
      if (name == "slop" && number >= 0) query.slop = static_cast<std::uint32_t>(number);
      return {};
    }
    if (query.kind == Kind::vector_range && name == "epsilon") {
      TRY(query.low, operands_.take_number());
      return query.low > 0 ? Result<>() : fail("the attribute $epsilon must be above 0");
    }
    TRY(const std::string word, operands_.take_value());
    // The request has already noted this name (vector_clauses.h).
    if (query.kind == Kind::vector_range && name == "yield_distance_as") return {};
    const bool is_true = word == "1" || equals_ignoring_case(word, "true");
    if (name != "inorder" && name != "phonetic")
      return unsupported(fmt::format("the attribute ${}", name));
    if (!is_true && word != "0" && !equals_ignoring_case(word, "false"))
      return fail(fmt::format("the attribute ${} needs true or false", name));
    if (name == "inorder") query.is_in_order = is_true;
    if (name == "phonetic") query.is_phonetic = is_true;
    return {};
  }

  Lexer lexer_;
  Operands operands_;
  const QueryOptions& options_;
  const Definition& definition_;
  std::size_t depth_ = 0;
};

Result<TextFields> fields_of(const QueryOptions& options, const Definition& definition) {
  if (!options.fields || options.fields->empty()) return TextFields();
  const auto fields = std::make_shared<FieldSet>();
  for (const std::string& name : *options.fields) {
    const Field* const field = definition.find(name);
    if (field == nullptr) return fail_as_redis(fmt::format("Unknown field `{}`", name));
    fields->set(definition.number_of(*field));
  }
  return TextFields(fields);
}

}  // namespace

bool Query::matches(Bytes word) const {
  switch (form) {
    case Form::prefix:
      return word.starts_with(text);
    case Form::suffix:
      return word.ends_with(text);
    case Form::infix:
      return word.contains(text);
    case Form::wildcard:
      return matches_wildcard(text, word);
    case Form::fuzzy:
      break;
  }
  const std::size_t ours = count_characters(text), theirs = count_characters(word);
  return !word.empty() && ours <= theirs + edits && theirs <= ours + edits &&
         is_within_edits(text, word, edits);
}

Result<Query> parse_query(const Request& request, const Definition& definition) {
  TRY(const TextFields fields, fields_of(request.options, definition));
  Query all{Query::Kind::all_of};
  std::size_t bytes = 0;
  for (const std::string& text : request.queries) {
    bytes += text.size() + 32;
    if (bytes > kQueryBytesMax)
      return fail(fmt::format("a query may have at most {} bytes", kQueryBytesMax));
    TRY(Query query, QueryParser(text, request.options, definition).parse(fields));
    all.children.push_back(std::move(query));
  }
  if (!request.options.clause.empty() && all.has_part(Query::Kind::vector_range))
    return vectors_not_allowed(request.options.clause);
  return all.children.size() == 1 ? std::move(all.children[0]) : std::move(all);
}

}  // namespace banyan::search
