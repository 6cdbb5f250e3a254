// Adds to a query the other words that its words stand for.
#include <fmt/core.h>

#include "search/analysis/sounds.h"
#include "search/analysis/splitter.h"
#include "search/analysis/stemmers.h"
#include "search/query/query.h"

namespace banyan::search {
namespace {

class WordExpander {
 public:
  WordExpander(const QueryOptions& options, const Definition& definition,
               const std::function<Words(Bytes)>& synonyms_of)
      : options_(options),
        definition_(definition),
        language_(options.language_in(definition)),
        synonyms_of_(synonyms_of) {}

  Result<> expand(Query& query, std::optional<bool> is_phonetic) {
    if (query.is_phonetic) is_phonetic = query.is_phonetic;
    for (Query& child : query.children) TRY_DO(expand(child, is_phonetic));
    const bool is_prefix = query.kind == Query::Kind::pattern && query.form == Query::Form::prefix;
    if (query.field || query.is_exact || (query.kind != Query::Kind::term && !is_prefix)) return {};
    if (is_phonetic == true && !has_sounds(query))
      return fail_as_redis("field does not support phonetics");
    Query any{.kind = Query::Kind::any_of,
              .text_fields = query.text_fields,
              .weight = std::exchange(query.weight, 1)};
    if (std::optional<Query> parts = divided(query)) {
      for (Query& part : parts->children) part = with_alternatives(std::move(part), is_phonetic);
      any.children.push_back(*std::move(parts));
      if (!is_prefix) add_synonyms(any, query);
    } else {
      const double weight = any.weight;
      any = with_alternatives(std::move(query), is_phonetic);
      any.weight = weight;
    }
    query = std::move(any);
    if (added_ <= 4 * kQueryPartsMax) return {};
    return fail(
        fmt::format("the words of a query may stand for at most {} others", 4 * kQueryPartsMax));
  }

 private:
  bool uses(Expander expander) const {
    return !options_.is_verbatim && options_.expander.value_or(expander) == expander;
  }
  bool has_sounds(const Query& word) const {
    return std::ranges::any_of(definition_.fields, [&](const Field& field) {
      return !field.phonetic_matcher.empty() &&
             (word.text_fields == nullptr || (*word.text_fields)[definition_.number_of(field)]);
    });
  }

  // Returns nullopt if the index would take the text as it is. Of a prefix, only the last part is
  // one.
  std::optional<Query> divided(const Query& word) {
    splitter_.begin_within_word(word.text, language_);
    if (is_folded_ascii(word.text) || !splitter_.next() || splitter_.word() == word.text)
      return std::nullopt;
    Query all{.kind = Query::Kind::all_of, .text_fields = word.text_fields};
    Query part = word;
    for (bool has_more = true; has_more; ++added_) {
      part.text = splitter_.word();
      has_more = splitter_.next();
      part.kind = has_more ? Query::Kind::term : word.kind;
      if (part.kind != Query::Kind::term || options_.keeps_stop_words ||
          !definition_.stop_words.contains(part.text))
        all.children.push_back(part);
    }
    return all.children.empty() ? Query() : all;
  }

  Query with_alternatives(Query word, std::optional<bool> is_phonetic) {
    if (word.kind != Query::Kind::term || word.text.empty() || options_.is_verbatim) return word;
    Query any{.kind = Query::Kind::any_of, .text_fields = word.text_fields};
    any.children.reserve(3);
    any.children.push_back(word);
    if (uses(Expander::stems) && !is_ideographic(language_)) add_stems(any, word);
    add_synonyms(any, word);
    if (uses(Expander::sounds) && is_phonetic != false && has_sounds(word))
      if (const std::string sound = sound_of(word.text); !sound.empty())
        add(any, sound, true, word.text_fields);
    return any.children.size() == 1 ? word : any;
  }

  Query& add(Query& to, Bytes text, bool is_stem, const std::shared_ptr<const FieldSet>& fields) {
    ++added_;
    return to.children.emplace_back(Query{.kind = Query::Kind::term,
                                          .text = std::string(text),
                                          .is_added = true,
                                          .is_stem = is_stem,
                                          .text_fields = fields});
  }

  // Other forms of the word are under its stem, and the stem itself may be a word.
  void add_stems(Query& to, const Query& word) {
    std::shared_ptr<const FieldSet> fields = word.text_fields;
    if (std::ranges::any_of(definition_.fields, &Field::is_unstemmed)) {
      FieldSet stemmed = fields != nullptr ? *fields : ~FieldSet();
      for (const Field& field : definition_.fields)
        if (field.is_unstemmed) stemmed.reset(definition_.number_of(field));
      fields = std::make_shared<const FieldSet>(stemmed);
    }
    const Bytes stem = stemmers_.stem(language_, word.text);
    add(to, stem, true, fields);
    if (stem != word.text) add(to, stem, false, fields);
  }

  void add_synonyms(Query& to, const Query& word) {
    if (!uses(Expander::synonyms)) return;
    for (const std::string& synonym : synonyms_of_(word.text)) {
      Query& added = add(to, synonym, false, word.text_fields);
      if (std::optional<Query> parts = divided(added)) added = *std::move(parts);
    }
  }

  const QueryOptions& options_;
  const Definition& definition_;
  const Bytes language_;
  const std::function<Words(Bytes)>& synonyms_of_;
  Splitter splitter_;
  Stemmers stemmers_;
  std::size_t added_ = 0;
};

}  // namespace

Result<> expand_words(Query& query, const Request& request, const Definition& definition,
                      const std::function<Words(Bytes word)>& synonyms_of) {
  return WordExpander(request.options, definition, synonyms_of).expand(query, std::nullopt);
}

}  // namespace banyan::search
