// Definition: which keys an index covers, and how it treats their fields. It has no name, because
// the catalog gives it one.
//
// Vocabulary   The *path* of a field is the field of a hash, or a JSONPath. Its *name* is what
//              queries call it.
// Invariants   Parsing words() gives an equal definition.
// Threads      None; a value.
// Failure      An option that Banyan lacks is refused by its name.
#pragma once

#include "search/schema/vector_options.h"
#include "search/text/words.h"

namespace banyan::search {

inline constexpr std::size_t kFieldsMax = 1024, kListedWordsMax = 10000, kUsualStemmedBytesMin = 4;
// FT.ADD puts its options into these fields of a hash.
inline constexpr Bytes kScoreField = "__score", kLanguageField = "__language",
                       kPayloadField = "__payload";

enum class FieldType : std::uint8_t { text, tag, numeric, geo, vector, shape };
Bytes name_of(FieldType type);

struct Field {
  std::string path, name;
  FieldType type = FieldType::text;
  double weight = 1;
  char separator = 0;  // of tags; 0 means that a value is one tag
  bool is_case_sensitive = false, is_sortable = false, sorts_unfolded = false;
  bool is_unindexed = false, is_unstemmed = false, indexes_empty = false, indexes_missing = false;
  bool has_suffix_trie = false;  // only reported, because any field can be searched by suffix
  VectorOptions vector = {};
  std::string phonetic_matcher = {};  // empty unless words are also found by their sound
  bool is_spherical = false;          // of shapes

  bool has_graph() const { return type == FieldType::vector && !vector.is_flat(); }
  // Whether its texts are sorted and grouped in lower case. In JSON they never are.
  bool sorts_folded() const { return is_sortable && !sorts_unfolded && !is_case_sensitive; }
  // Returns the options that have no argument.
  std::vector<Bytes> flags() const;
  Words words() const;
  bool operator==(const Field&) const = default;
};

struct Definition {
  bool is_json = false;
  Words prefixes = {};  // never empty; the empty prefix covers all keys
  std::string filter = {}, language = "english", language_field = {}, score_field = {};
  double score = 1;
  StopWords stop_words = StopWords::english();
  bool skips_scan = false;
  std::string payload_field = {};
  std::size_t stemmed_bytes_min = kUsualStemmedBytesMin;
  std::uint32_t idle_seconds_max = 0;  // 0 unless the index is TEMPORARY
  // These save memory in Redis. Here the first two only forbid highlighting, as they do there.
  bool has_offsets = true, has_highlights = true, has_field_flags = true, has_frequencies = true;
  std::vector<Field> fields = {};

  // Returns null if there is no field of that name.
  const Field* find(Bytes name) const;
  std::size_t number_of(const Field& field) const {
    return static_cast<std::size_t>(&field - fields.data());
  }
  bool covers(Bytes key) const;
  // These three return where a key has such a value, or nothing.
  Bytes language_path() const {
    return language_field.empty() && !is_json ? kLanguageField : language_field;
  }
  Bytes score_path() const { return score_field.empty() && !is_json ? kScoreField : score_field; }
  Bytes payload_path() const {
    return payload_field.empty() && !is_json ? kPayloadField : payload_field;
  }
  // Returns whether this definition equals `earlier`, apart from further fields.
  bool extends(const Definition& earlier) const;
  bool has_options_of(const Definition& other) const {
    return option_words() == other.option_words();
  }
  std::vector<Bytes> savings() const;  // NOOFFSETS and its like
  Words option_words() const;          // those before SCHEMA
  Words words() const;
  bool operator==(const Definition&) const = default;
};

// Reads the arguments of FT.CREATE that follow the name.
Result<Definition> parse_definition(Arguments& arguments);
Result<Field> parse_field(const Definition& definition, Arguments& arguments);
// Reads fields up to the end of the arguments.
Result<> add_fields(Definition& definition, Arguments& arguments);
// Returns the name in lower case, or an error if it is unknown.
Result<std::string> parse_language(Bytes name);
std::span<const Bytes> all_languages();
// Such a language has no spaces between its words.
inline bool is_ideographic(Bytes language) {
  return language == "chinese" || language == "japanese";
}

std::vector<Described> describe_index_options();
std::vector<Described> describe_field_options();

}  // namespace banyan::search
