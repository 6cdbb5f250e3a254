#include "data/sketches/paged_bytes.h"

#include <algorithm>
#include <cstdlib>

#include "base/check.h"
#include "base/panic.h"

namespace banyan::sketches {

using encodings::Loan;

namespace {

constexpr char kZeros[PagedBytes::kPageBytes] = {};
// It is never written to: own() comes first.
char* zeros() { return const_cast<char*>(kZeros); }

bool has_only_zeros(Bytes bytes) { return std::memcmp(bytes.data(), kZeros, bytes.size()) == 0; }

}  // namespace

PagedBytes::PagedBytes(std::size_t size)
    : size_(size), pages_((size + kPageBytes - 1) / kPageBytes, zeros()), ours_(pages_.size()) {
  CHECK(size <= kBytesMax);
}

PagedBytes::PagedBytes(Bytes content) : PagedBytes(content.size()) { write(0, content); }

PagedBytes::~PagedBytes() {
  if (ours_.empty()) return;  // a reader's pages are the array's or the loan's
  for (std::size_t page = 0; page < pages_.size(); ++page) {
    if (is_zero(page)) continue;
    if (!ours_[page] && Loan::is_on(loan_)) {
      loan_->keep(pages_[page], bytes_of(page));
    } else {
      std::free(pages_[page]);
    }
  }
}

PagedBytes PagedBytes::copy() const {
  PagedBytes result(size_);
  for (std::size_t i = 0; i < pages_.size(); ++i)
    if (!is_zero(i)) result.write(i << kPageBits, page(i));
  return result;
}

PagedBytes PagedBytes::reader(const std::shared_ptr<Loan>& loan) {
  PagedBytes result;
  result.size_ = size_;
  result.pages_ = pages_;
  loan_ = loan;
  ours_.assign(pages_.size(), false);
  return result;
}

void PagedBytes::write(std::size_t at, Bytes bytes) {
  CHECK(at <= size_ && bytes.size() <= size_ - at);
  while (!bytes.empty()) {
    const Bytes piece = bytes.substr(0, kPageBytes - at % kPageBytes);
    if (!is_zero(at >> kPageBits) || !has_only_zeros(piece))
      std::memcpy(write(at), piece.data(), piece.size());
    at += piece.size();
    bytes.remove_prefix(piece.size());
  }
}

bool PagedBytes::is_zero(std::size_t page) const { return pages_[page] == kZeros; }

std::size_t PagedBytes::memory_bytes() const {
  std::size_t bytes = pages_.capacity() * sizeof(char*) + ours_.capacity() / 8;
  for (std::size_t page = 0; page < pages_.size(); ++page)
    if (!is_zero(page)) bytes += bytes_of(page);
  return bytes;
}

void PagedBytes::own(std::size_t page) {
  char* const old = pages_[page];
  const bool is_lent = Loan::is_on(loan_) && !is_zero(page);
  ours_[page] = true;
  if (!is_lent && !is_zero(page)) return;  // its readers have ended
  const std::size_t bytes = bytes_of(page);
  void* const fresh = is_lent ? std::malloc(bytes) : std::calloc(bytes, 1);
  require_memory(fresh, bytes);
  if (is_lent) {
    std::memcpy(fresh, old, bytes);
    loan_->keep(old, bytes);
  }
  pages_[page] = static_cast<char*>(fresh);
}

void PagedBytes::swap(PagedBytes& other) noexcept {
  std::swap(size_, other.size_);
  pages_.swap(other.pages_);
  ours_.swap(other.ours_);
  loan_.swap(other.loan_);
}

}  // namespace banyan::sketches
