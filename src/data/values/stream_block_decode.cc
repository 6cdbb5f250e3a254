// Blocks from outside: every byte is checked, so that the rest of the code may trust them.
#include <algorithm>
#include <cstdlib>
#include <optional>

#include "data/encodings/disputed_lengths.h"
#include "data/values/stream_block.h"

namespace banyan::values {
namespace {

std::unexpected<Error> corrupt(std::string what) {
  return fail(Errc::corrupt, "stream block: " + std::move(what));
}

// Steps over the elements of a valid listpack, and not beyond its end.
class Walk {
 public:
  Walk(const char* at, const char* end) : at_(at), end_(end) {}

  bool at_end() const { return at_ == end_; }
  // At most 3: what flags are made of. They are changed in place, so they must be one byte.
  std::optional<std::uint8_t> flags() {
    if (at_end() || encodings::listpack_entry::byte_at(at_) > 3) return std::nullopt;
    const std::uint8_t value = encodings::listpack_entry::byte_at(at_);
    at_ = encodings::listpack_entry::next(at_);
    return value;
  }
  std::optional<std::int64_t> integer() {
    if (at_end()) return std::nullopt;
    encodings::ListpackValue value;
    at_ = encodings::listpack_entry::read(at_, value);
    if (!value.is_integer) return std::nullopt;
    return value.integer;
  }
  std::optional<std::uint64_t> count() {
    const auto value = integer();
    if (!value || *value < 0) return std::nullopt;
    return static_cast<std::uint64_t>(*value);
  }
  bool skip(std::uint64_t elements) {
    for (; elements > 0; --elements) {
      if (at_end()) return false;
      at_ = encodings::listpack_entry::next(at_);
    }
    return true;
  }

 private:
  const char* at_;
  const char* end_;
};

struct Counts {
  std::uint64_t live = 0, deleted = 0;
  StreamId last, last_live;
  bool ascends = true;  // with its tombstones
};

// What is wrong with the entry, or null. No count of fields can be so large that it overflows: the
// elements must be there.
const char* check_entry(Walk& walk, StreamId block, std::uint64_t head_pairs, Counts& counts) {
  const auto flags = walk.flags();
  const auto ms = walk.integer();
  const auto seq = walk.integer();
  if (!flags || !ms || !seq) return "an entry does not begin with flags and an ID";
  const StreamId id{block.ms + static_cast<std::uint64_t>(*ms),
                    block.seq + static_cast<std::uint64_t>(*seq)};
  const bool is_live = (*flags & 1) == 0;
  if (id < block || (is_live && counts.live > 0 && id <= counts.last_live))
    return "the IDs are not in ascending order";
  if (counts.live + counts.deleted > 0 && id <= counts.last) counts.ascends = false;
  counts.last = id;
  if (is_live) counts.last_live = id;
  std::uint64_t elements = 0;
  if ((*flags & 2) != 0) {
    if (!walk.skip(head_pairs)) return "the block ends inside an entry";
    elements = head_pairs + 3;
  } else {
    const auto pairs = walk.count();
    if (!pairs || !walk.skip(*pairs) || !walk.skip(*pairs)) return "the block ends inside an entry";
    elements = *pairs * 2 + 4;
  }
  if (walk.count() != elements) return "the stored length of an entry is wrong";
  ++(is_live ? counts.live : counts.deleted);
  return nullptr;
}

}  // namespace

Result<StreamBlock> StreamBlock::decode(StreamId id, Bytes bytes) {
  std::string room;
  if (!encodings::accept_listpack(bytes, room)) return corrupt("the listpack is invalid");
  Walk walk(bytes.data() + kHeaderBytes, bytes.data() + bytes.size() - 1);
  const auto live = walk.count();
  const auto deleted = walk.count();
  const auto pairs = walk.count();
  if (!live || !deleted || !pairs || !walk.skip(*pairs) || walk.flags() != 0)
    return corrupt("the header is invalid");
  Counts counts;
  while (!walk.at_end())
    if (const char* problem = check_entry(walk, id, *pairs, counts)) return corrupt(problem);
  StreamBlock block;
  block.id = id;
  block.set_capacity(bytes.size());
  std::memcpy(block.bytes_, bytes.data(), bytes.size());
  if (counts.live != *live || counts.deleted != *deleted)
    block.set_counts(counts.live, counts.deleted);
  // After XSETID, Redis appends behind tombstones with higher IDs.
  return counts.ascends || counts.live == 0 ? std::move(block) : block.without_tombstones();
}

StreamBlock StreamBlock::without_tombstones() const {
  std::optional<StreamBlock> block;
  StreamEntry entry;
  for (bool more = first(entry); more; more = next(entry)) {
    if (entry.is_deleted) continue;
    std::vector<std::string> texts;
    for (std::uint64_t i = 0; i < entry.pairs; ++i) {
      StreamEntry::Room room;
      const StreamEntry::Pair pair = entry.next_pair(room);
      texts.insert(texts.end(), {std::string(pair.field), std::string(pair.value)});
    }
    const std::vector<Bytes> words(texts.begin(), texts.end());
    block ? block->append(entry.id, words) : void(block.emplace(entry.id, words, 0));
  }
  return *std::move(block);
}

}  // namespace banyan::values
