#include "data/documents/builder.h"

#include "data/documents/name_index.h"

namespace banyan::documents {

void Builder::grow(std::size_t bytes) { bytes_.resize(size_ + size_ / 2 + bytes + 256); }

void Builder::put(Bytes encoded) {
  std::ranges::copy(encoded, room(encoded.size()));
  size_ += encoded.size();
}

void Builder::reals(std::span<const double> elements) {
  const EncodedReals encoded = encode_reals(room(elements.size() * kWordValueBytes), elements);
  size_ += encoded.bytes;
  open_.count += elements.size();
  open_.numbers += elements.size();
  open_.text += encoded.text + elements.size();
  open_.widest = std::max(open_.widest, encoded.widest);
}

void Builder::add_large(Document large) {
  put(large.root().bytes());
  end_value(large.root().text_size());
  open_.has_large = true;
  held_.push_back(std::move(large));
}

void Builder::look_for(Bytes name) {
  open_.may_repeat |= open_.count > kFlatMembersMax;
  const char* at = items().data();
  for (std::size_t i = 0; i < open_.count && !open_.may_repeat; ++i, at = skip_items(at, 1, true))
    open_.may_repeat = same_bytes(Value(at).spelling(), name);
}

void Builder::drop_repeated_names() {
  std::vector<const char*> members;
  std::vector<std::uint32_t> table(std::bit_ceil(open_.count * 2));  // positions, counted from 1
  const std::size_t mask = table.size() - 1;
  const char* at = items().data();
  for (std::size_t i = 0; i < open_.count; ++i, at = skip_items(at, 1, true)) {
    const Bytes name = Value(at).spelling();
    std::size_t slot = hash_bytes(name, secret_) & mask;
    while (table[slot] != 0 && Value(members[table[slot] - 1]).spelling() != name)
      slot = (slot + 1) & mask;
    if (table[slot] == 0) {
      members.emplace_back();
      table[slot] = static_cast<std::uint32_t>(members.size());
    }
    members[table[slot] - 1] = at;
  }
  if (members.size() == open_.count) return;
  std::string kept;
  for (const char* member : members) kept += Item::at(member, true).bytes();
  size_ = open_.start + kHeaderBytes;
  put(kept);
  open_.count = members.size();
  open_.text = weigh_items(kept, true).text;
}

// Gives all numbers of the array one width, if that is worth its memory.
bool Builder::pack() {
  constexpr std::size_t kPackedCountMin = 16;
  if (open_.count < kPackedCountMin || !is_among_numbers()) return false;
  const std::size_t width = open_.widest, loose = items().size(), packed = width * open_.count;
  if (packed > loose + loose / 2 || kHeaderBytes + packed > kFlatBytesMax) return false;
  if (packed == loose) return true;
  char* const copy = room(packed + kWordValueBytes);
  const char* from = items().data();
  for (char* to = copy; to != copy + packed; to += width, from = Value(from).end())
    widen_number(to, from, width);
  std::memmove(copy - loose, copy, packed);
  size_ += packed - loose;
  return true;
}

void Builder::close() {
  if (open_.may_repeat) drop_repeated_names();
  const Tag tag = open_.kind == Kind::object ? kObject : pack() ? kPackedArray : kArray;
  const Bytes content = items();
  const Container closed = std::exchange(open_, outer_.back());
  outer_.pop_back();
  const std::size_t bytes = size_ - closed.start;
  if (closed.has_large || !may_be_flat(tag, bytes, closed.count)) [[unlikely]] {
    size_ = closed.start;
    return add_large(Document::holding(make_large(closed.kind, content, secret_)));
  }
  bytes_[closed.start] = static_cast<char>(tag);
  store_to(&bytes_[closed.start + 1],
           Header{static_cast<std::uint16_t>(bytes), static_cast<std::uint16_t>(closed.count),
                  static_cast<std::uint16_t>(closed.text)});
  end_value(std::max<std::size_t>(2, closed.text + 1));
}

void Builder::clear() {
  size_ = 0;
  open_ = {};
  outer_.clear();
  held_.clear();
}

}  // namespace banyan::documents
