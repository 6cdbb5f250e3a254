#include "search/matching/leaves.h"

#include "commands/collections/geo_cell.h"
#include "search/matching/rarity.h"

namespace banyan::search {
namespace {

namespace geo = collections::geo;

class EveryDocument final : public Matcher {
 public:
  DocId skip(DocId from) override { return from; }
  void match(DocId, const Window& candidates, Window& matches, std::int64_t&) override {
    matches.add_all(candidates);
  }
};

class PostingsMatcher : public Matcher {
 public:
  explicit PostingsMatcher(const Postings& postings) : reader_(postings) {
    estimate = postings.document_count();
  }

  DocId skip(DocId from) override {
    reader_.seek(from);
    return reader_.doc();
  }
  void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) override {
    for_each_run(base, candidates, work, [&](DocId offset, const Run&) { matches.add(offset); });
  }

 protected:
  template <class Visit>
  void for_each_run(DocId base, const Window& candidates, std::int64_t& work, const Visit& visit) {
    reader_.seek(base);
    while (reader_.doc() - base < kWindowSize) {
      const DocId offset = reader_.doc() - base;
      if (candidates.has(offset)) {
        visit(offset, reader_.run());
        reader_.advance();
        --work;
        continue;
      }
      const DocId next = candidates.next(offset);
      if (next == kWindowSize) break;
      reader_.seek(base + next);
      work -= 8;
    }
  }

 private:
  Postings::Reader reader_;
};

class WordMatcher final : public PostingsMatcher {
 public:
  WordMatcher(const Index& index, const Postings& postings, std::shared_ptr<const FieldSet> fields)
      : PostingsMatcher(postings), index_(index), fields_(std::move(fields)) {
    rarity_ = bm25_rarity(index.documents().live_count(), postings.document_count());
  }

  void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) override {
    base_ = base;
    found_.clear();
    next_found_ = 0;
    for_each_run(base, candidates, work, [&](DocId offset, const Run& run) {
      if (fields_ != nullptr && !(*fields_)[run.field]) return;
      matches.add(offset);
      found_.push_back({offset, run});
    });
  }

  void add_scores(const Window& documents, double weight, double* scores) override {
    const std::vector<Field>& fields = index_.definition().fields;
    const double mean_length = index_.mean_length();
    for (auto each = found_.begin(); each != found_.end();) {
      const DocId offset = each->offset;
      if (!documents.has(offset)) {
        ++each;
        continue;
      }
      double frequency = 0;
      for (; each != found_.end() && each->offset == offset; ++each)
        frequency += count_positions(each->run.positions) * fields[each->run.field].weight;
      const double length = index_.documents().at(base_ + offset).length;
      scores[offset] += bm25_score(weight * rarity_, frequency, length, mean_length);
    }
  }

  // Groups may ask for the same document again, but nested ones begin anew with an earlier one.
  void add_positions(DocId offset, std::vector<Position>& positions) override {
    if (next_found_ > 0 && found_[next_found_ - 1].offset >= offset) next_found_ = 0;
    while (next_found_ < found_.size() && found_[next_found_].offset < offset) ++next_found_;
    for (std::size_t i = next_found_; i < found_.size() && found_[i].offset == offset; ++i) {
      const Run& run = found_[i].run;
      Position position = Position{run.field} << 32;
      for (const char* at = run.positions.begin(); at != run.positions.end();)
        positions.push_back(position += take_packed_number(at));
    }
  }

 private:
  struct Occurrences {
    DocId offset;
    Run run;
  };

  const Index& index_;
  const std::shared_ptr<const FieldSet> fields_;
  double rarity_;
  DocId base_ = 0;
  std::vector<Occurrences> found_;
  std::size_t next_found_ = 0;
};

class ListedDocuments final : public Matcher {
 public:
  explicit ListedDocuments(std::vector<DocId> documents) : documents_(std::move(documents)) {
    std::ranges::sort(documents_);
    estimate = documents_.size();
  }

  DocId skip(DocId from) override {
    const auto next = std::ranges::lower_bound(documents_, from);
    return next == documents_.end() ? kNoDoc : *next;
  }
  void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) override {
    for (auto each = std::ranges::lower_bound(documents_, base);
         each != documents_.end() && *each - base < kWindowSize; ++each, --work)
      if (candidates.has(*each - base)) matches.add(*each - base);
  }

 private:
  std::vector<DocId> documents_;
};

template <class Test>
class TestedNumbers final : public Matcher {
 public:
  TestedNumbers(const Numbers& numbers, Test test, std::int64_t work_of_test)
      : numbers_(numbers), test_(std::move(test)), work_of_test_(work_of_test) {}

  DocId skip(DocId from) override { return from; }
  void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) override {
    candidates.for_each([&](DocId offset) {
      work -= work_of_test_;
      if (numbers_.any_of(base + offset, test_)) matches.add(offset);
    });
  }

 private:
  const Numbers& numbers_;
  const Test test_;
  const std::int64_t work_of_test_;
};

class TestedDistances final : public Matcher {
 public:
  TestedDistances(const Measure& measure, double radius) : measure_(measure), radius_(radius) {
    estimate = measure.vector_count();
  }

  DocId skip(DocId from) override { return from; }
  void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) override {
    candidates.for_each([&](DocId offset) {
      work -= measure_.work_of_bound();
      if (!(measure_.bound(base + offset) <= radius_)) return;
      work -= measure_.work_of_distance();
      if (measure_.distance(base + offset) <= radius_) matches.add(offset);
    });
  }

 private:
  const Measure& measure_;
  const double radius_;
};

class TestedShapes final : public Matcher {
 public:
  TestedShapes(const Indexes& indexes, const Index& index, const Query& query)
      : indexes_(indexes),
        index_(index),
        query_(query),
        is_spherical_(index.definition().fields[*query.field].is_spherical),
        shape_(*Shape::parse(query.text, is_spherical_)),
        box_(shape_.box()) {
    estimate = index.documents().live_count();
  }

  DocId skip(DocId from) override { return from; }
  void match(DocId base, const Window& candidates, Window& matches, std::int64_t& work) override {
    candidates.for_each([&](DocId offset) {
      --work;
      const Box box = index_.contents().boxes(*query_.field).get(base + offset);
      if (box.meets(box_) ? relates(base + offset, work)
                          : !box.is_empty() && query_.relation == Relation::disjoint)
        matches.add(offset);
    });
  }

 private:
  bool relates(DocId doc, std::int64_t& work) const {
    const Value text = index_.source(*query_.field)
                           .load({}, *indexes_.entry_of(index_.documents().at(doc).key()), 0);
    work -= 3000 + 20 * (std::ssize(text.text) + std::ssize(query_.text));
    const Result<Shape> shape = Shape::parse(text.text, is_spherical_, true);
    return shape && shape->relates(query_.relation, shape_);
  }

  const Indexes& indexes_;
  const Index& index_;
  const Query& query_;
  const bool is_spherical_;
  const Shape shape_;
  const Box box_;
};

using Intervals = std::vector<std::pair<double, double>>;

// `intervals` contain all values that pass the test, and perhaps others.
template <class Test>
std::unique_ptr<Matcher> list_or_test(const Index& index, const Query& query,
                                      const Intervals& intervals, Test test,
                                      std::size_t& listed_max) {
  const Numbers& numbers = index.contents().numbers(*query.field);
  std::vector<DocId> listed;
  const auto list = [&](DocId doc) {
    listed.push_back(doc);
    return listed.size() <= listed_max;
  };
  const bool is_narrow = std::ranges::all_of(intervals, [&](const auto& interval) {
    return numbers.visit_between(interval.first, interval.second, list);
  });
  listed_max -= std::min(listed_max, listed.size());
  if (!is_narrow) {
    auto tested = std::make_unique<TestedNumbers<Test>>(numbers, std::move(test),
                                                        query.kind == Query::Kind::radius ? 16 : 1);
    tested->estimate = index.documents().live_count();
    return tested;
  }
  if (query.kind == Query::Kind::radius)
    std::erase_if(listed, [&](DocId doc) { return !numbers.any_of(doc, test); });
  return std::make_unique<ListedDocuments>(std::move(listed));
}

}  // namespace

std::unique_ptr<Matcher> match_everything(const Index& index) {
  auto matcher = std::make_unique<EveryDocument>();
  matcher->estimate = index.documents().live_count();
  return matcher;
}

std::unique_ptr<Matcher> match_tag(const Postings& postings) {
  return std::make_unique<PostingsMatcher>(postings);
}

std::unique_ptr<Matcher> match_word(const Index& index, const Postings& postings,
                                    std::shared_ptr<const FieldSet> fields) {
  return std::make_unique<WordMatcher>(index, postings, std::move(fields));
}

std::unique_ptr<Matcher> match_numbers(const Index& index, const Query& query,
                                       std::size_t& listed_max) {
  if (query.kind == Query::Kind::range) {
    const auto is_inside = [low = query.low, high = query.high](double value) {
      return value >= low && value <= high;
    };
    return list_or_test(index, query, {{query.low, query.high}}, is_inside, listed_max);
  }
  const geo::Shape circle{.centre = {query.low, query.high}, .radius = query.metres};
  Intervals intervals{{geo::kEdgeScores.first, geo::kEdgeScores.second}};
  for (const geo::Cell& cell : geo::cells_around(circle))
    if (cell.step != 0)
      intervals.emplace_back(geo::scores_in(cell).first, geo::scores_in(cell).second);
  const auto is_inside = [circle](double place) {
    double distance = 0;
    return geo::is_within(circle, geo::point_of(place), distance);
  };
  return list_or_test(index, query, intervals, is_inside, listed_max);
}

std::unique_ptr<Matcher> match_shapes(const Indexes& indexes, const Index& index,
                                      const Query& query) {
  return std::make_unique<TestedShapes>(indexes, index, query);
}

// The walk is widened until at least half of what it finds lies beyond the radius and its margin.
std::unique_ptr<Matcher> match_distances(const Measure& measure, const Query& query,
                                         std::size_t listed_max) {
  const double radius = query.high, with_margin = radius + std::abs(radius) * query.low;
  for (std::size_t width = 64; width <= listed_max; width *= 4) {
    const auto found = measure.walk({width}, {}, measure.bounds_at_once());
    if (!found) break;
    const auto is_beyond = [&](const Measure::Near& each) { return each.distance > with_margin; };
    if (std::cmp_less(2 * std::ranges::count_if(*found, is_beyond), width)) continue;
    std::vector<DocId> listed;
    for (const Measure::Near& each : *found)
      if (each.distance <= radius && measure.distance(each.doc) <= radius)
        listed.push_back(each.doc);
    return std::make_unique<ListedDocuments>(std::move(listed));
  }
  return std::make_unique<TestedDistances>(measure, radius);
}

}  // namespace banyan::search
