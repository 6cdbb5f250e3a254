// The results of paths and of expressions.
//
// Threads   None.
#pragma once

#include "data/json_path/trail.h"

namespace banyan::json_path {

struct Match {
  documents::Value value;
  Trail trail;  // only from locate()

  documents::Location location() const {
    documents::Location location;
    trail.write_location(location);
    return location;
  }
};
using Matches = std::vector<Match>;

// The values of an expression. Without any, it stands for what RFC 9535 calls Nothing.
struct Term {
  Matches values = {};
  // The values are the elements of one list, as from keys(), and not the matches of a path. Such a
  // list can also have one element, or none.
  bool is_list = false;
  std::vector<documents::Document> computed = {};  // owns the values that are in no document

  static Term of(documents::Document document) {
    Term term{{{document.root(), {}}}};
    term.computed.push_back(std::move(document));
    return term;
  }
  static Term of(const documents::Scalar& scalar) {
    return of(documents::Document(scalar.value()));
  }

  // The result refers to nothing unless the term is a single value of that kind.
  documents::Value only(documents::Kind kind) const {
    return is_single() && values[0].value.is(kind) ? values[0].value : documents::Value();
  }
  bool is_single() const { return !is_list && values.size() == 1; }
  bool is_nothing() const { return !is_list && values.empty(); }
};

// The work that an evaluation may still do (selector.h).
class Work {
 public:
  static constexpr std::size_t kBytesPerVisit = 16, kPerMatch = 8;

  explicit Work(std::size_t allowed) : left_(allowed) {}

  // Returns false if the work is used up.
  bool spend(std::size_t work) {
    left_ -= std::min(work, left_);
    return left_ > 0;
  }
  void use_up() { left_ = 0; }
  bool is_used_up() const { return left_ == 0; }

 private:
  std::size_t left_;
};

}  // namespace banyan::json_path
