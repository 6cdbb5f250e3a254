#include "search/postings/postings.h"

#include <cstdlib>

#include "base/check.h"
#include "base/touch.h"

namespace banyan::search {
namespace {

// The sizes that the allocator has, so that a block moves only when it must.
[[gnu::always_inline]] inline std::size_t capacity_of_block(std::size_t size) {
  const std::size_t step = std::max<std::size_t>(16, std::bit_floor(size) / 4);
  return size <= 8 ? 0 : (size + step - 1) & ~(step - 1);
}

std::ptrdiff_t growth(std::size_t before, std::size_t after) {
  return static_cast<std::ptrdiff_t>(after) - static_cast<std::ptrdiff_t>(before);
}

// A few numbers as in base/packing.h.
class Packed {
 public:
  Packed() = default;
  explicit Packed(std::uint32_t number) { add(number); }
  void add(std::uint32_t number) {
    for (; number >= 128; number >>= 7) bytes_[size_++] = static_cast<char>(number | 128);
    bytes_[size_++] = static_cast<char>(number);
  }
  Bytes bytes() const { return {bytes_, size_}; }

 private:
  char bytes_[15] = {};
  std::uint8_t size_ = 0;
};

}  // namespace

Postings::Block& Postings::Block::operator=(Block&& other) noexcept {
  std::swap(last, other.last);
  std::swap(size_, other.size_);
  std::swap(bytes_, other.bytes_);
  return *this;
}

Postings::Block::~Block() {
  if (size_ > sizeof bytes_) std::free(load<char*>(bytes_));
}

std::size_t Postings::Block::memory_bytes() const { return capacity_of_block(size_); }

void Postings::Block::splice(std::size_t offset, std::size_t count,
                             std::initializer_list<Bytes> pieces) {
  std::size_t added = 0;
  for (const Bytes piece : pieces) added += piece.size();
  const std::size_t size = size_ - count + added, rest = size_ - offset - count;
  CHECK(offset + count <= size_ && size <= UINT32_MAX);
  char* const from = const_cast<char*>(begin());
  char* to = from;
  const bool moves = capacity_of_block(size) != capacity_of_block(size_);
  if (moves) {
    to = size <= sizeof bytes_ ? bytes_ : static_cast<char*>(std::malloc(capacity_of_block(size)));
    CHECK(to != nullptr);
    std::memcpy(to, from, offset);
  }
  if (rest != 0) std::memmove(to + offset + added, from + offset + count, rest);
  for (const Bytes piece : pieces)
    for (const char byte : piece) to[offset++] = byte;  // most pieces have one or two bytes
  if (moves && from != bytes_) std::free(from);
  if (to != bytes_) store_to(bytes_, to);
  size_ = static_cast<std::uint32_t>(size);
}

std::size_t Postings::list_bytes() const {
  return many_ == nullptr ? 0 : sizeof(std::vector<Block>) + many_->capacity() * sizeof(Block);
}

std::size_t Postings::memory_bytes() const {
  std::size_t bytes = list_bytes();
  for (const Block& each : blocks()) bytes += each.memory_bytes();
  return bytes;
}

// Returns the first block that reaches to this document, or else the last one.
std::size_t Postings::block_for(DocId doc) const {
  if (many_ == nullptr) return 0;
  if (many_->back().last < doc) return many_->size() - 1;
  const Block* first = many_->data();
  for (std::size_t left = many_->size(); left > 1; left -= left / 2)
    first += first[left / 2 - 1].last < doc ? left / 2 : 0;
  return static_cast<std::size_t>(first - many_->data());
}

void Postings::prefetch(DocId doc, int step) const {
  if (many_ == nullptr) return step == 0 ? prefetch_line(one_.end()) : void();
  if (step == 0) return prefetch_line(many_.get());
  if (step == 1) return prefetch_line(&many_->back());
  const Block& its = (*many_)[block_for(doc)];
  if (doc <= its.last) prefetch_line(its.begin());
  prefetch_line(its.end());
}

Postings::Block& Postings::add_block(std::size_t number) {
  if (many_ == nullptr) {
    many_ = std::make_unique<std::vector<Block>>();
    many_->push_back(std::move(one_));
  }
  return *many_->emplace(many_->begin() + static_cast<std::ptrdiff_t>(number));
}

std::ptrdiff_t Postings::insert(DocId doc, const Run& run) {
  std::size_t number = block_for(doc);
  const std::size_t list_before = list_bytes();
  const bool appends = block(number).size() == 0 || doc > block(number).last;
  if (appends && block(number).size() >= block_bytes()) add_block(++number);
  Block& into = block(number);
  // The run goes before the first one of a later document, whose distance then changes.
  const char *at = into.begin(), *after = into.end();
  DocId previous = appends ? into.last : 0, next = 0;
  bool is_new = true;
  if (appends) at = after;
  for (Run other; at != into.end(); previous = next) {
    const char* const begin = after = at;
    read_run(at, has_positions_, next, other);
    is_new &= next != doc;
    if (next > doc) {
      (void)take_packed_number(after);
      at = begin;
      break;
    }
    after = at;
  }
  Packed head(doc - previous);
  if (has_positions_) {
    CHECK(run.positions.size() < UINT32_MAX / 8);
    head.add(static_cast<std::uint32_t>(run.positions.size()) * 8 + std::min(run.field, 7U));
    if (run.field >= 7) head.add(run.field);
  }
  const std::size_t block_before = into.memory_bytes();
  into.splice(static_cast<std::size_t>(at - into.begin()), static_cast<std::size_t>(after - at),
              {head.bytes(), has_positions_ ? run.positions : "",
               (after == at ? Packed() : Packed(next - doc)).bytes()});
  into.last = std::max(into.last, doc);
  documents_ += is_new ? 1 : 0;
  std::ptrdiff_t grown = growth(block_before, into.memory_bytes());
  if (into.size() > block_bytes() * 3 / 2) grown += split(number);
  return grown + growth(list_before, list_bytes());
}

// Returns by how much the blocks have grown. A block with one document stays whole.
std::ptrdiff_t Postings::split(std::size_t number) {
  const Block& whole = block(number);
  const char* at = whole.begin();
  DocId doc = 0;
  Run run;
  for (read_run(at, has_positions_, doc, run); at != whole.end();) {
    const char* rest = at;
    const DocId distance = take_packed_number(rest);
    const auto offset = static_cast<std::size_t>(at - whole.begin());
    if (distance == 0 || (offset < whole.size() / 2 && doc + distance != whole.last)) {
      read_run(at, has_positions_, doc, run);
      continue;
    }
    const std::size_t before = whole.memory_bytes();
    Block second;
    second.splice(0, 0, {Packed(doc + distance).bytes(), Bytes(rest, whole.end())});
    second.last = std::exchange(block(number).last, doc);
    block(number).splice(offset, whole.size() - offset, {});
    const std::size_t after = whole.memory_bytes() + second.memory_bytes();
    add_block(number + 1) = std::move(second);
    return growth(before, after);
  }
  return 0;
}

std::ptrdiff_t Postings::erase(DocId doc, std::uint32_t field) {
  const std::size_t number = block_for(doc);
  Block& from = block(number);
  const std::size_t before = from.memory_bytes() + list_bytes();
  const char *at = from.begin(), *begin = at;
  DocId previous = 0, found = 0;
  Run run;
  do {
    CHECK(at != from.end());
    begin = at;
    previous = found;
    read_run(at, has_positions_, found, run);
  } while (found != doc || (has_positions_ && run.field != field));
  const bool is_last = at == from.end();
  const DocId next = is_last ? kNoDoc : doc + take_packed_number(at);
  documents_ -= next != doc && (previous != doc || begin == from.begin()) ? 1 : 0;
  from.splice(static_cast<std::size_t>(begin - from.begin()), static_cast<std::size_t>(at - begin),
              {(is_last ? Packed() : Packed(next - previous)).bytes()});
  if (is_last) from.last = previous;
  const std::size_t after = from.memory_bytes();
  if (from.size() == 0 && many_ != nullptr) {
    many_->erase(many_->begin() + static_cast<std::ptrdiff_t>(number));
    if (many_->size() < many_->capacity() / 4)
      *many_ = std::vector<Block>(std::make_move_iterator(many_->begin()),
                                  std::make_move_iterator(many_->end()));
    if (many_->size() == 1) one_ = std::move(std::exchange(many_, nullptr)->front());
  }
  return growth(before, after + list_bytes());
}

void Postings::Reader::enter_block() {
  doc_ = blocks_.empty() ? kNoDoc : 0;
  if (blocks_.empty()) return;
  at_ = blocks_.front().begin();
  end_ = blocks_.front().end();
  prefetch_line(end_ - 1);
  prefetch_line(at_ + (end_ - at_) / 2);
  if (blocks_.size() > 1) prefetch_line(blocks_[1].begin());
  read_run(at_, has_positions_, doc_, run_);
}

// The target is usually near, so the search begins with short steps.
void Postings::Reader::skip_blocks(DocId target) {
  std::size_t step = 1;
  for (; step < blocks_.size() && blocks_[step].last < target; step *= 2)
    blocks_ = blocks_.subspan(step);
  const std::span<const Block> near = blocks_.first(std::min(step, blocks_.size()));
  const auto found = std::ranges::lower_bound(near, target, {}, &Block::last);
  blocks_ = blocks_.subspan(static_cast<std::size_t>(found - near.begin()));
  enter_block();
}

}  // namespace banyan::search
