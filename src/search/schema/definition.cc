#include "search/schema/definition.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/number.h"
#include "search/rows/expression.h"

namespace banyan::search {
namespace {

struct FieldFlag {
  Bytes name;
  bool Field::*member;
  unsigned types;  // a bit for each FieldType that accepts it
};
constexpr unsigned kOfText = 1, kOfTag = 2, kOfScalars = 15, kOfAnyType = 31;
constexpr FieldFlag kFieldFlags[] = {{"CASESENSITIVE", &Field::is_case_sensitive, kOfTag},
                                     {"NOSTEM", &Field::is_unstemmed, kOfText},
                                     {"WITHSUFFIXTRIE", &Field::has_suffix_trie, kOfText | kOfTag},
                                     {"INDEXEMPTY", &Field::indexes_empty, kOfText | kOfTag},
                                     {"INDEXMISSING", &Field::indexes_missing, kOfAnyType},
                                     {"SORTABLE", &Field::is_sortable, kOfScalars},
                                     {"UNF", &Field::sorts_unfolded, kOfScalars},
                                     {"NOINDEX", &Field::is_unindexed, kOfScalars}};

Result<FieldType> parse_field_type(Arguments& arguments, Bytes name) {
  for (const FieldType type :
       {FieldType::text, FieldType::tag, FieldType::numeric, FieldType::geo, FieldType::vector})
    if (arguments.take(name_of(type))) return type;
  if (arguments.take("GEOSHAPE")) return unsupported("the field type GEOSHAPE");
  return fail_as_redis(fmt::format("Invalid field type for field `{}`", name.substr(0, 128)));
}

// Returns false if the next word is no option of this field.
Result<bool> parse_field_option(Field& field, Arguments& arguments) {
  for (const FieldFlag& flag : kFieldFlags)
    if ((flag.types >> std::to_underlying(field.type) & 1) != 0 && arguments.take(flag.name))
      return field.*flag.member = true;
  if (field.type == FieldType::text && arguments.take("PHONETIC")) return unsupported("PHONETIC");
  if (field.type == FieldType::text && arguments.take("WEIGHT")) {
    TRY(field.weight, arguments.real(0, 1e9));
    return true;
  }
  if (field.type != FieldType::tag || !arguments.take("SEPARATOR")) return false;
  TRY(const Bytes separator, arguments.text());
  if (separator.size() != 1) return fail("SEPARATOR needs a single character");
  field.separator = separator[0];
  return true;
}

Result<Words> parse_word_list(Arguments& arguments) {
  TRY(const std::span<const Bytes> words, arguments.list());
  if (words.size() > kListedWordsMax)
    return fail(fmt::format("an index may have at most {} prefixes, and as many stop words",
                            kListedWordsMax));
  return Words(words.begin(), words.end());
}

Result<> parse_index_option(Definition& definition, Arguments& arguments, bool is_replayed) {
  if (arguments.take("ON")) {
    definition.is_json = arguments.take("JSON");
    if (!definition.is_json && !arguments.take("HASH")) return fail("ON needs HASH or JSON");
  } else if (arguments.take("PREFIX")) {
    TRY(definition.prefixes, parse_word_list(arguments));
  } else if (arguments.take("FILTER")) {
    TRY(definition.filter, arguments.text());
    TRY_DO(parse_expression(definition.filter, [](Bytes) { return Result<std::size_t>(0U); }));
  } else if (arguments.take("LANGUAGE")) {
    TRY(const Bytes name, arguments.text());
    TRY(definition.language, parse_language(name));
  } else if (arguments.take("LANGUAGE_FIELD")) {
    TRY(definition.language_field, arguments.text());
  } else if (arguments.take("SCORE")) {
    TRY(definition.score, arguments.real(0, 1));
  } else if (arguments.take("SCORE_FIELD")) {
    TRY(definition.score_field, arguments.text());
  } else if (arguments.take("STOPWORDS")) {
    TRY(const Words words, parse_word_list(arguments));
    definition.stop_words = StopWords(words);
  } else if (arguments.take("NOSTOPWORDS")) {
    definition.stop_words = StopWords({});
  } else if (arguments.take("SKIPINITIALSCAN")) {
    definition.skips_scan = true;
  } else if (arguments.take("INDEXALL")) {  // Banyan always keeps the list of all documents
    if (!arguments.take_any({"ENABLE", "DISABLE"})) return arguments.unknown();
  } else if (const auto saving = arguments.take_any({"NOOFFSETS", "NOFIELDS", "NOFREQS"})) {
    // The full index answers every query that the smaller one of a primary does.
    if (!is_replayed) return unsupported(*saving);
  } else if (const auto lacking =
                 arguments.take_any({"TEMPORARY", "PAYLOAD_FIELD", "PUNCTUATION", "MINSTEMSIZE"})) {
    return unsupported(*lacking);
  } else if (!arguments.take_any({"MAXTEXTFIELDS", "NOHL", "WITHOFFSETS"})) {  // these always hold
    return arguments.unknown();
  }
  return {};
}

}  // namespace

Bytes name_of(FieldType type) {
  constexpr Bytes kNames[] = {"TEXT", "TAG", "NUMERIC", "GEO", "VECTOR"};
  return kNames[std::to_underlying(type)];
}

std::vector<Bytes> Field::flags() const {
  std::vector<Bytes> names;
  for (const FieldFlag& flag : kFieldFlags)
    if (this->*flag.member) names.push_back(flag.name);
  return names;
}

const Field* Definition::find(Bytes name) const {
  const auto found = std::ranges::find(fields, name, &Field::name);
  return found == fields.end() ? nullptr : &*found;
}

bool Definition::covers(Bytes key) const {
  return std::ranges::any_of(prefixes, [key](Bytes prefix) { return key.starts_with(prefix); });
}

bool Definition::extends(const Definition& earlier) const {
  Definition shortened = *this;
  shortened.fields.resize(std::min(fields.size(), earlier.fields.size()));
  return shortened == earlier;
}

// The path is followed by AS, so that no name of a field can be mistaken for an option.
Words Field::words() const {
  Words out{path, "AS", name, std::string(name_of(type))};
  if (type == FieldType::text) out.insert(out.end(), {"WEIGHT", format_double(weight)});
  if (type == FieldType::tag) out.insert(out.end(), {"SEPARATOR", {separator}});
  if (type == FieldType::vector) std::ranges::move(vector.words(), std::back_inserter(out));
  for (const Bytes flag : flags()) out.emplace_back(flag);
  return out;
}

Words Definition::option_words() const {
  Words out{"ON", is_json ? "JSON" : "HASH", "LANGUAGE", language, "SCORE", format_double(score)};
  const auto add_list = [&](const char* option, const Words& list) {
    out.insert(out.end(), {option, std::to_string(list.size())});
    out.insert(out.end(), list.begin(), list.end());
  };
  add_list("PREFIX", prefixes);
  if (stop_words != StopWords::english()) add_list("STOPWORDS", stop_words.words());
  if (!filter.empty()) out.insert(out.end(), {"FILTER", filter});
  if (!language_field.empty()) out.insert(out.end(), {"LANGUAGE_FIELD", language_field});
  if (!score_field.empty()) out.insert(out.end(), {"SCORE_FIELD", score_field});
  if (skips_scan) out.emplace_back("SKIPINITIALSCAN");
  return out;
}

Words Definition::words() const {
  Words out = option_words();
  out.emplace_back("SCHEMA");
  for (const Field& field : fields) std::ranges::move(field.words(), std::back_inserter(out));
  return out;
}

Result<Definition> parse_definition(Arguments& arguments, bool is_replayed) {
  Definition definition;
  while (!arguments.take("SCHEMA")) {
    if (arguments.is_at_end()) return fail_as_redis("No schema found");
    TRY_DO(parse_index_option(definition, arguments, is_replayed));
  }
  if (definition.prefixes.empty()) definition.prefixes.emplace_back();
  TRY_DO(add_fields(definition, arguments));
  return definition;
}

Result<Field> parse_field(const Definition& definition, Arguments& arguments) {
  Field field;
  TRY(field.path, arguments.text());
  TRY(field.name, arguments.take("AS") ? arguments.text() : Bytes(field.path));
  TRY(field.type, parse_field_type(arguments, field.name));
  if (field.type == FieldType::tag && !definition.is_json) field.separator = ',';
  if (field.type == FieldType::vector) {
    TRY(field.vector, parse_vector_options(arguments));
  }
  for (bool has_more = true; has_more;) {
    TRY(has_more, parse_field_option(field, arguments));
  }
  return field;
}

Result<> add_fields(Definition& definition, Arguments& arguments) {
  if (arguments.is_at_end()) return fail_as_redis("Fields arguments are missing");
  while (!arguments.is_at_end()) {
    TRY(Field field, parse_field(definition, arguments));
    if (definition.find(field.name) != nullptr)
      return fail_as_redis(fmt::format("Duplicate field in schema - {}", field.name));
    if (definition.fields.size() == kFieldsMax)
      return fail(fmt::format("an index may have at most {} fields", kFieldsMax));
    definition.fields.push_back(std::move(field));
  }
  return {};
}

Result<std::string> parse_language(Bytes name) {
  constexpr Bytes kLanguages[] = {
      "arabic",  "armenian", "basque",     "catalan", "danish",    "dutch",      "english",
      "finnish", "french",   "german",     "greek",   "hindi",     "hungarian",  "indonesian",
      "irish",   "italian",  "lithuanian", "nepali",  "norwegian", "portuguese", "romanian",
      "russian", "serbian",  "spanish",    "swedish", "tamil",     "turkish",    "yiddish"};
  std::string language = lower(name.substr(0, 64));
  if (std::ranges::count(kLanguages, language) == 0)
    return unsupported(fmt::format("the language '{}'", language));
  return language;
}

}  // namespace banyan::search
