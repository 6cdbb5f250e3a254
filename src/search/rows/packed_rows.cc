#include "search/rows/packed_rows.h"

#include "base/check.h"
#include "base/spare_room.h"
#include "data/encodings/allocation_class.h"

namespace banyan::search {
namespace {

std::size_t bytes_of_chunk(const std::string& chunk) {
  constexpr std::size_t kBytesOfListNode = 48;
  return encodings::allocation_class(chunk.capacity() + 1) + kBytesOfListNode;
}

}  // namespace

void pack_row(std::string& out, const Row& row) {
  pack_number(out, row.size());
  for (const Value& value : row) value.pack(out);
}

void unpack_row(Unpacker& in, Row& row) {
  row.resize(in.count());
  for (Value& value : row) value.unpack(in);
}

void PackedRows::push(const Row& row) {
  constexpr std::size_t kFirstBytes = 1000, kChunkBytes = 60'000;
  if (chunks_.empty() || chunks_.back().size() >= kChunkBytes) {
    if (!chunks_.empty()) {
      bytes_ -= bytes_of_chunk(chunks_.back());
      free_spare_room(chunks_.back());
      bytes_ += bytes_of_chunk(chunks_.back());
    }
    chunks_.emplace_back().reserve(size_ == 0 ? kFirstBytes : kChunkBytes + kChunkBytes / 16);
    bytes_ += bytes_of_chunk(chunks_.back());
  }
  std::string& chunk = chunks_.back();
  bytes_ -= bytes_of_chunk(chunk);
  pack_row(chunk, row);
  bytes_ += bytes_of_chunk(chunk);
  ++size_;
}

void PackedRows::pop(Row& row) {
  CHECK(size_ != 0);
  --size_;
  const std::string& chunk = chunks_.front();
  Unpacker in(Bytes(chunk).substr(read_));
  unpack_row(in, row);
  read_ = chunk.size() - in.rest().size();
  if (!in.is_at_end()) return;
  bytes_ -= bytes_of_chunk(chunk);
  chunks_.pop_front();
  read_ = 0;
}

void PackedRows::move_to(std::string& out) {
  out.reserve(out.size() + bytes_);
  for (; !chunks_.empty(); chunks_.pop_front())
    out += Bytes(chunks_.front()).substr(std::exchange(read_, 0));
  size_ = bytes_ = 0;
}

}  // namespace banyan::search
