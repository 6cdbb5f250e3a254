// DocumentTable: numbers the keys of one index, and keeps what a query needs to know of each.
//
// Vocabulary   A document is *live* if queries can find it. One that the FILTER of the index
//              rejects, or that has a value of the wrong form, has a number but is not live.
// Invariants   A key keeps its number while it exists. A new key gets the lowest free number, so
//              that the numbers stay dense.
// Threads      None.
#pragma once

#include <memory>

#include "base/bytes.h"
#include "base/time.h"
#include "search/postings/hash_slots.h"
#include "search/postings/window.h"
#include "search/requests/parts.h"

namespace banyan::search {

class DocumentTable {
 public:
  static constexpr std::uint16_t kNoSlot = 0xffff;
  struct Document {
    std::unique_ptr<char[]> key_bytes = {};
    std::uint32_t key_size = 0;
    std::uint32_t length = 0;  // in words, each times the weight of its field
    std::uint16_t cluster_slot = 0, codis_slot = 0;
    std::uint16_t fields = 0;  // it was indexed with so many fields; FT.ALTER may have added more
    mutable std::uint16_t top_frequency = 0;  // 0 until a query needs it (matching/recount.h)

    Bytes key() const { return {key_bytes.get(), key_size}; }
    // The keys that hold a slot map are outside every scope that has slots.
    bool is_within(const Scope& scope) const {
      const std::uint16_t slot = scope.slot_count == kCodisSlots ? codis_slot : cluster_slot;
      return scope.slot_count == 0 || (slot != kNoSlot && scope.slots[slot]);
    }
  };

  explicit DocumentTable(double default_score) : scores(static_cast<float>(default_score)) {}

  // Returns kNoDoc if the key has no number.
  DocId find(Bytes key, std::uint64_t hash) const {
    return slots_.of(hash)
        .find(hash, [&](DocId doc) { return same_bytes(at(doc).key(), key); })
        .value_or(kNoDoc);
  }
  // Each step fetches one more level of what find() and add() will read. From the second on, `doc`
  // is the number that the key probably has or will get.
  static constexpr int kPrefetchSteps = 4;
  void prefetch(std::uint64_t hash, int step, DocId& doc) const;
  DocId add(Bytes key, std::uint64_t hash);
  // Returns true if the document was the last of its window. Requires: it is not live.
  bool erase(DocId doc, std::uint64_t hash);

  Document& at(DocId doc) { return pages_[doc / kWindowSize]->documents[doc % kWindowSize]; }
  const Document& at(DocId doc) const {
    return pages_[doc / kWindowSize]->documents[doc % kWindowSize];
  }
  bool is_live(DocId doc) const { return live_in(doc / kWindowSize).has(doc % kWindowSize); }
  void set_live(DocId doc, bool is_live);
  const Window& live_in(DocId window) const;
  std::uint32_t live_count() const { return live_count_; }
  // All documents have lower numbers.
  DocId end() const { return static_cast<DocId>(pages_.size()) * kWindowSize; }
  std::size_t memory_bytes() const;

  DocumentValues<UnixMs> expiries{kNoExpiry};
  DocumentValues<float> scores;

 private:
  struct Page {
    std::vector<Document> documents;
    DocId count = 0;
    Window used, live;
  };

  SplitHashSlots<DocId> slots_;
  std::vector<std::unique_ptr<Page>> pages_;  // null for a window without documents
  DocId first_free_ = 0;                      // no lower number is free
  std::uint32_t live_count_ = 0;
  std::size_t key_bytes_ = 0;
};

}  // namespace banyan::search
