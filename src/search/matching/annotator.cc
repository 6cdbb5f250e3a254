#include "search/matching/annotator.h"

namespace banyan::search {

Annotator::Annotator(const Indexes& indexes, const Index& index,
                     std::shared_ptr<const BoundRequest> bound, Query query)
    : bound_(std::move(bound)), query_(std::move(query)) {
  const Request& request = bound_->request;
  if (request.language_slot) highlighter_.emplace(index, request, query_);
  if (!request.has_load(Load::Kind::reason) && !request.has_load(Load::Kind::matched_terms)) return;
  plan_.emplace(indexes, index, query_).observe();
  scoring_.emplace(indexes, index, request.branches.empty() ? request : request.branches[0],
                   plan_->recount());
}

Result<bool> Annotator::prepare(std::int64_t& work) {
  next_ = kNoDoc;
  return plan_ ? plan_->expand(work) : true;
}

bool Annotator::matches(DocId doc, std::int64_t& work) {
  if (doc < std::exchange(next_, doc + 1)) {
    built_ = plan_->build();
    work -= 400 + 40 * static_cast<std::int64_t>(plan_->term_count());
  }
  Window candidate, found;
  candidate.add(doc % kWindowSize);
  built_.root->match(doc - doc % kWindowSize, candidate, found, work);
  return !found.is_empty();
}

void Annotator::annotate(Row& row, DocId doc, bool has_changed, std::int64_t& work) {
  if (highlighter_) highlighter_->apply(row, work);
  if (!plan_) return;
  const bool has_matched = !has_changed && matches(doc, work);
  for (const Load& load : bound_->request.loads)
    if (load.kind == Load::Kind::reason) {
      row[load.slot] = has_matched ? Value::of_tree(scoring_->explain(built_, doc, top_score, work))
                                   : Value::of_text("The key has changed since it was scored");
    } else if (std::set<std::string> known; load.kind == Load::Kind::matched_terms && has_matched) {
      add_matched_terms(*built_.observed, doc, known, row[load.slot] = Value::list());
    }
}

void Annotator::add_matched_terms(Observed& part, DocId doc, std::set<std::string>& known,
                                  Value& list) {
  if (std::vector<Position> positions;
      part.query.kind == Query::Kind::negation || !part.find(doc, positions))
    return;
  for (Observed* const child : part.children) add_matched_terms(*child, doc, known, list);
  if (!part.term) return;
  const std::string term = part.query.is_stem ? spelled(part.query) : std::string(*part.term);
  if (known.insert(term).second) list.add_text(term);
}

}  // namespace banyan::search
