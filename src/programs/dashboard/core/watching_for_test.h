// Watching: a Board to which a test gives the replies of imagined nodes.
//
// Threads   None.
#pragma once

#include "client/url.h"
#include "operations/imagined_for_test.h"
#include "programs/dashboard/core/board.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {

class Watching : public Imagined {
 public:
  explicit Watching(const char* url) : board_(*client::parse_url(url)) {}

  Survey& survey() override { return board_.survey(); }
  std::string later(UnixMs by = 1000) {
    now_ += by;
    return board_.refresh(now_);
  }
  std::string headline() {
    later();
    return board_.verdict().headline;
  }
  bool has_problem(Bytes text) const {
    return std::ranges::any_of(board_.verdict().findings, [&](const Finding& each) {
      return each.sentences().contains(text);
    });
  }
  Board& board() { return board_; }

 private:
  Board board_;
};

}  // namespace banyan::dashboard
