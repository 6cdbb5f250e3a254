// Lender: what the filters have in common: copies, and readers for snapshots that share the pages
// of a filter's arrays (data/encodings/loan.h).
//
// A filter that is a Lender has Filter::like(filter, fn): a filter with the same figures, and with
// fn(array) for each PagedBytes.
//
// Threads   None.
#pragma once

#include <cstdint>
#include <memory>

#include "data/sketches/paged_bytes.h"

namespace banyan::sketches {

// What became of an item that was to be added.
enum class Added : std::uint8_t {
  yes,
  exists,      // probably
  full,        // and the filter does not grow
  too_large,   // the next layer would be
  over_limit,  // the next layer would exceed the caller's limit
};

template <class Filter>
class Lender {
 public:
  Filter copy() const {
    return Filter::like(static_cast<const Filter&>(*this),
                        [](const PagedBytes& bytes) { return bytes.copy(); });
  }
  // Makes `reader` read what is here now, whatever becomes of it. The loan is for the caller to
  // end.
  std::shared_ptr<encodings::Loan> share_with(Filter& reader) {
    encodings::Loan::begin(loan_);
    reader = Filter::like(static_cast<Filter&>(*this),
                          [&](PagedBytes& bytes) { return bytes.reader(loan_); });
    return loan_;
  }
  encodings::Loan* loan() const { return encodings::Loan::is_on(loan_) ? loan_.get() : nullptr; }

 private:
  std::shared_ptr<encodings::Loan> loan_;
};

}  // namespace banyan::sketches
