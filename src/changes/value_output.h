// ValueOutput: JSON lines that say what a key holds after a change, instead of the command.
//
//   {"offset":4745,"db":0,"key":"k","type":"string","value":"v"}
//   {"offset":4790,"db":0,"key":"k","type":"none","value":null}    it is gone
//   {"offset":4801,"db":0,"command":["FLUSHALL"]}                  what has no keys
//
// How it works  Changes wait as keys. When they are to leave, the primary is asked for the values,
//               and these become lines of a JsonOutput, a piece at a time.
// Invariants    The last line of a key has its last value: each change leads to a question that
//               follows it. Of the changes of a key that wait together, only the last has a line.
//               What waits when a snapshot begins is dropped: the snapshot has it.
// Threads       The loop's.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>

#include "changes/filter.h"
#include "changes/json_output.h"
#include "changes/value_reader.h"

namespace banyan::changes {

class ValueOutput final : public Output {
 public:
  ValueOutput(Loop& loop, OutputOwner& owner, client::Login login, Filter filter,
              std::unique_ptr<JsonOutput> lines)
      : owner_(owner),
        filter_(std::move(filter)),
        lines_(std::move(lines)),
        reader_(loop, owner, std::move(login)) {}

  void start(Found found) override { lines_->start(std::move(found)); }
  void begin_snapshot() override;
  void add_key(std::int64_t database, const persist::RdbKey& key, int version) override {
    lines_->add_key(database, key, version);
  }
  void add_function(Bytes code) override { lines_->add_function(code); }
  void end_snapshot(const StreamPosition& at) override { lines_->end_snapshot(at); }
  void add(const Change& change) override;
  std::size_t size() const override { return lines_->size() + waiting_bytes_; }
  void send(const std::optional<StreamPosition>& position, bool noted, Task done) override;

 private:
  struct Waiting {
    std::int64_t offset = 0;
    KeyIn<std::string> key{};
    std::string line{};  // of a command without keys; else empty
  };

  void add_key_change(std::int64_t offset, const KeyIn<Bytes>& key);
  void go_on();
  void pass_commands();
  void on_values(const std::vector<ValueReader::Held>& values);

  OutputOwner& owner_;
  const Filter filter_;
  const std::unique_ptr<JsonOutput> lines_;
  ValueReader reader_;
  std::list<Waiting> waiting_;
  std::map<KeyIn<Bytes>, std::list<Waiting>::iterator> places_;  // of keys in it
  std::size_t waiting_bytes_ = 0;

  std::list<Waiting> leaving_;
  std::optional<StreamPosition> position_;  // behind it
  bool is_noted_ = false;
  Task done_;
  std::size_t piece_ = 16;  // keys that are asked for at once
};

// For tests. `held` is what the primary has said.
std::string value_line(std::int64_t offset, const KeyIn<std::string>& key,
                       const ValueReader::Held& held);

}  // namespace banyan::changes
