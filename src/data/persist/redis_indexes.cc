#include "data/persist/redis_indexes.h"

#include <fmt/core.h>

#include <map>

#include "base/number.h"
#include "data/vectors/space.h"

namespace banyan::persist {
namespace {

class RedisIndexReader {
 public:
  RedisIndexReader(ModuleReader& in, std::uint64_t encoding) : in_(in), encoding_(encoding) {}

  // Appends the commands for one index and its aliases.
  Result<> read(std::vector<IndexCommand>& commands) {
    TRY(const std::string name, name_text());
    words_ = {"FT.CREATE", name};
    if (Result<> done = read_definition(); !done)
      return std::unexpected(std::move(done).error().in(fmt::format("the index {:?}", name)));
    commands.push_back({0, words_});
    for (auto& [group, words] : synonyms_) {
      words.insert(words.begin(), {"FT.SYNUPDATE", name, group, "SKIPINITIALSCAN"});
      commands.push_back({0, std::move(words)});
    }
    TRY(const std::uint64_t aliases, in_.number());
    for (std::uint64_t i = 0; i < aliases; ++i) {
      TRY(const std::string alias, name_text());
      commands.push_back({0, {"FT.ALIASADD", alias, name}});
    }
    return {};
  }

 private:
  using Words = std::vector<std::string>;
  static constexpr std::uint64_t kOwnStopWords = 8, kSynonyms = 256, kTemporary = 512;
  static constexpr std::uint64_t kText = 1, kNumeric = 2, kGeo = 4, kTag = 8, kVector = 16,
                                 kShape = 32;
  static constexpr std::uint64_t kFirstWithPaths = 18, kFirstWithCoordinates = 23,
                                 kFirstWithIndexAll = 24;

  static std::unexpected<Error> lacks(Bytes what) {
    return fail(fmt::format("{} not supported", what));
  }

  // Most strings are saved with the zero byte that ends them.
  Result<std::string> name_text() {
    TRY(Bytes text, in_.text());
    if (text.ends_with('\0')) text.remove_suffix(1);
    return std::string(text);
  }

  Result<> read_definition() {
    TRY(const std::uint64_t flags, in_.number());
    // Each of these flags is set unless the option was given.
    constexpr std::pair<std::uint64_t, Bytes> kSavings[] = {
        {1, "NOOFFSETS"}, {2, "NOFIELDS"}, {16, "NOFREQS"}, {64, "NOHL"}};
    for (const auto& [bit, option] : kSavings)
      if ((flags & bit) == 0) words_.emplace_back(option);
    Words schema{"SCHEMA"};
    TRY(const std::uint64_t fields, in_.number());
    for (std::uint64_t i = 0; i < fields; ++i) TRY_DO(read_field(schema));
    TRY_DO(read_rule());
    if ((flags & kOwnStopWords) != 0) TRY_DO(read_list("STOPWORDS"));
    if ((flags & kSynonyms) != 0) TRY_DO(read_synonyms());
    TRY(const std::uint64_t idle_ms, in_.number());
    if ((flags & kTemporary) != 0)
      words_.insert(
          words_.end(),
          {"TEMPORARY", std::to_string(std::clamp<std::uint64_t>(idle_ms / 1000, 1, INT32_MAX))});
    words_.insert(words_.end(), schema.begin(), schema.end());
    return {};
  }

  Result<> read_synonyms() {
    TRY(std::uint64_t words, in_.number());
    for (; words > 0; --words) {
      TRY(const std::string word, name_text());
      TRY(std::uint64_t groups, in_.number());
      for (; groups > 0; --groups) {
        TRY(const std::string group, name_text());
        synonyms_[group].push_back(word);
      }
    }
    return {};
  }

  Result<> read_field(Words& out) {
    TRY(const std::string name, name_text());
    TRY(const std::uint64_t has_path, encoding_ >= kFirstWithPaths ? in_.number() : 0);
    TRY(const std::string path, has_path != 0 ? name_text() : name);
    out.insert(out.end(), {path, "AS", name});
    TRY(const std::uint64_t type, in_.number());
    TRY(const std::uint64_t options, in_.number());
    TRY_DO(in_.signed_number());  // the position among the sortable fields
    TRY_DO(read_type(type, out));
    if ((options & 8) != 0)
      out.insert(out.end(), {"PHONETIC", "dm:en"});  // the only matcher that Redis has
    constexpr std::pair<std::uint64_t, Bytes> kOptions[] = {
        {2, "NOSTEM"},         {64, "WITHSUFFIXTRIE"}, {256, "INDEXEMPTY"},
        {512, "INDEXMISSING"}, {1, "SORTABLE"},        {32, "UNF"},
        {4, "NOINDEX"}};
    for (const auto& [bit, option] : kOptions)
      if ((options & bit) != 0) out.emplace_back(option);
    return {};
  }

  Result<> read_type(std::uint64_t type, Words& out) {
    if (type == kText) {
      TRY_DO(in_.number());  // the number among the text fields
      TRY(const double weight, in_.real());
      out.insert(out.end(), {"TEXT", "WEIGHT", format_double(weight)});
    } else if (type == kTag) {
      TRY(const std::uint64_t flags, in_.number());
      TRY(const std::string separator, name_text());
      out.emplace_back("TAG");
      if (!separator.empty()) out.insert(out.end(), {"SEPARATOR", separator});
      if ((flags & 1) != 0) out.emplace_back("CASESENSITIVE");
    } else if (type == kNumeric || type == kGeo) {
      out.emplace_back(type == kGeo ? "GEO" : "NUMERIC");
    } else if (type == kShape) {
      TRY(const std::uint64_t coordinates, encoding_ >= kFirstWithCoordinates ? in_.number() : 0);
      out.insert(out.end(), {"GEOSHAPE", coordinates == 0 ? "FLAT" : "SPHERICAL"});
    } else {
      return type == kVector ? read_vector(out) : lacks("the type of one of its fields is");
    }
    return {};
  }

  Result<> skip_numbers(int count) {
    for (; count > 0; --count) TRY_DO(in_.number());
    return {};
  }
  Result<> read_option(Words& out, const char* name, std::span<const Bytes> choices = {}) {
    TRY(const std::uint64_t number, in_.number());
    if (!choices.empty() && number >= choices.size()) return lacks(fmt::format("its {} is", name));
    out.insert(out.end(),
               {name, choices.empty() ? std::to_string(number) : std::string(choices[number])});
    return {};
  }

  Result<> read_vector(Words& out) {
    constexpr std::uint64_t kFlat = 0, kGraph = 1, kTiered = 2, kVamana = 3;
    TRY_DO(skip_numbers(encoding_ >= 20 ? 1 : 0));  // the bytes of a vector
    TRY(std::uint64_t algorithm, in_.number());
    if (algorithm == kTiered) {
      TRY(algorithm, in_.number());
      TRY_DO(skip_numbers(1));  // when Redis repairs its graph
    }
    if (algorithm > kGraph && algorithm != kVamana) return lacks("its algorithm for vectors is");
    Words options;
    TRY_DO(read_option(options, "TYPE", vectors::kElementNames));
    TRY_DO(read_option(options, "DIM"));
    TRY_DO(read_option(options, "DISTANCE_METRIC", vectors::kMetricNames));
    TRY_DO(skip_numbers(encoding_ >= 21 ? 1 : 0));  // whether the path matches several vectors
    if (encoding_ < 25) TRY_DO(skip_numbers(algorithm == kFlat ? 2 : 1));  // sizes of allocations
    if (algorithm == kGraph) {
      for (const char* const name : {"M", "EF_CONSTRUCTION", "EF_RUNTIME"})
        TRY_DO(read_option(options, name));
      TRY(const double epsilon, encoding_ >= 25 ? in_.real() : 0.01);
      options.insert(options.end(), {"EPSILON", format_double(epsilon)});
    }
    if (algorithm == kVamana) TRY_DO(read_vamana(options));
    TRY_DO(in_.skip_to_text());  // later versions add options that only save memory
    out.insert(out.end(), {"VECTOR",
                           algorithm == kFlat    ? "FLAT"
                           : algorithm == kGraph ? "HNSW"
                                                 : "SVS-VAMANA",
                           std::to_string(options.size())});
    out.insert(out.end(), options.begin(), options.end());
    return {};
  }

  Result<> read_vamana(Words& out) {
    TRY_DO(skip_numbers(1));  // the compression
    for (const char* const name :
         {"GRAPH_MAX_DEGREE", "CONSTRUCTION_WINDOW_SIZE", "REDUCE", "SEARCH_WINDOW_SIZE"}) {
      TRY(const std::uint64_t number, in_.number());
      if (number != 0) out.insert(out.end(), {name, std::to_string(number)});
    }
    TRY(const double epsilon, in_.real());
    if (epsilon != 0) out.insert(out.end(), {"EPSILON", format_double(epsilon)});
    return {};
  }

  Result<> read_rule() {
    TRY(const std::string type, name_text());
    words_.insert(words_.end(), {"ON", type});
    TRY_DO(read_list("PREFIX"));
    for (const Bytes option : {"FILTER", "LANGUAGE_FIELD", "SCORE_FIELD", "PAYLOAD_FIELD"}) {
      TRY(const std::uint64_t is_given, in_.number());
      if (is_given == 0) continue;
      TRY(const std::string value, name_text());
      // Early versions of RediSearch save this name for every index.
      if (value != "__payload") words_.insert(words_.end(), {std::string(option), value});
    }
    TRY(const double score, in_.real());
    TRY(const std::uint64_t language, in_.number());
    constexpr Bytes kLanguages[] = {
        "english",    "arabic",  "basque",     "catalan", "chinese",   "danish",     "dutch",
        "finnish",    "french",  "german",     "greek",   "hindi",     "hungarian",  "italian",
        "indonesian", "irish",   "lithuanian", "nepali",  "norwegian", "portuguese", "romanian",
        "russian",    "spanish", "swedish",    "tamil",   "turkish",   "armenian",   "serbian",
        "yiddish",    "tagalog", "malay"};
    if (language >= std::size(kLanguages)) return lacks("its language is");
    words_.insert(words_.end(),
                  {"SCORE", format_double(score), "LANGUAGE", std::string(kLanguages[language])});
    if (encoding_ >= kFirstWithIndexAll) TRY_DO(in_.number());
    return {};
  }

  Result<> read_list(Bytes option) {
    TRY(const std::uint64_t count, in_.number());
    words_.insert(words_.end(), {std::string(option), std::to_string(count)});
    for (std::uint64_t i = 0; i < count; ++i) {
      TRY(std::string word, name_text());
      words_.push_back(std::move(word));
    }
    return {};
  }

  ModuleReader& in_;
  const std::uint64_t encoding_;
  Words words_;
  std::map<std::string, Words> synonyms_;  // by group
};

}  // namespace

Result<std::vector<IndexCommand>> read_redis_indexes(ModuleReader& in, std::uint64_t encoding) {
  std::vector<IndexCommand> commands;
  TRY(const std::uint64_t count, in.number());
  if (count != 0 && (encoding < 17 || encoding > 29))
    return fail(fmt::format("the encoding {} of RediSearch is not supported", encoding));
  for (std::uint64_t i = 0; i < count; ++i) TRY_DO(RedisIndexReader(in, encoding).read(commands));
  return commands;
}

}  // namespace banyan::persist
