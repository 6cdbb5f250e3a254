#include "search/matching/operators.h"

namespace banyan::search {
namespace {

using PositionLists = std::vector<std::span<const Position>>;

// In both functions, the slop is the number of other words between the first and the last.
bool are_close_in_order(PositionLists& lists, std::uint64_t slop) {
  for (const Position first : lists[0]) {
    Position last = first;
    for (std::size_t i = 1; i < lists.size(); ++i) {
      while (!lists[i].empty() && lists[i].front() <= last) lists[i] = lists[i].subspan(1);
      if (lists[i].empty()) return false;
      last = lists[i].front();
    }
    if (last - first - (lists.size() - 1) <= slop) return true;
  }
  return false;
}

bool are_close_in_any_order(PositionLists& lists, std::uint64_t slop) {
  const auto first_of = [](std::span<const Position> list) { return list.front(); };
  while (true) {
    const auto [first, last] = std::ranges::minmax_element(lists, {}, first_of);
    const Position distance = last->front() - first->front();
    if (distance != 0 && distance <= slop + lists.size() - 1) return true;
    *first = first->subspan(1);
    if (first->empty()) return false;
  }
}

class AllOf final : public Matcher {
 public:
  AllOf(Matchers children, const Query& query, Recount& recount)
      : recount_(recount),
        children_(std::move(children)),
        weight_(query.weight),
        slop_(query.slop),
        is_in_order_(query.is_in_order) {
    for (const auto& child : children_) rarest_first_.push_back(child.get());
    std::ranges::stable_sort(rarest_first_, {}, &Matcher::estimate);
    estimate = rarest_first_.front()->estimate;
  }

  // Only the rarest child is asked, because the others would decode documents in vain.
  DocId skip(DocId from) override { return rarest_first_.front()->skip(from); }

  void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) override {
    for (Matcher* const child : rarest_first_) {
      Window left;
      child->match(base, child == rarest_first_.front() ? candidates : found_, left, work);
      found_ = left;
      work -= 8;
      if (found_.is_empty()) return;
    }
    if (slop_ || is_in_order_)
      found_.for_each([&](DocId offset) {
        if (!has_positions_close(base, offset, work)) found_.remove(offset);
      });
    matches.add_all(found_);
  }

  void add_scores(const Window& documents, double weight, double* scores) override {
    Window scored = found_;
    scored.keep_only(documents);
    if (scored.is_empty()) return;
    for (const auto& child : children_) child->add_scores(scored, weight * weight_, scores);
  }
  void add_positions(DocId offset, std::vector<Position>& positions) override {
    if (!found_.has(offset)) return;
    for (const auto& child : children_) child->add_positions(offset, positions);
  }

 private:
  // Children without positions, such as tags and negations, do not count.
  bool has_positions_close(DocId base, DocId offset, std::int64_t& work) {
    positions_.clear();
    ends_.assign(1, 0);
    for (const auto& child : children_) {
      child->add_positions(offset, positions_);
      if (positions_.size() == ends_.back()) continue;
      std::sort(positions_.begin() + static_cast<std::ptrdiff_t>(ends_.back()), positions_.end());
      ends_.push_back(positions_.size());
    }
    work -= 8 + 2 * std::ssize(positions_);
    if (are_lists_close()) return true;
    if (slop_.value_or(0) == 0 || !may_be_close_across_fields()) return false;
    const std::vector<std::uint32_t>& starts = recount_.field_starts(base + offset, work);
    for (Position& position : positions_)
      position = starts[position >> 32] + (position & UINT32_MAX);
    for (std::size_t i = 1; i < ends_.size(); ++i)
      std::sort(positions_.data() + ends_[i - 1], positions_.data() + ends_[i]);
    return are_lists_close();
  }

  // As in Redis, a slop counts on from the end of one field into the next. A phrase does not.
  bool may_be_close_across_fields() const {
    const Position first_field = std::ranges::min(positions_) >> 32;
    return std::ranges::any_of(positions_, [&](Position each) {
      return each >> 32 != first_field && (each & UINT32_MAX) < *slop_ + ends_.size();
    });
  }

  bool are_lists_close() {
    lists_.clear();
    for (std::size_t i = 1; i < ends_.size(); ++i)
      lists_.emplace_back(positions_.data() + ends_[i - 1], ends_[i] - ends_[i - 1]);
    if (lists_.size() < 2) return true;
    return is_in_order_ ? are_close_in_order(lists_, slop_ ? *slop_ : UINT64_MAX)
                        : are_close_in_any_order(lists_, *slop_);
  }

  Recount& recount_;
  Matchers children_;
  std::vector<Matcher*> rarest_first_;
  const double weight_;
  const std::optional<std::uint32_t> slop_;
  const bool is_in_order_;
  Window found_;
  std::vector<Position> positions_;
  std::vector<std::size_t> ends_;
  PositionLists lists_;
};

class AnyOf final : public Matcher {
 public:
  AnyOf(Matchers children, double weight)
      : children_(std::move(children)), next_(children_.size()), weight_(weight) {
    for (const auto& child : children_) estimate += child->estimate;
  }

  DocId skip(DocId from) override {
    DocId first = kNoDoc;
    for (std::size_t i = 0; i < children_.size(); ++i) first = std::min(first, next_of(i, from));
    return first;
  }
  void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) override {
    asked_.clear();
    work -= std::ssize(children_) / 2;
    const DocId first = base + candidates.next(0);
    for (std::size_t i = 0; i < children_.size(); ++i) {
      if (next_of(i, first) - base >= kWindowSize) continue;
      asked_.push_back(children_[i].get());
      children_[i]->match(base, candidates, matches, work);
      work -= 4;
    }
  }
  void add_scores(const Window& documents, double weight, double* scores) override {
    for (Matcher* const child : asked_) child->add_scores(documents, weight * weight_, scores);
  }
  void add_positions(DocId offset, std::vector<Position>& positions) override {
    for (Matcher* const child : asked_) child->add_positions(offset, positions);
  }

 private:
  DocId next_of(std::size_t child, DocId from) {
    if (next_[child] <= from) next_[child] = children_[child]->skip(from);
    return next_[child];
  }

  Matchers children_;
  std::vector<DocId> next_;  // what skip() of each child has last returned
  std::vector<Matcher*> asked_;
  const double weight_;
};

class Without final : public Matcher {
 public:
  explicit Without(std::unique_ptr<Matcher> child) : child_(std::move(child)) {}

  DocId skip(DocId from) override { return from; }
  void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) override {
    Window excluded, rest = candidates;
    child_->match(base, candidates, excluded, work);
    rest.remove_all(excluded);
    matches.add_all(rest);
    work -= 16;
  }

 private:
  const std::unique_ptr<Matcher> child_;
};

class Optionally final : public Matcher {
 public:
  explicit Optionally(std::unique_ptr<Matcher> child) : child_(std::move(child)) {}

  DocId skip(DocId from) override { return from; }
  void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) override {
    child_->match(base, candidates, matches, work);
    matches.add_all(candidates);
    work -= 8;
  }
  void add_scores(const Window& documents, double weight, double* scores) override {
    child_->add_scores(documents, weight, scores);
  }

 private:
  const std::unique_ptr<Matcher> child_;
};

}  // namespace

std::unique_ptr<Matcher> match_all_of(Matchers children, const Query& query, Recount& recount) {
  return std::make_unique<AllOf>(std::move(children), query, recount);
}

std::unique_ptr<Matcher> match_any_of(Matchers children, double weight) {
  if (children.size() == 1 && weight == 1) return std::move(children[0]);
  return std::make_unique<AnyOf>(std::move(children), weight);
}

std::unique_ptr<Matcher> match_without(std::unique_ptr<Matcher> child, std::size_t documents) {
  auto matcher = std::make_unique<Without>(std::move(child));
  matcher->estimate = documents + 1;
  return matcher;
}

std::unique_ptr<Matcher> match_optionally(std::unique_ptr<Matcher> child, std::size_t documents) {
  auto matcher = std::make_unique<Optionally>(std::move(child));
  matcher->estimate = documents + 2;
  return matcher;
}

}  // namespace banyan::search
