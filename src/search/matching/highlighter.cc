#include "search/matching/highlighter.h"

#include "search/analysis/sounds.h"
#include "search/matching/rarity.h"

namespace banyan::search {
namespace {

std::pair<std::size_t, Bytes> order_of_part(const Query* part) {
  return {part->text.size(), part->text};
}

constexpr std::size_t kComparedStemsMax = 16;

// An English word begins with its stem, apart from at most two letters at the end of that. Other
// languages also change the beginnings of words.
Bytes beginning_of_stem(const Query* stem) {
  return Bytes(stem->text).substr(0, std::max(stem->text.size(), 3UZ) - 2);
}

// Returns the offset after the last space that ends a word before `at`, but at least `first`.
std::size_t after_last_space(Bytes text, std::size_t first, std::size_t at) {
  while (at > first && (text[at - 1] != ' ' || (at > 1 && text[at - 2] == '\\'))) --at;
  return at;
}

}  // namespace

Highlighter::Highlighter(const Index& index, const Request& request, const Query& query)
    : index_(index), request_(request) {
  collect(query);
  for (Parts* const parts : {&words_, &stems_}) std::ranges::sort(*parts, {}, order_of_part);
  const auto is_prefix = [](const Query* pattern) { return pattern->form == Query::Form::prefix; };
  if (words_.size() + stems_.size() + patterns_.size() > 2 * kComparedStemsMax ||
      !std::ranges::all_of(patterns_, is_prefix))
    return;
  hints_.emplace();
  for (const Query* const stem : stems_) hints_->add(beginning_of_stem(stem));
  for (const Parts* const parts : {&words_, &patterns_})
    for (const Query* const part : *parts) hints_->add(part->text);
}

void Highlighter::collect(const Query& query) {
  if (query.kind == Query::Kind::negation || query.field) return;
  for (const Query& child : query.children) collect(child);
  if (query.kind == Query::Kind::pattern) patterns_.push_back(&query);
  if (query.kind == Query::Kind::term) (query.is_stem ? stems_ : words_).push_back(&query);
}

void Highlighter::apply(Row& row, std::int64_t& work) {
  const Value language = std::exchange(row[*request_.language_slot], {});
  language_ = language.text.empty()
                  ? index_.definition().language
                  : parse_language(language.text).value_or(index_.definition().language);
  for (const Column& column : request_.columns) {
    Value& value = row[column.slot];
    if (value.is(Value::Kind::text))
      rewrite(value.text, column.name, request_.loads[column.slot - kFirstReturnedSlot].path, work);
    if (!column.is_everything) continue;
    std::vector<Value> pairs = value.items();
    value.text.clear();
    for (std::size_t i = 0; i + 1 < pairs.size(); i += 2) {
      rewrite(pairs[i + 1].text, pairs[i].text, pairs[i].text, work);
      value.add(pairs[i]);
      value.add(pairs[i + 1]);
    }
  }
}

// A clause that names the field takes precedence over one for all fields.
const Marking* Highlighter::find_marking(Bytes name, bool is_summary) const {
  const Marking* found = nullptr;
  for (const Marking& each : request_.markings)
    if (each.is_summary == is_summary &&
        (each.fields.empty() ? found == nullptr || found->fields.empty()
                             : std::ranges::count(each.fields, name) > 0))
      found = &each;
  return found;
}

void Highlighter::rewrite(std::string& text, Bytes name, Bytes path, std::int64_t& work) {
  const Marking *const tags = find_marking(name, false), *const summary = find_marking(name, true);
  const std::vector<Field>& fields = index_.definition().fields;
  const auto field = std::ranges::find_if(fields, [path](const Field& each) {
    return each.type == FieldType::text && each.path == path;
  });
  work -= 10 + std::ssize(fields);
  if (field == fields.end() || (tags == nullptr && summary == nullptr)) return;
  marks_.clear();
  if (!field->is_unindexed) find_marks(text, *field, summary != nullptr, work);
  // As in Redis, a text without marks is shortened only if it is not highlighted too.
  if (marks_.empty() && tags != nullptr) return;
  text = summary != nullptr ? summary_of(text, marks_, *summary, tags)
                            : with_tags(text, marks_, *tags);
}

// Only the words around the hints are looked at. For a summary, so are those that could extend the
// passage of the last mark.
void Highlighter::find_marks(Bytes text, const Field& field, bool needs_scores,
                             std::int64_t& work) {
  constexpr std::size_t kMarksMax = 100'000;  // or the tags could multiply the size of a reply
  const bool has_hints = hints_ && field.phonetic_matcher.empty() &&
                         (stems_.empty() || same_bytes(language_, "english"));
  std::uint32_t position = 0, last_needed = 0;
  work -= std::ssize(text);
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t hint = has_hints ? hints_->find(text, at) : text.size();
    splitter_.begin(text.substr(has_hints ? after_last_space(text, at, hint) : 0), language_);
    for (at = text.size(); marks_.size() < kMarksMax && splitter_.next();) {
      const auto begin = static_cast<std::size_t>(splitter_.written().data() - text.data());
      if (begin > hint && position >= last_needed && text[begin - 1] == ' ') {
        at = begin;
        break;
      }
      if (index_.definition().stop_words.contains(splitter_.word())) continue;
      if (mark_word(text, field, ++position, needs_scores, work) && needs_scores)
        last_needed = position + kWordsBetweenMarksMax;
    }
  }
}

bool Highlighter::mark_word(Bytes text, const Field& field, std::uint32_t position,
                            bool needs_scores, std::int64_t& work) {
  const auto term = find_term(splitter_.word(), field, work);
  if (!term) return false;
  const auto begin = static_cast<std::size_t>(splitter_.written().data() - text.data());
  Mark& mark = marks_.emplace_back(begin, begin + splitter_.written().size(), position);
  const Postings* const postings = needs_scores ? term->first->find(term->second) : nullptr;
  if (postings == nullptr) return true;
  mark.term = postings;
  mark.score = tfidf_rarity(index_.documents().live_count(), postings->document_count());
  return true;
}

std::optional<std::pair<const Dictionary*, Bytes>> Highlighter::find_term(Bytes word,
                                                                          const Field& field,
                                                                          std::int64_t& work) {
  const Contents& contents = index_.contents();
  const auto is_for_field = [&](const Query* part) {
    return part->text_fields == nullptr ||
           (*part->text_fields)[index_.definition().number_of(field)];
  };
  const auto has = [&](const Parts& parts, Bytes text) {
    return std::ranges::any_of(
        std::ranges::equal_range(parts, std::pair(text.size(), text), {}, order_of_part),
        is_for_field);
  };
  if (has(words_, word)) return {{&contents.words(), word}};
  for (const Query* const pattern : patterns_) {
    work -= pattern->work_of_matching(word) / 4;
    if (is_for_field(pattern) && pattern->matches(word)) return {{&contents.words(), word}};
  }
  if (!field.is_unstemmed && word.size() >= index_.definition().stemmed_bytes_min &&
      may_have_wanted_stem(word)) {
    work -= 40;
    if (const Bytes stem = stemmers_.stem(language_, word); stem != word && has(stems_, stem))
      return {{&contents.stems(), stem}};
  }
  if (field.phonetic_matcher.empty()) return std::nullopt;
  work -= 200;
  sound_ = sound_of(word);
  if (!sound_.empty() && has(stems_, sound_)) return {{&contents.stems(), sound_}};
  return std::nullopt;
}

bool Highlighter::may_have_wanted_stem(Bytes word) const {
  if (stems_.size() > kComparedStemsMax || !same_bytes(language_, "english"))
    return !stems_.empty();
  return std::ranges::any_of(
      stems_, [word](const Query* stem) { return word.starts_with(beginning_of_stem(stem)); });
}

}  // namespace banyan::search
