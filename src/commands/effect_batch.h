// EffectBatch: collects the words that a write logs for each of many elements.
//
// How it works Each logged command repeats the key, and perhaps other names. If those are long, a
//              batch is not full until its own words are as long. The log thus stays in proportion
//              to the elements. With short names it has the same commands as that of Redis.
// Threads      One per running command.
#pragma once

#include <vector>

#include "commands/effects.h"

namespace banyan::commands {

class EffectBatch {
 public:
  explicit EffectBatch(Effects& effects) : effects_(effects) {}

  void add(Bytes word);
  std::size_t size() const { return ends_.size(); }
  // `names_bytes` is the size of the names that each logged command repeats.
  bool is_full(std::size_t names_bytes) const {
    return names_bytes <= kShortNamesBytes || text_.size() + size() * kHeaderBytes >= names_bytes;
  }
  // Logs the words between `head` and `tail`, and forgets them. An empty batch logs nothing.
  void log(std::initializer_list<Bytes> head, std::initializer_list<Bytes> tail = {});
  // The same through Effects::before().
  void log_before(std::initializer_list<Bytes> head);

 private:
  enum class When : std::uint8_t { before, instead };
  void log(When when, std::initializer_list<Bytes> head, std::initializer_list<Bytes> tail);

  static constexpr std::size_t kShortNamesBytes = 128;
  static constexpr std::size_t kHeaderBytes = 6;  // the least that RESP adds to a word

  Effects& effects_;
  std::string text_;
  std::vector<std::size_t> ends_;
  std::vector<Bytes> words_;  // kept for its memory
};

}  // namespace banyan::commands
