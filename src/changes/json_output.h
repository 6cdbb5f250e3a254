// JsonOutput: writes changes as JSON, one change per line.
//
//   {"snapshot":"begin"}                                        forget what you have
//   {"db":0,"key":"k","type":"hash","expires_at":1767225600000,"value":[["field","value"]]}
//   {"library":"#!lua name=mine\n..."}
//   {"snapshot":"end","offset":4711}
//   {"offset":4745,"db":0,"command":["SET","k","v"]}
//   {"offset":4901,"transaction":[{"db":0,"command":["INCR","k"]},...]}
//
// A line with a key may also follow the snapshot. It has an offset if it represents a change:
//
//   {"offset":4790,"db":0,"key":"k","type":"none","value":null}    the key is gone
//
// If all shards of the source are followed, each line begins with "shard", and the beginning of a
// snapshot names the "slots" that it replaces.
//
// Values have the format of programs/check/rdb_json.h. The progress is stored in a separate file,
// which is written once all earlier lines are on disk. A second file, whose name has the suffix
// ".open", exists while there may be lines beyond the stored progress.
//
// Threads   The loop's thread. Writing runs in the background (Loop::offload).
#pragma once

#include <memory>
#include <string>

#include "changes/lines.h"
#include "changes/output.h"
#include "json/writer.h"

namespace banyan::changes {

class JsonOutput final : public Output {
 public:
  // If `position_path` is empty, no position is stored, so each run begins with a snapshot.
  JsonOutput(Env& env, OutputOwner& owner, std::unique_ptr<LineWriter> writer,
             std::string position_path);

  void start(Found found) override;
  void begin_snapshot(const Part& part, Bytes history) override;
  void add_key(Bytes shard, std::int64_t database, const persist::RdbKey& key,
               int version) override;
  void add_function(Bytes code) override;
  void end_snapshot(Bytes shard, const StreamPosition& at) override;
  void add(Bytes shard, const Change& change) override;
  void add_value(Bytes shard, const Key& key, const Held& held,
                 std::optional<std::int64_t> offset) override;
  void doubt(const Part& part, bool is_certain) override;

  bool is_server() const override { return false; }
  std::size_t size() const override { return lines_.text.size(); }
  void send(Progress progress, bool noted, Done done) override;
  void finish() override;

 private:
  // The data of one write. The background thread owns it while the write is in progress.
  struct Batch {
    Lines lines;
    std::optional<Progress> before, after;  // to be stored before and after the lines are written
    Result<> outcome;
  };

  void write_beginning(const Part& part);
  void write_ending(Bytes shard, const json::Item& line);
  // Writes a line that concerns all keys, and that has no offset.
  void write_general(Bytes kind, const json::Item& line);
  void write_key_line(const json::Item& line, std::int64_t database, Bytes key, bool is_deletion);
  // `key` is the key that the line is about, or nullopt if the line concerns all keys.
  void end_line(std::optional<Bytes> key, Bytes subject, bool is_deletion = false);
  Result<> write(Batch& batch);
  Result<> note(const Progress& progress);
  void try_to_send(const std::shared_ptr<Batch>& batch, Done done);
  std::string open_path() const { return position_path_ + ".open"; }

  Env& env_;
  OutputOwner& owner_;
  const std::unique_ptr<LineWriter> writer_;
  const std::string position_path_;
  Lines lines_;
  Progress noted_;
  bool has_lost_position_ = false;  // a snapshot has begun, and `noted_` is not in the file yet
  // The background thread owns this flag while a batch is in progress.
  bool is_marked_open_ = false;
};

std::string json_line(const Change& change, Bytes shard = {});
std::string value_line(Bytes shard, const Key& key, const Held& held,
                       std::optional<std::int64_t> offset);

}  // namespace banyan::changes
