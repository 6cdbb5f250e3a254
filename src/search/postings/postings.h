// Postings: the documents that have one word or one tag, in ascending order.
//
// How it works  The list consists of short blocks, each of which can be read and changed by itself.
//               A document is therefore removed at once, and no garbage remains to be collected.
// Layout        A block is a sequence of *runs*. A run begins with the distance from the previous
//               document of the block (base/packing.h). For a word, there is one run for each field
//               in which it occurs, and the distance is followed by 8 × the size of the positions
//               plus the field. A field from 7 on counts as 7 there, and follows as a number of its
//               own. Each position is the distance from the previous one.
// Invariants    All runs of a document are in one block.
// Threads       None. A Reader is valid until the list changes.
#pragma once

#include <memory>
#include <span>

#include "base/packing.h"
#include "search/postings/window.h"

namespace banyan::search {

// The occurrences of a word in one field of a document.
struct Run {
  std::uint32_t field = 0;
  Bytes positions = {};
};

inline int count_positions(Bytes positions) {
  int count = 0;
  for (const char byte : positions) count += (byte & 0x80) == 0 ? 1 : 0;
  return count;
}

class Postings {
  // Up to eight bytes are stored in the place of the pointer.
  class Block {
   public:
    Block() = default;
    Block(Block&& other) noexcept { *this = std::move(other); }
    Block& operator=(Block&& other) noexcept;
    ~Block();

    const char* begin() const { return size_ <= sizeof bytes_ ? bytes_ : load<char*>(bytes_); }
    const char* end() const { return begin() + size_; }
    std::uint32_t size() const { return size_; }
    // Replaces `count` bytes at `offset` by the pieces.
    void splice(std::size_t offset, std::size_t count, std::initializer_list<Bytes> pieces);
    std::size_t memory_bytes() const;

    DocId last = 0;

   private:
    std::uint32_t size_ = 0;
    char bytes_[8] = {};
  };

 public:
  explicit Postings(bool has_positions) : has_positions_(has_positions) {}

  std::uint32_t document_count() const { return documents_; }
  std::size_t memory_bytes() const;
  // Both return by how much memory_bytes() has grown. The first requires that the list has no run
  // for this document and field, and the second that it has one.
  std::ptrdiff_t insert(DocId doc, const Run& run);
  std::ptrdiff_t erase(DocId doc, std::uint32_t field);
  // Each step fetches one more level of what insert() or erase() will read.
  void prefetch(DocId doc, int step) const;

  class Reader {
   public:
    explicit Reader(const Postings& postings)
        : blocks_(postings.blocks()), has_positions_(postings.has_positions_) {
      enter_block();
    }

    DocId doc() const { return doc_; }  // kNoDoc at the end
    const Run& run() const { return run_; }
    void advance() {
      if (at_ != end_) [[likely]]
        return read_run(at_, has_positions_, doc_, run_);
      blocks_ = blocks_.subspan(1);
      enter_block();
    }
    // Moves forward to the first run whose document is at least `target`.
    void seek(DocId target) {
      if (doc_ >= target) return;
      if (blocks_.front().last < target) skip_blocks(target);
      while (doc_ < target) read_run(at_, has_positions_, doc_, run_);
    }

   private:
    void enter_block();
    void skip_blocks(DocId target);

    std::span<const Block> blocks_;  // from the present one on
    const char *at_ = nullptr, *end_ = nullptr;
    DocId doc_ = kNoDoc;
    bool has_positions_;
    Run run_;
  };

 private:
  static void read_run(const char*& at, bool has_positions, DocId& doc, Run& run) {
    doc += take_packed_number(at);
    if (!has_positions) return;
    const std::uint32_t head = take_packed_number(at);
    run.field = head % 8 == 7 ? take_packed_number(at) : head % 8;
    run.positions = {at, head / 8};
    at += head / 8;
  }
  std::span<const Block> blocks() const {
    return many_ != nullptr ? std::span<const Block>(*many_) : std::span(&one_, one_.size() != 0);
  }
  std::size_t block_for(DocId doc) const;
  Block& block(std::size_t number) { return many_ != nullptr ? (*many_)[number] : one_; }
  std::size_t list_bytes() const;
  Block& add_block(std::size_t number);
  std::ptrdiff_t split(std::size_t number);
  // A tag has no positions to pass over, so its blocks have as many documents in fewer bytes.
  std::size_t block_bytes() const { return has_positions_ ? 160 : 48; }

  Block one_;  // unless there are many
  std::unique_ptr<std::vector<Block>> many_;
  std::uint32_t documents_ = 0;
  bool has_positions_;
};

}  // namespace banyan::search
