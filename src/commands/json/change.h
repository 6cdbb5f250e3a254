// Change: what one command does to the documents of its keys, one key after the other.
//
// How it works A handler first locates its targets and checks everything that can fail, and only
//              then makes its edits. Each edit is logged as a command with a static path. RedisJSON
//              and valkey-json understand those alike, although they differ in filters, arithmetic
//              and several commands. A replica thus never repeats a search either.
//              Each edit repeats the key and a path, so many edits can be far longer than what they
//              change. They are then taken back, and one JSON.SET is logged in their place. It sets
//              the *scope*, which is the innermost value that contains all edits.
// Invariants   The first edit invalidates the values of all matches; current() finds them again.
// Threads      See Call.
// Failure      The edits cannot fail, so a command that fails has changed nothing.
#pragma once

#include "commands/json/allowance.h"
#include "data/documents/editor.h"

namespace banyan::json_commands {

class Change {
 public:
  explicit Change(Call& call)
      : call_(call), allowance_(call), editor_(call.db.context().limits.table_secret) {}

  // Fails if the key has another type. After an edit, call finish() before opening another key.
  Result<> open(std::size_t key = 0);
  Allowance& allowance() { return allowance_; }
  // Locates the matches in the open document, which must exist.
  Result<Matches> locate(const Path& path);
  // Opens the key, which must exist, and locates the matches. Those of another kind get a value
  // that refers to nothing. A legacy path instead leaves them out, and must have a match.
  Result<Matches> open_targets(const Path& path, Kind kind);

  // These refer to nothing if the key or the location does not exist.
  Value root() const { return place_ ? DocumentBody::of(place_.entry()->body()) : Value(); }
  Value current(const Match& match) const {
    return progress_.edits > 0 && match.value ? value_at(root(), match.location()) : match.value;
  }

  bool has_expiry() const { return place_ && place_.entry()->has_expiry(); }
  // Returns whether a value with this many levels fits in the place of the match.
  bool fits(const Match& match, std::size_t levels) const {
    if (levels == 0) return true;
    for (json_path::Trail at = match.trail; !at.is_root(); at = at.parent()) ++levels;
    return levels <= depth_max(call_);
  }
  // Checks that the document may gain and lose these amounts of text.
  Result<> check_size(std::size_t added, std::size_t removed = 0) const;
  // Checks that it may gain this much text at each of a number of places.
  Result<> claim_growth(std::size_t bytes, std::size_t places);

  // Logs the command instead of its edits, except on an active site, which merges single edits.
  void log_as_received() { logs_ &= call_.db.context().site != nullptr; }

  // Creates the key if necessary, and keeps its expiry. `text` is that of the document, if known.
  void set_root(Document document, Bytes text = {});
  void erase_key();
  void replace(Bytes location, Value by);
  // Replaces the value, but logs this command with the location and its own last argument.
  void update(Bytes location, Value by);
  void add_member(Bytes object, Value name, Value value);
  void remove(Bytes location);
  // `count` is the present length of the array.
  void insert(Bytes array, std::size_t count, std::size_t position,
              std::span<const Document> elements);
  void keep_range(Bytes array, std::size_t count, std::size_t begin, std::size_t end);

  // Ends the edits of the open key. If there was one, this raises the event that many times.
  void finish(Bytes event, std::size_t times = 1);

 private:
  // What has happened to the open key.
  struct Progress {
    std::size_t edits = 0;
    Location scope = {};  // this and `log_start` are set by the first edit
    commands::Effects::Mark log_start = {};
    bool logs_scope = false;  // instead of the edits
  };

  template <class Edit>
  void edit(Bytes location, const Edit& make);
  void count_edit(Bytes location);
  void dispose_of_leftovers();
  bool logs_edits() const { return logs_ && !progress_.logs_scope; }
  bool logs_for_valkey() const;
  bool is_log_longer_than(Value value) const;
  // For an edit that valkey-json would misread.
  void log_whole();
  void log_assignment(Bytes location, Value value, Bytes text = {});
  void log(Bytes command, Bytes location, std::span<const std::string> more = {});
  void log_value(Bytes location, Value value, Bytes text = {});

  Call& call_;
  Allowance allowance_;
  const store::Key* key_ = nullptr;
  commands::Database::Place place_;
  documents::Editor editor_;
  std::size_t counted_bytes_ = 0;  // of those that were left to a snapshot
  bool logs_ = call_.effects().wanted();
  Progress progress_;
};

// Replies with a number for each target, or for a legacy path with that of the last one.
using Counts = std::vector<std::optional<std::size_t>>;
void reply_counts(Call& call, const Path& path, const Counts& counts);

}  // namespace banyan::json_commands
