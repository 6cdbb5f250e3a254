// Section: writes of one writer that follow each other, have one time, and had seen the same. It is
// what sites keep, and send to each other.
//
// Invariants   Its bytes are commands as the log has them, without MULTI and EXEC; a transaction
//              lies in one section. Each of them concerns one of its slots, or none at all.
// Threads      None. A section holds views of its site and its bytes.
// Failure      Bytes that are no commands end a walk over the writes.
#pragma once

#include <memory>

#include "protocols/active/journal/notes.h"
#include "protocols/active/journal/progress.h"
#include "resp/request_parser.h"

namespace banyan::active {

struct Section {
  static constexpr std::size_t kHeaderBytes = 104;  // that the journal needs beside the commands

  Bytes site{};  // of the writer
  Writer writer = 0;
  Time time = 0;
  Position from = 0, to = 0;
  // Its slots, and what the writer had seen in each. Sections share it while only their own writer
  // goes on: then `previous` is the time of the write that ends at `from`, else 0.
  std::shared_ptr<const Progress> had{};
  Time previous = 0;
  Time floor = 0;         // that it raises
  unsigned database = 0;  // of its first write
  Bytes bytes{};
  std::shared_ptr<const std::string> owner{};  // of the bytes, if narrowed() has made them

  Dot last() const { return {time, writer, to}; }
  Progress needed() const;  // all that must come before it
  void add_to(Progress& progress) const { progress.add(*had, last(), floor); }
  bool is_in(const Progress& progress) const {
    return had->is_one_span_like(progress) ? progress.spans()[0].seen.has(last())
                                           : lacking_in(progress).empty();
  }
  // Its slots in which `progress` lacks its end.
  Slots lacking_in(const Progress& progress) const;
  // With the writes to `slots` only that end behind `position`.
  Section narrowed(const Slots& slots, Position position = 0) const;
  std::size_t memory_bytes() const { return kHeaderBytes + bytes.size(); }

  void pack(Packer& out, bool with_bytes = true) const;
  // The result views the input. `before` shares its `had`, if that is equal.
  static Section unpack(Unpacker& in, const Section* before = nullptr);
};

// A command's name in small letters, as a number; 0 for one of more than eight.
constexpr std::uint64_t short_name(Bytes name) {
  if (name.size() > 8) return 0;
  std::uint64_t packed = 0;
  for (const char c : name) packed = packed << 8 | static_cast<unsigned char>(c | 0x20);
  return packed;
}

inline constexpr resp::Limits kAnyCommand{.bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX};

struct Write {
  std::vector<Bytes> words;
  std::uint64_t name = 0;  // short_name()
  std::optional<NoteView> note;
  Bytes raw;  // with the note before it
  unsigned database = 0;
  Position position = 0;

  bool is_flush() const { return name == short_name("flushdb") || name == short_name("flushall"); }
  bool is_function() const { return name == short_name("function"); }
  bool is_message() const {
    return name == short_name("publish") || name == short_name("spublish");
  }
  // Its keys are every `step`th word from `first` on; a channel counts as one. None: first is 0.
  struct Keys {
    std::size_t first = 0, step = SIZE_MAX / 2;
  };
  Keys keys() const;
  bool concerns(const Slots& slots) const;
};

// The first keys of a section with their databases, to fetch what they need into the cache.
using SomeKeys = std::vector<std::pair<unsigned, Bytes>>;
void find_some_keys(const Section& section, SomeKeys& keys);

// Walks over the writes in some bytes of a section.
class Writes {
 public:
  explicit Writes(const Section& section) : Writes(section.bytes, section.database, section.from) {}
  Writes(Bytes bytes, unsigned database, Position from) : rest_(bytes), position_(from) {
    write_.database = database;
  }

  // Null at the end. Valid until the next call; its views as long as the bytes.
  const Write* next();

 private:
  Bytes rest_;
  Position position_;
  resp::RequestParser parser_;
  Write write_;
};

}  // namespace banyan::active
