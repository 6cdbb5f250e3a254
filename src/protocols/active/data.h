// Data: the keys of a site, as the merge reads and changes them; and Block, which gathers the
// commands that it runs for one entry of the log.
//
// Threads   The caller is alone on the node.
#pragma once

#include "data/persist/owned_entry.h"
#include "data/store/keyspace.h"
#include "data/values/stream_id.h"
#include "protocols/active/edit.h"

namespace banyan::values {
class StreamValue;
}

namespace banyan::active {

struct Conflict {
  enum class Kind : std::uint8_t { value, type, increment, pop, uncertain };
  static constexpr std::size_t kKinds = 5, kLostBytesMax = 128;

  Kind kind = Kind::value;
  unsigned database = 0;
  std::string key{}, cell{}, lost{};
  std::string site{};  // that wrote what was lost
};

class Data {
 public:
  // Without logging it, and without expiring anything. False: it answers with an error.
  virtual bool run(unsigned database, std::span<const Bytes> words) = 0;
  // One transaction of the log. Site::read() must get it before this returns.
  virtual void log(unsigned first_database, Bytes commands, unsigned last_database) = 0;
  // Adds a key that does not exist, without logging it.
  virtual void insert(unsigned database, persist::OwnedEntry entry) = 0;
  virtual store::Keyspace& keyspace() = 0;
  virtual UnixMs now() const = 0;
  virtual void on_conflict(Conflict conflict) = 0;
  virtual bool is_home_of(Bytes key) const = 0;  // no other site may write it

  // Also one whose time is over.
  const store::Entry* find(unsigned database, Bytes key);
  const values::StreamValue* find_stream(unsigned database, Bytes key);
  void prefetch(const SomeKeys& keys);
  bool has_keys(const Slots& slots);
  void for_each(unsigned database, const Slots& slots, const store::Table::Visit& visit);

 protected:
  ~Data() = default;
};

class Block {
 public:
  explicit Block(Data& data) : data_(data) {}

  Data& data() { return data_; }
  // It is logged if it succeeds.
  bool run(unsigned database, std::span<const Bytes> words);
  bool run(unsigned database, std::initializer_list<Bytes> words) {
    return run(database, std::span(words.begin(), words.size()));
  }
  // All of these, with their notes.
  void run_all(unsigned database, Bytes commands);
  void set_deadline(unsigned database, Bytes key, UnixMs deadline);  // if it has another one
  void note(unsigned database, Note kind, Bytes content);
  // What has run already, or need not run. `last_database`: selected at their end.
  void add(unsigned database, Bytes commands, unsigned last_database);
  void add(Block& other);

  // Behind an outcome, in its transaction: by database, what this site writes because of it.
  void run_own(std::span<const std::pair<unsigned, std::string>> writes);

  void commit();

 private:
  void select(unsigned database);

  Data& data_;
  std::string commands_;
  unsigned first_database_ = 0, last_database_ = 0;
};

// The commands that make a key hold what `entry` does, whatever it held. Null: it is deleted.
std::string whole_commands(Bytes key, const store::Entry* entry);
// The commands that give a field of this hash its value and deadline again. Empty if it is missing.
std::string field_commands(const store::Entry& entry, Bytes name);
// Of a stream, all that sites agree on beside its entries: its groups, their positions, and the
// consumer of each pending entry that exists. Empty for other types.
std::string groups_text(const store::Entry& entry);

inline values::StreamId stream_id_in(Bytes text) {
  return values::parse_stream_id(text, 0).value_or(values::StreamId());
}

}  // namespace banyan::active
