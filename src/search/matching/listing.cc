#include "search/matching/listing.h"

namespace banyan::search {

Listing::Listing(const Indexes& indexes, const Index& index, const Request& request,
                 const Query& query)
    : lists_(indexes.catalog().word_lists()), index_(index), request_(request) {
  if (request.command == Request::Command::explanation)
    rows_.push_back({Value::of_text(explain(query, request, index.definition()))});
  if (request.command == Request::Command::tag_values) walks_.emplace_back();
  if (request.command != Request::Command::spelling) return;
  rows_.push_back({Value::null(), Value::null(), Value::of_number(index.documents().live_count())});
  std::set<std::string> seen;
  plan_spelling(query, seen);
}

double Listing::documents_with(Bytes word) const {
  const Postings* const postings = index_.contents().words().find(word);
  return postings == nullptr ? 0 : postings->document_count();
}

void Listing::plan_spelling(const Query& query, std::set<std::string>& seen) {
  for (const Query& child : query.children) plan_spelling(child, seen);
  if (query.kind != Query::Kind::term || query.field || query.is_added ||
      !seen.insert(query.text).second)
    return;
  const auto has_word = [&](const std::string& dictionary) {
    return lists_.has({false, dictionary, query.text});
  };
  const bool is_correct =
      documents_with(query.text) != 0 || std::ranges::any_of(request_.spelling.excluded, has_word);
  rows_.push_back({Value::of_text(query.text), Value::null(), Value::of_truth(is_correct)});
  if (is_correct) return;
  walks_.push_back({query.text});
  for (const std::string& dictionary : request_.spelling.included)
    walks_.push_back({query.text, &dictionary});
}

// The walk through the index has counted the documents of a word that a dictionary has too.
bool Listing::walk(const Walk& way, std::int64_t& work) {
  const bool lists_tags = request_.command == Request::Command::tag_values;
  const Query near{.text = way.word, .form = Query::Form::fuzzy, .edits = request_.spelling.edits};
  std::optional<std::string> next;
  const auto visit = [&](Bytes word) {
    if (work <= 0) return next = word, false;
    work -= lists_tags ? 40 + std::ssize(word) / 8 : near.work_of_matching(word);
    if (lists_tags)
      rows_.push_back({Value::of_text(std::string(word))});
    else if (near.matches(word))
      rows_.push_back({Value::of_text(way.word), Value::of_text(std::string(word)),
                       Value::of_number(way.dictionary ? 0 : documents_with(word))});
    return true;
  };
  if (way.dictionary != nullptr)
    lists_.visit_from({false, *way.dictionary, next_},
                      [&](const WordLists::Item& item, auto) { return visit(item.word); });
  else
    (void)(lists_tags ? index_.contents().tags(*request_.sort_field) : index_.contents().words())
        .visit_from(next_, visit);
  next_ = next.value_or("");
  return !next;
}

Result<bool> Listing::advance(Pipeline& pipeline, std::int64_t& work) {
  for (const Words* const names : {&request_.spelling.included, &request_.spelling.excluded})
    for (const std::string& name : *names) {
      bool exists = false;
      lists_.visit_from({false, name},
                        [&exists](const auto&, auto) { return exists = true, false; });
      if (!exists) return fail_as_redis("Dict does not exist: " + name.substr(0, 256));
    }
  for (; !walks_.empty() && work > 0; work -= 40)
    if (walk(walks_.front(), work)) walks_.pop_front();
  for (Row& row : std::exchange(rows_, {})) TRY_DO(pipeline.push(row, work));
  return walks_.empty();
}

}  // namespace banyan::search
