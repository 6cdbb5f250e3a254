// Definition: which keys an index covers, and how it treats their fields. It has no name, because
// the catalog gives it one.
//
// Vocabulary   The *path* of a field is the field of a hash, or a JSONPath. Its *name* is what
//              queries call it. A command is *replayed* if another server has already accepted it.
// Invariants   Parsing words() gives an equal definition.
// Threads      None; a value.
// Failure      An option that Banyan lacks is refused by its name.
#pragma once

#include "search/schema/vector_options.h"
#include "search/text/words.h"

namespace banyan::search {

inline constexpr std::size_t kFieldsMax = 1024, kListedWordsMax = 10000;

enum class FieldType : std::uint8_t { text, tag, numeric, geo, vector };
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

  bool has_graph() const { return type == FieldType::vector && !vector.is_flat(); }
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
  std::vector<Field> fields = {};

  // Returns null if there is no field of that name.
  const Field* find(Bytes name) const;
  std::size_t number_of(const Field& field) const {
    return static_cast<std::size_t>(&field - fields.data());
  }
  bool covers(Bytes key) const;
  // Returns whether this definition equals `earlier`, apart from further fields.
  bool extends(const Definition& earlier) const;
  bool has_options_of(const Definition& other) const {
    return option_words() == other.option_words();
  }
  Words option_words() const;  // those before SCHEMA
  Words words() const;
  bool operator==(const Definition&) const = default;
};

// Reads the arguments of FT.CREATE that follow the name.
Result<Definition> parse_definition(Arguments& arguments, bool is_replayed);
Result<Field> parse_field(const Definition& definition, Arguments& arguments);
// Reads fields up to the end of the arguments.
Result<> add_fields(Definition& definition, Arguments& arguments);
// Returns the name in lower case, or an error if there is no stemmer for it.
Result<std::string> parse_language(Bytes name);

}  // namespace banyan::search
