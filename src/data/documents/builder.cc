#include "data/documents/builder.h"

#include "data/documents/editor.h"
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
  open_.memory += memory_of(large.root());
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

void Builder::spill() {
  if (open_.may_repeat) drop_repeated_names();
  if (!open_.is_spilled) {
    spilled_.push_back(Document::holding(make_large(open_.kind, items(), secret_)));
  } else if (open_.kind == Kind::array) {
    Editor(secret_).splice(spilled_.back(), {}, spilled_.back().root().count(), 0, items());
  } else {
    Editor(secret_).set_members(spilled_.back(), items());
  }
  held_.resize(open_.first_held);
  size_ = open_.start + kHeaderBytes;
  constexpr std::size_t kNoCount = SIZE_MAX / 2;  // so that is_among_numbers() stays false
  open_ = {.kind = open_.kind,
           .is_spilled = true,
           .start = open_.start,
           .first_held = open_.first_held,
           .numbers = is_among_numbers() ? 0 : kNoCount};
}

void Builder::close() {
  if (open_.may_repeat) drop_repeated_names();
  open_.may_repeat = false;
  const bool must_be_large = open_.is_spilled || open_.memory != 0;
  const Tag tag = open_.kind == Kind::object ? kObject
                  : !must_be_large && pack() ? kPackedArray
                                             : kArray;
  const std::size_t bytes = size_ - open_.start;
  const bool is_large = must_be_large || !may_be_flat(tag, bytes, open_.count);
  if (is_large) [[unlikely]]
    spill();
  const Container closed = std::exchange(open_, outer_.back());
  outer_.pop_back();
  if (is_large) [[unlikely]] {
    size_ = closed.start;
    add_large(std::move(spilled_.back()));
    spilled_.pop_back();
  } else {
    bytes_[closed.start] = static_cast<char>(tag);
    store_to(&bytes_[closed.start + 1],
             Header{static_cast<std::uint16_t>(bytes), static_cast<std::uint16_t>(closed.count),
                    static_cast<std::uint16_t>(closed.text)});
    end_value(std::max<std::size_t>(2, closed.text + 1));
  }
  settle();
}

std::size_t Builder::forget() {
  std::size_t bytes = 0;
  for (Document& rope : spilled_) {
    bytes += memory_of(rope.root());
    rope = Document::holding(make_large(rope.root().kind(), "", secret_));
  }
  return bytes;
}

void Builder::clear() {
  size_ = 0;
  open_ = {};
  outer_.clear();
  held_.clear();
  spilled_.clear();
}

}  // namespace banyan::documents
