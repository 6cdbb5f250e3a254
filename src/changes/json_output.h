// JsonOutput: changes as JSON, one in each line.
//
//   {"snapshot":"begin"}                                        forget what you have
//   {"db":0,"key":"k","type":"hash","expires_at":1767225600000,"value":[["field","value"]]}
//   {"library":"#!lua name=mine\n..."}
//   {"snapshot":"end","offset":4711}
//   {"offset":4745,"db":0,"command":["SET","k","v"]}
//   {"offset":4901,"transaction":[{"db":0,"command":["INCR","k"]},...]}
//
// A line with a key may also follow the snapshot, with an offset if it stands for a change:
//
//   {"offset":4790,"db":0,"key":"k","type":"none","value":null}    the key is gone
//
// If all shards of the source are followed, each line begins with "shard", and the beginning of a
// snapshot names the "slots" that it replaces.
//
// Values are those of programs/check/rdb_json.h. The progress stands in a file of its own, which is
// written when all before it is on disk. A second file, with ".open" behind that name, exists while
// there may be lines beyond the progress.
//
// Threads   The loop's; writing runs beside it (Loop::offload).
#pragma once

#include <memory>
#include <string>

#include "changes/lines.h"
#include "changes/output.h"
#include "json/writer.h"

namespace banyan::changes {

class JsonOutput final : public Output {
 public:
  // `position_path`: empty for none, so that each run begins with a snapshot.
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
  // What is being written; of the background thread meanwhile.
  struct Batch {
    Lines lines;
    std::optional<Progress> before, after;  // to be noted before and after the lines
    Result<> outcome;
  };

  void write_beginning(const Part& part);
  // `key`: what the line is about; nullopt if it concerns all keys.
  void write_line(const json::Item& line, std::optional<Bytes> key = {});
  void end_line(std::optional<Bytes> key);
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
  bool is_marked_open_ = false;     // of the background thread while a batch is under way
};

std::string json_line(const Change& change, Bytes shard = {});
std::string value_line(Bytes shard, const Key& key, const Held& held,
                       std::optional<std::int64_t> offset);

}  // namespace banyan::changes
