// FrozenRows: the rows of some documents as they were at one moment, although a query reads them
// over many slices.
//
// How it works  Before a key changes whose row is still needed, the index calls before_change(),
//               which saves the row. A row is needed until its document is taken, or for as long as
//               the query keeps it.
// Threads       The query holds all partitions or reads them shared, and a writer holds the
//               partition of its key. Writers take turns (index.h).
// Failure       If the saved rows exceed the account, check() returns the error.
#pragma once

#include <unordered_map>

#include "search/matching/measure.h"
#include "search/postings/document_set.h"
#include "search/rows/account.h"

namespace banyan::search {

// A request, and the measures of its distances, which point into it.
struct BoundRequest {
  Request request;
  std::deque<Measure> measures;
};

// Loader: reads the values of a row from a key.
class Loader {
 public:
  // With `sorted_by`, the slot kSortSlot gets the document's number from there.
  Loader(const Indexes& indexes, const Index& index, std::shared_ptr<const BoundRequest> bound,
         std::vector<Load> loads, const Numbers* sorted_by = nullptr);

  // The entry is looked up if it is needed and not given. The first distance is computed if it is
  // NaN. The loads that are not read from the key are left out.
  void fill(Row& row, DocId doc, double distance, UnixMs now,
            const store::Entry* entry = nullptr) const;
  void set_scores(Row& row, const Measure::Near& found) const;
  // What fill() costs, apart from copying the values.
  std::int64_t work() const { return work_; }

 private:
  const Indexes& indexes_;
  const Index& index_;
  std::shared_ptr<const BoundRequest> bound_;
  std::vector<Load> loads_;
  const Numbers* sorted_by_;
  std::vector<Source> sources_;
  std::size_t width_ = 0;  // of a row
  std::int64_t work_ = 5;
};

class FrozenRows {
 public:
  FrozenRows(Loader loader, DocumentSet untaken, UnixMs now, Account account)
      : loader_(std::move(loader)),
        now_(now),
        holding_(std::move(account)),
        untaken_(std::move(untaken)) {}

  // Returns a document that has not been taken yet, or kNoDoc. Those that have changed come first.
  DocId take_next();
  // The row of a document that was just taken stays needed, or is not needed any more.
  void keep(DocId doc);
  void release(DocId doc);
  // Returns null unless the key has changed.
  const Row* saved(DocId doc) const;
  // Also releases the document.
  void read(Row& row, const Measure::Near& found, std::int64_t& work);

  void before_change(DocId doc, const store::Entry& entry);
  Result<> check() const { return failure_; }
  // The saved rows have a holding of their own, and are not included.
  std::size_t memory_bytes() const { return untaken_.memory_bytes() + kept_.memory_bytes(); }

 private:
  const Loader loader_;
  const UnixMs now_;
  Holding holding_;
  DocumentSet untaken_, kept_;
  DocId next_ = 0;                 // `untaken_` has no lower number
  std::vector<DocId> taken_next_;  // saved before they were taken
  std::unordered_map<DocId, Row> saved_;
  std::size_t saved_bytes_ = 0;
  Result<> failure_;
};

}  // namespace banyan::search
