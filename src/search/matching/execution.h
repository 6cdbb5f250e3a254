// Execution: runs a request on one server, a slice of work at a time.
//
// How it works It first finds the matches (branch.h), then reads the rows that the answer needs
//              (selection.h), and last finishes the pipeline, for which it needs no keys.
// Invariants   The total and the rows are those of one moment, at which the last slice of matching
//              has run. If the index is dropped, altered or replaced before all rows have been
//              read, the execution begins anew.
// Threads      Any one at a time. While needs_keys() is true, the caller of advance() holds all
//              partitions or reads them shared.
// Failure      An error ends the execution. It never returns a part of the matches.
#pragma once

#include "search/coordinator/coordinator.h"
#include "search/matching/branch.h"
#include "search/matching/listing.h"
#include "search/matching/profile.h"
#include "search/matching/selection.h"

namespace banyan::search {

class Execution {
 public:
  struct Settings {
    bool is_part = false;  // a coordinator applies the offset and the later stages
    Account account = {};
    Permit permit = {};
    std::int64_t work_of_slice = kWorkOfSlice;
    Defaults defaults = {};
    ReadClock clock = [] { return Instant(); };  // for FT.PROFILE
  };
  Execution(std::span<const Bytes> words, Settings settings)
      : words_(words.begin(), words.end()), settings_(std::move(settings)) {}

  bool needs_keys() const { return phase_ != Phase::finishing; }
  // Runs one slice, and returns true when the result is complete. `indexes` may be null.
  Result<bool> advance(Indexes* indexes, const Scope& scope, UnixMs now);

  // The following functions are valid after a call of advance() that has succeeded.
  const Request& request() const { return bound_->request; }
  // Whether the last slice went into the scan of the index.
  bool awaits_scan() const { return phase_ == Phase::waiting; }
  // Whether the matches are known, so that later writes do not change the result.
  bool has_matched() const { return phase_ > Phase::matching; }
  // The slots that the result covers. They were in the scope of every slice of matching.
  const Slots& slots() const { return visibility_.scope.slots; }
  // Whether the rows are partial ones (rows/grouping.h).
  bool is_partial() const { return is_partial_; }
  // The rows leave the account.
  Found take();

 private:
  enum class Phase : std::uint8_t { waiting, matching, reading, finishing };

  Result<> run_on_keys(Indexes& indexes, Index& index, const Scope& scope, UnixMs now,
                       std::int64_t& work);
  Result<> begin(const Indexes& indexes, const Index& index, const Scope& scope, UnixMs now);
  // Returns nullopt if the index does not have all fields yet that this part of the request needs.
  Result<std::optional<Query>> bind(const Indexes& indexes, const Index& index,
                                    const Request& part);
  Result<> match(const Indexes& indexes, const Index& index, std::int64_t& work);
  void select(const Indexes& indexes, const Index& index);
  void select_for_fusion(const Indexes& indexes, const Index& index);
  Result<bool> read(std::int64_t& work);
  Instant time() const {
    return request().profile == Request::Profile::none ? Instant() : settings_.clock();
  }
  std::size_t memory_bytes() const;

  const Words words_;
  const Settings settings_;
  Holding holding_{settings_.account};
  Phase phase_ = Phase::waiting;
  std::shared_ptr<BoundRequest> bound_;
  Visibility visibility_;
  bool has_lost_slots_ = false, is_partial_ = false;
  std::shared_ptr<Watch> watch_;  // only between slices
  std::size_t spare_room_ = 16;   // see Branch
  std::vector<std::unique_ptr<Branch>> branches_;
  std::unique_ptr<Annotator> annotator_;  // until the selection takes it
  std::optional<Listing> listing_;        // instead of the branches and the selection
  Profile profile_;
  std::uint64_t total_ = 0;
  std::optional<Selection> selection_;
  std::optional<Pipeline> pipeline_;
};

}  // namespace banyan::search
