// Data: the keys of a site, as the merge reads and changes them. Block: collects the commands that
// the merge runs for one entry of the log.
//
// Threads   The caller is alone on the node.
#pragma once

#include <map>

#include "data/persist/owned_entry.h"
#include "data/store/keyspace.h"
#include "data/values/stream_id.h"
#include "data/vector_sets/form.h"
#include "protocols/active/edit.h"

namespace banyan::values {
class StreamValue;
}

namespace banyan::active {

struct Conflict {
  enum class Kind : std::uint8_t { value, type, increment, pop, uncertain };
  static constexpr std::size_t kKinds = 5, kLostBytesMax = 128;

  Conflict(Kind its_kind, unsigned number, Bytes name, Edit::Cell loss = {}, Bytes author = {})
      : kind(its_kind),
        database(number),
        key(name),
        cell(loss.name),
        lost(loss.value.substr(0, kLostBytesMax)),
        site(author) {}

  Kind kind;
  unsigned database;
  std::string key, cell, lost;
  std::string site;  // the site that wrote the lost value
};

class Data {
 public:
  // Runs a command without logging it, and without expiring any key. Returns false if the command
  // replies with an error.
  virtual bool run(unsigned database, std::span<const Bytes> words) = 0;
  // The same, but appends to `logged` what the log would get if a client had sent the command.
  virtual bool write(unsigned database, std::span<const Bytes> words, std::string& logged) = 0;
  // Appends one transaction to the log. It must be passed to Site::read() before this returns.
  virtual void log(unsigned first_database, Bytes commands, unsigned last_database) = 0;
  // Adds a key that does not exist, without logging it.
  virtual void insert(unsigned database, persist::OwnedEntry entry) = 0;
  virtual store::Keyspace& keyspace() = 0;
  virtual UnixMs now() const = 0;
  virtual void on_conflict(Conflict conflict) = 0;
  // Keeps a value that is being given up, as commands, in a file for the administrator. The file is
  // written before anything more is logged.
  virtual void set_aside(unsigned database, Bytes commands) = 0;
  virtual std::map<std::string, std::string> libraries() const = 0;  // their texts, by name
  virtual std::map<unsigned, std::string> catalogs() const = 0;      // of indexes, by database

  // Also returns a key whose expiry time has passed.
  const store::Entry* find(unsigned database, Bytes key);
  const values::StreamValue* find_stream(unsigned database, Bytes key);
  void write_note(Note kind, Bytes content);  // as a transaction of its own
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
  bool empty() const { return commands_.empty(); }
  // Runs a command, and logs it if it succeeds.
  bool run(unsigned database, std::span<const Bytes> words);
  bool run(unsigned database, std::initializer_list<Bytes> words) {
    return run(database, std::span(words.begin(), words.size()));
  }
  // Runs all of these commands, and logs them with their notes.
  void run_all(unsigned database, Bytes commands);
  // Does nothing if the key already has this deadline.
  void set_deadline(unsigned database, Bytes key, UnixMs deadline);
  void note(unsigned database, Note kind, Bytes content);
  // Logs commands that have already run, or need not run. `last_database` is the database that is
  // selected at their end.
  void add(unsigned database, Bytes commands, unsigned last_database);
  void add(Block& other);

  // Runs the writes that this site makes in response to the outcome of a merge, each in its
  // database. They follow that outcome in the same transaction.
  void run_own(std::span<const std::pair<unsigned, std::string>> writes);

  void commit();

 private:
  void select(unsigned database);

  Data& data_;
  std::string commands_;
  unsigned first_database_ = 0, last_database_ = 0;
};

// Like persist::append_as_commands(), but gives a vector set cell by cell.
void append_as_cells(std::string& commands, const store::Entry& entry);
// Returns the commands that give a key the value of `entry`, whatever it held before. If `entry` is
// null, they delete the key.
std::string whole_commands(Bytes key, const store::Entry* entry);
// Describes what sites must agree on in a stream besides its entries: its groups, their positions,
// and the consumer of each pending entry. The digests of ACTIVE VERIFY omit the deleted entries.
std::string groups_text(const store::Entry& entry, bool has_deleted = false);

// For vector sets: the form in the value of a cell, and a put that returns the removals it has
// cost.
vector_sets::Form form_in(Bytes value);
std::string put_element(unsigned database, Bytes key, const Edit::Cell& cell, Block& out);

inline std::string id_text(values::StreamId id) {
  return std::string(values::StreamIdText(id).text());
}
inline values::StreamId stream_id_in(Bytes text) {
  return values::parse_stream_id(text, 0).value_or(values::StreamId());
}

}  // namespace banyan::active
