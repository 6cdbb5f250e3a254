#include "search/schema/definition.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/number.h"
#include "search/rows/expression.h"

namespace banyan::search {
namespace {

Result<> parse_separator(Field& field, Arguments& arguments) {
  TRY(const Bytes separator, arguments.text());
  if (separator.size() != 1) return fail("SEPARATOR needs a single character");
  field.separator = separator[0];
  return {};
}

Result<> parse_weight(Field& field, Arguments& arguments) {
  TRY(field.weight, arguments.real(0, 1e9));
  return {};
}

Result<> parse_matcher(Field& field, Arguments& arguments) {
  field.phonetic_matcher = arguments.take_any({"dm:en", "dm:fr", "dm:pt", "dm:es"}).value_or("");
  if (!field.phonetic_matcher.empty()) return {};
  return fail("PHONETIC needs one of the matchers dm:en, dm:fr, dm:pt and dm:es");
}

struct FieldOption {
  Bytes name, arguments, summary;
  unsigned types;                // a bit for each FieldType that accepts it
  bool Field::* flag = nullptr;  // of an option that FT.INFO lists by its name
  Result<> (*parse)(Field& field, Arguments& words) = nullptr;
};
constexpr unsigned kOfText = 1, kOfTag = 2, kOfScalars = 15, kOfShape = 32, kOfAnyType = 63;
constexpr FieldOption kFieldOptions[] = {
    {"WEIGHT", "number", "For TEXT: each word counts so many times in a score.", kOfText, nullptr,
     parse_weight},
    {"PHONETIC", "matcher",
     "For TEXT: words are also found by their sound. All of `dm:en`, `dm:fr`, `dm:pt` and `dm:es` "
     "mean Double Metaphone.",
     kOfText, nullptr, parse_matcher},
    {"SEPARATOR", "character",
     "For TAG: it divides a value into tags. The default is a comma in hashes, and none in JSON.",
     kOfTag, nullptr, parse_separator},
    {"FLAT", "", "For GEOSHAPE: the coordinates lie in a plane.", kOfShape, nullptr,
     set_flag<&Field::is_spherical, false>},
    {"SPHERICAL", "",
     "For GEOSHAPE: the coordinates are longitudes and latitudes. This is the default.", kOfShape,
     nullptr, set_flag<&Field::is_spherical>},
    {"CASESENSITIVE", "", "For TAG: upper and lower case differ.", kOfTag,
     &Field::is_case_sensitive},
    {"NOSTEM", "", "For TEXT: other forms of a word are not found.", kOfText, &Field::is_unstemmed},
    {"WITHSUFFIXTRIE", "", "No effect, because any TEXT or TAG field can be searched by suffix.",
     kOfText | kOfTag, &Field::has_suffix_trie},
    {"INDEXEMPTY", "", "For TEXT and TAG: `\"\"` finds empty values.", kOfText | kOfTag,
     &Field::indexes_empty},
    {"INDEXMISSING", "", "`ismissing(@field)` finds the keys that lack the field.", kOfAnyType,
     &Field::indexes_missing},
    {"SORTABLE", "",
     "The texts of a hash are sorted and grouped in lower case. Any field can be sorted without "
     "this option.",
     kOfScalars, &Field::is_sortable},
    {"UNF", "", "A SORTABLE field keeps its case.", kOfScalars, &Field::sorts_unfolded},
    {"NOINDEX", "", "The field can be returned and sorted, but not searched.",
     kOfScalars | kOfShape, &Field::is_unindexed}};

Result<FieldType> parse_field_type(Arguments& arguments, Bytes name) {
  for (const FieldType type : {FieldType::text, FieldType::tag, FieldType::numeric, FieldType::geo,
                               FieldType::vector, FieldType::shape})
    if (arguments.take(name_of(type))) return type;
  return fail_as_redis(fmt::format("Invalid field type for field `{}`", name.substr(0, 128)));
}

// Returns false if the next word is no option of this field.
Result<bool> parse_field_option(Field& field, Arguments& arguments) {
  for (const FieldOption& option : kFieldOptions) {
    if ((option.types >> std::to_underlying(field.type) & 1) == 0 || !arguments.take(option.name))
      continue;
    if (option.flag != nullptr) return field.*option.flag = true;
    TRY_DO(option.parse(field, arguments));
    return true;
  }
  return false;
}

Result<Words> parse_word_list(Arguments& arguments) {
  TRY(const std::span<const Bytes> words, arguments.list());
  if (words.size() > kListedWordsMax)
    return fail(fmt::format("an index may have at most {} prefixes, and as many stop words",
                            kListedWordsMax));
  return Words(words.begin(), words.end());
}

constexpr Option<Definition> kIndexOptions[] = {
    {"ON", "HASH | JSON", "The type of the keys. The default is HASH.",
     [](Definition& to, Arguments& words) -> Result<> {
       to.is_json = words.take("JSON");
       return to.is_json || words.take("HASH") ? Result<>() : fail("ON needs HASH or JSON");
     }},
    {"PREFIX", "count prefix ...",
     "The index covers the keys with these prefixes. The default is all keys.",
     [](Definition& to, Arguments& words) -> Result<> {
       TRY(to.prefixes, parse_word_list(words));
       return {};
     }},
    {"FILTER", "expression",
     "It covers only keys for which the expression is true. A comparison with a missing field is "
     "false.",
     [](Definition& to, Arguments& words) -> Result<> {
       TRY(to.filter, words.text());
       TRY_DO(parse_expression(to.filter, [](Bytes) { return Result<std::size_t>(0U); }));
       return {};
     }},
    {"LANGUAGE", "language", "The language of the texts. The default is English.",
     [](Definition& to, Arguments& words) -> Result<> {
       TRY(const Bytes name, words.text());
       TRY(to.language, parse_language(name));
       return {};
     }},
    {"LANGUAGE_FIELD", "field",
     "The field in which a key may name another language. For hashes, the default is `__language`.",
     set_text<&Definition::language_field>},
    {"SCORE", "number", "The factor for the scores of the keys, from 0 to 1.",
     [](Definition& to, Arguments& words) -> Result<> {
       TRY(to.score, words.real(0, 1));
       return {};
     }},
    {"SCORE_FIELD", "field",
     "The field in which a key may have another factor. For hashes, the default is `__score`.",
     set_text<&Definition::score_field>},
    {"PAYLOAD_FIELD", "field",
     "The field for WITHPAYLOADS and the scorer HAMMING. For hashes, the default is `__payload`.",
     set_text<&Definition::payload_field>},
    {"STOPWORDS", "count word ...",
     "These words are not indexed, instead of 33 common English ones.",
     [](Definition& to, Arguments& words) -> Result<> {
       TRY(const Words list, parse_word_list(words));
       return to.stop_words = StopWords(list), Result<>();
     }},
    {"NOSTOPWORDS", "", "All words are indexed.",
     [](Definition& to, Arguments&) { return to.stop_words = StopWords({}), Result<>(); }},
    {"MINSTEMSIZE", "bytes", "Shorter words are not reduced to their stems. The default is 4.",
     set_integer<&Definition::stemmed_bytes_min, 1, 1000>},
    {"SKIPINITIALSCAN", "",
     "Existing keys are left out until they change or the server starts again.",
     set_flag<&Definition::skips_scan>},
    {"TEMPORARY", "seconds",
     "When the index has had no query and no write for so long, it is dropped together with its "
     "keys.",
     set_integer<&Definition::idle_seconds_max, 1, INT32_MAX>},
    {"NOOFFSETS", "",
     "HIGHLIGHT and SUMMARIZE are refused. Unlike in Redis, phrases are still found.",
     set_flag<&Definition::has_offsets, false>},
    {"NOHL", "", "HIGHLIGHT and SUMMARIZE are refused.",
     set_flag<&Definition::has_highlights, false>},
    {"NOFIELDS", "", "No effect.", set_flag<&Definition::has_field_flags, false>},
    {"NOFREQS", "", "No effect.", set_flag<&Definition::has_frequencies, false>},
    {"MAXTEXTFIELDS", "", "No effect."},
    {"WITHOFFSETS", "", "No effect."},
    {"INDEXALL", "ENABLE | DISABLE", "No effect.", [](Definition&, Arguments& words) {
       return words.take_any({"ENABLE", "DISABLE"}) ? Result<>() : words.unknown();
     }}};

constexpr Bytes kLanguages[] = {
    "arabic",     "armenian",   "basque",   "catalan",  "chinese",    "danish",  "dutch",
    "english",    "finnish",    "french",   "german",   "greek",      "hindi",   "hungarian",
    "indonesian", "irish",      "italian",  "japanese", "lithuanian", "malay",   "nepali",
    "norwegian",  "portuguese", "romanian", "russian",  "serbian",    "spanish", "swedish",
    "tagalog",    "tamil",      "turkish",  "yiddish"};

}  // namespace

Bytes name_of(FieldType type) {
  constexpr Bytes kNames[] = {"TEXT", "TAG", "NUMERIC", "GEO", "VECTOR", "GEOSHAPE"};
  return kNames[std::to_underlying(type)];
}

std::vector<Bytes> Field::flags() const {
  std::vector<Bytes> names;
  for (const FieldOption& option : kFieldOptions)
    if (option.flag != nullptr && this->*option.flag) names.push_back(option.name);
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
  if (type == FieldType::shape) out.emplace_back(is_spherical ? "SPHERICAL" : "FLAT");
  if (!phonetic_matcher.empty()) out.insert(out.end(), {"PHONETIC", phonetic_matcher});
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
  if (!payload_field.empty()) out.insert(out.end(), {"PAYLOAD_FIELD", payload_field});
  if (stemmed_bytes_min != kUsualStemmedBytesMin)
    out.insert(out.end(), {"MINSTEMSIZE", std::to_string(stemmed_bytes_min)});
  if (idle_seconds_max != 0) out.insert(out.end(), {"TEMPORARY", std::to_string(idle_seconds_max)});
  for (const Bytes saving : savings()) out.emplace_back(saving);
  return out;
}

std::vector<Bytes> Definition::savings() const {
  std::vector<Bytes> names;
  if (!has_frequencies) names.emplace_back("NOFREQS");
  if (!has_field_flags) names.emplace_back("NOFIELDS");
  if (!has_offsets) names.emplace_back("NOOFFSETS");
  if (!has_highlights) names.emplace_back("NOHL");
  return names;
}

Words Definition::words() const {
  Words out = option_words();
  out.emplace_back("SCHEMA");
  for (const Field& field : fields) std::ranges::move(field.words(), std::back_inserter(out));
  return out;
}

Result<Definition> parse_definition(Arguments& arguments) {
  Definition definition;
  while (!arguments.take("SCHEMA")) {
    if (arguments.is_at_end()) return fail_as_redis("No schema found");
    if (arguments.take("PUNCTUATION")) return unsupported("PUNCTUATION");
    TRY_DO(require_option(kIndexOptions, definition, arguments));
  }
  if (definition.prefixes.empty()) definition.prefixes.emplace_back();
  TRY_DO(add_fields(definition, arguments));
  return definition;
}

Result<Field> parse_field(const Definition& definition, Arguments& arguments) {
  Field field;
  TRY(field.path, arguments.text());
  TRY(field.name, arguments.take("AS") ? arguments.text() : Bytes(field.path));
  if (definition.is_json && !field.path.starts_with('$'))  // a legacy path, such as .name or name
    field.path.insert(0, field.path.starts_with('.') || field.path.starts_with('[') ? "$" : "$.");
  TRY(field.type, parse_field_type(arguments, field.name));
  if (field.type == FieldType::tag && !definition.is_json) field.separator = ',';
  field.is_spherical = field.type == FieldType::shape;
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

std::span<const Bytes> all_languages() { return kLanguages; }
std::vector<Described> describe_index_options() { return describe(kIndexOptions); }
std::vector<Described> describe_field_options() { return describe(kFieldOptions); }

Result<std::string> parse_language(Bytes name) {
  std::string language = lower(name.substr(0, 64));
  if (std::ranges::count(kLanguages, language) == 0)
    return unsupported(fmt::format("the language '{}'", language));
  return language;
}

}  // namespace banyan::search
