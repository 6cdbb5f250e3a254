// Change: what one command does to the document of one key.
//
// How it works A handler first locates its targets and checks everything that can fail, and only
//              then makes its edits. Each edit is logged as a command with a static path. RedisJSON
//              and valkey-json understand those alike, although they differ in filters, arithmetic
//              and several commands. A replica thus never repeats a search either.
// Invariants   The first edit invalidates the values of all matches; current() finds them again.
// Threads      See Call.
// Failure      The edits cannot fail, so a command that fails has changed nothing.
#pragma once

#include "commands/json/arguments.h"
#include "data/documents/editor.h"

namespace banyan::json_commands {

class Change {
 public:
  explicit Change(Call& call, std::size_t key = 0)
      : call_(call), key_(call.key(key)), editor_(call.db.context().limits.table_secret) {}

  // Fails if the key has another type.
  Result<> open();
  // Opens the key, which must exist, and locates the matches. Those of another kind get a value
  // that refers to nothing. A legacy path instead leaves them out, and must have a match.
  Result<Matches> open_targets(const Path& path, Kind kind);

  // These refer to nothing if the key or the location does not exist.
  Value root() const { return place_ ? DocumentBody::of(place_.entry()->body()) : Value(); }
  Value current(const Match& match) const {
    return has_edited_ && match.value ? value_at(root(), match.location) : match.value;
  }

  bool has_expiry() const { return place_ && place_.entry()->has_expiry(); }
  // Returns whether a value with this many levels fits at the location.
  bool fits(Bytes location, std::size_t levels) const {
    return levels == 0 || documents::step_count(location) + levels <= depth_max(call_);
  }
  // Checks that the document may gain and lose these amounts of text.
  Result<> check_size(std::size_t added, std::size_t removed = 0) const;

  // Logs the command instead of its edits, except on an active site, which merges single edits.
  void log_as_received() { logs_edits_ &= call_.db.context().site != nullptr; }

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

  // Raises the event if there was an edit, and returns whether there was one.
  bool finish(Bytes event);

 private:
  template <class Edit>
  void edit(const Edit& make);
  void dispose_of_leftovers();
  bool logs_for_valkey() const;
  // Stops logging edits, for one that valkey-json would misread. finish() then logs the document.
  void log_whole() {
    logs_edits_ = false;
    logs_whole_ = true;
  }
  void log(Bytes command, Bytes location, std::span<const std::string> more = {});
  void log_value(Bytes location, Value value, Bytes text = {});

  Call& call_;
  const store::Key& key_;
  commands::Database::Place place_;
  documents::Editor editor_;
  std::size_t counted_bytes_ = 0;  // of those that were left to a snapshot
  bool logs_edits_ = call_.effects().wanted();
  bool has_edited_ = false, logs_whole_ = false;
};

// Replies with a number for each target, or for a legacy path with that of the last one.
using Counts = std::vector<std::optional<std::size_t>>;
void reply_counts(Call& call, const Path& path, const Counts& counts);

}  // namespace banyan::json_commands
