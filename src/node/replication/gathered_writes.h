// GatheredWrites: commands of the replication stream that have been parsed, and are about to be
// applied as one batch.
//
// Invariants   The words are views of the stream's buffer, which must not change before clear().
// Threads      The main worker's.
#pragma once

#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/spare_room.h"

namespace banyan::node {

class GatheredWrites {
 public:
  bool empty() const { return parsed_.empty(); }
  bool is_full() const { return parsed_.size() >= kCommandsMax || words_.size() >= kWordsMax; }

  void add(std::span<const Bytes> words, std::size_t stream_bytes) {
    for (const Bytes word : words) words_.push_back(word);
    parsed_.push_back({words.size(), stream_bytes});
  }
  void clear() {
    words_.clear();
    parsed_.clear();
    if (words_.capacity() > 4 * kWordsMax) free_spare_room(words_);
  }

  // The words of each command. They are valid until the next change.
  std::span<const std::span<const Bytes>> commands() {
    commands_.clear();
    const Bytes* first = words_.data();
    for (const Parsed& command : parsed_) {
      commands_.emplace_back(first, command.words);
      first += command.words;
    }
    return commands_;
  }
  // How many bytes of the stream a command took.
  std::size_t stream_bytes(std::size_t index) const { return parsed_[index].stream_bytes; }

 private:
  static constexpr std::size_t kCommandsMax = 32, kWordsMax = 1024;
  struct Parsed {
    std::size_t words, stream_bytes;
  };

  std::vector<Bytes> words_;
  std::vector<Parsed> parsed_;
  std::vector<std::span<const Bytes>> commands_;
};

}  // namespace banyan::node
