// Section: consecutive writes of one writer that have the same time and had seen the same writes.
// Sections are the unit that sites keep and send to each other.
//
// Invariants   The bytes of a section are commands in the form of the log, without MULTI and EXEC.
//              A transaction is never split between sections. Each command concerns one of the
//              section's slots, or no slot at all, unless `has_lost_slots` is set.
// Threads      None. A section holds views of its site and its bytes.
// Failure      An iteration over the writes ends at bytes that are not a valid command.
#pragma once

#include <memory>

#include <ranges>

#include "protocols/active/journal/checksums.h"
#include "protocols/active/journal/notes.h"
#include "protocols/active/journal/progress.h"
#include "resp/request_parser.h"

namespace banyan::active {

// A section that replays writes after a copy (replay.h) *covers* them: a site that has the section
// counts as having those writes, too. No site may apply both.
struct Cover {
  Progress writes{};
  bool has_whole_keys = false;  // the section also has values instead of writes
  bool has_folds = false;       // some of its writes stand for several (see Fold)

  std::string command() const;  // the Note::cover
};

struct Section {
  // What the journal needs for a section in addition to its commands.
  static constexpr std::size_t kHeaderBytes = 104;

  Bytes site{};  // the site of the writer
  Writer writer = 0;
  Time time = 0;
  Position from = 0, to = 0;
  // The section's slots, and what the writer had seen in each. Consecutive sections share this
  // object while the writer receives nothing from others. In that case `previous` is the time of
  // the write that ends at `from`; otherwise it is 0.
  std::shared_ptr<const Progress> had{};
  Time previous = 0;
  Time floor = 0;         // the time to which this section raises the floor
  unsigned database = 0;  // the database of the first write
  Bytes bytes{};
  std::shared_ptr<const std::string> owner{};  // owns the bytes if narrowed() has made them
  // The bytes still have writes to slots that the journal has forgotten. narrowed() and pack()
  // leave those out.
  bool has_lost_slots = false;
  // Set for a section of a journal. Its bytes may lie on disk, and are checked only when they are
  // needed, so read them through checked() or Writes.
  const Checksums* checksums = nullptr;

  Bytes checked(std::size_t size = Bytes::npos) const {
    return checksums != nullptr ? checksums->check(bytes.substr(0, size)) : bytes.substr(0, size);
  }
  bool contains(Bytes mark) const {  // does not check the bytes
    return !bytes.empty() && ::memmem(bytes.data(), bytes.size(), mark.data(), mark.size());
  }
  Dot last() const { return {time, writer, to}; }
  Progress needed() const;  // all writes that must be merged before this section
  std::optional<Cover> cover() const;
  // Returns the slots in which the whole keys of a replay stand only for writes that `known` has.
  Slots obsolete_in(const Progress& known) const;
  void add_to(Progress& progress) const;
  bool is_in(const Progress& progress) const {
    return had->is_one_span_like(progress) ? progress.spans()[0].seen.has(last())
                                           : lacking_in(progress).empty();
  }
  // Returns the section's slots in which `progress` lacks the section's last write.
  Slots lacking_in(const Progress& progress) const;
  // Returns a section with only those writes that concern `slots` and end after `position`.
  Section narrowed(const Slots& slots, Position position = 0) const;
  std::size_t memory_bytes() const { return kHeaderBytes + bytes.size(); }

  void pack(Packer& out, bool with_bytes = true) const;
  // The result holds views of the input. It shares `had` with `before` if the two are equal.
  static Section unpack(Unpacker& in, const Section* before = nullptr);
};

// Packs the name of a command, in lower case, into a number. Returns 0 for a name with more than
// eight characters.
constexpr std::uint64_t short_name(Bytes name) {
  if (name.size() > 8) return 0;
  std::uint64_t packed = 0;
  for (const char c : name) packed = packed << 8 | static_cast<unsigned char>(c | 0x20);
  return packed;
}

inline constexpr resp::Limits kAnyCommand{.bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX};

// See Write::first_dot().
inline Dot first_dot_of(const Dot& dot, const Dot& origin) {
  return origin.writer != 0
             ? origin
             : Dot{origin.time != 0 ? origin.time : dot.time, dot.writer, dot.position};
}

struct Write {
  std::vector<Bytes> words;
  std::uint64_t name = 0;  // short_name()
  std::optional<NoteView> note{};
  Bytes raw{};  // includes the note in front of the command
  unsigned database = 0;
  Position position = 0;
  Dot origin{};  // see Note::origin

  // Identifies the write of a client, also in a replay.
  Dot first_dot(const Section& in) const {
    return first_dot_of({in.time, in.writer, position}, origin);
  }
  // The two kinds of local expiry (expiry.h).
  bool is_final() const { return note && note->kind == Note::below && note->content.empty(); }
  bool is_parking() const {
    return note && note->kind == Note::below &&
           note->content.substr(std::min(note->content.find('='), note->content.size()))
               .starts_with(kParkedMark);
  }
  bool is_local() const { return is_final() || is_parking(); }
  // A repair only repeats a value, and PFCOUNT only caches a result, so neither is replayed.
  bool is_derived() const {
    return name == short_name("pfcount") || (note && note->kind == Note::repair);
  }
  bool is_flush() const { return name == short_name("flushdb") || name == short_name("flushall"); }
  bool is_function() const { return name == short_name("function"); }
  // Catalogs of search indexes merge in any order, so the write needs no rule.
  bool is_catalog() const { return name == 0 && words[0] == "FT._MERGE"; }
  bool is_message() const {
    return name == short_name("publish") || name == short_name("spublish");
  }
  // The keys are every `step`th word, starting at `first`. A channel counts as a key. `first` is 0
  // if there are no keys.
  struct Keys {
    std::size_t first = 0, step = SIZE_MAX / 2;
  };
  Keys keys() const;
  auto key_words() const {  // the indexes of the keys, without a channel
    const Keys all = is_message() ? Keys() : keys();
    const std::size_t count = all.first == 0 ? 0 : (words.size() - all.first - 1) / all.step + 1;
    return std::views::iota(0UZ, count) |
           std::views::transform([all](std::size_t i) { return all.first + i * all.step; });
  }
  bool concerns(const Slots& slots) const;
};

// A replay has combined the writes of one writer to a key, from `first` to `last`. They cannot be
// separated again, so a site that has only some of them must decide the key as a whole. The replay
// says so with a write to that key which no site runs.
struct Fold {
  Dot first, last;

  bool is_split_by(const Seen& seen) const { return seen.has(first) && !seen.has(last); }
  std::string command(Bytes key) const;
  static std::optional<Fold> in(const Write& write);
};

// The first keys of a section with their databases, which are used for prefetching.
using SomeKeys = std::vector<std::pair<unsigned, Bytes>>;
void find_some_keys(const Section& section, SomeKeys& keys);

// Iterates over the writes in some bytes of a section.
class Writes {
 public:
  explicit Writes(const Section& section)
      : Writes(section.bytes, section.database, section.from, section.checksums) {}
  explicit Writes(Bytes bytes, unsigned database = 0, Position from = 0,
                  const Checksums* checksums = nullptr)
      : rest_(bytes), position_(from), checksums_(checksums) {
    write_.database = database;
  }

  // Returns null at the end. The result is valid until the next call, and its views are valid as
  // long as the bytes are.
  const Write* next();
  Write first();  // requires that there is one

  struct Iterator {
    Writes& writes;
    const Write* write;
    const Write& operator*() const { return *write; }
    void operator++() { write = writes.next(); }
    bool operator==(std::default_sentinel_t) const { return write == nullptr; }
  };
  Iterator begin() { return {*this, next()}; }
  static std::default_sentinel_t end() { return {}; }

 private:
  Bytes rest_;
  Position position_;
  const Checksums* checksums_;
  resp::RequestParser parser_;
  Write write_;
};

}  // namespace banyan::active
