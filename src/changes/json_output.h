// JsonOutput: changes as JSON, one in each line.
//
//   {"snapshot":"begin"}                                        forget what you have
//   {"db":0,"key":"k","type":"hash","expires_at":1767225600000,"value":[["field","value"]]}
//   {"library":"#!lua name=mine\n..."}
//   {"snapshot":"end","offset":4711}
//   {"offset":4745,"db":0,"command":["SET","k","v"]}
//   {"offset":4901,"transaction":[{"db":0,"command":["INCR","k"]},...]}
//
// or what is added as lines of their own (changes/value_output.h).
//
// Values are those of programs/check/rdb_json.h. The position stands in a file of its own, which is
// written when all before it is on disk.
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
  void begin_snapshot() override;
  void add_key(std::int64_t database, const persist::RdbKey& key, int version) override;
  void add_function(Bytes code) override;
  void end_snapshot(const StreamPosition& at) override;
  void add(const Change& change) override;
  // `key`: what the line is about; it may be empty.
  void add_line(Bytes line, Bytes key = {});
  std::size_t size() const override { return lines_.text.size(); }
  void send(const std::optional<StreamPosition>& position, bool noted, Task done) override;

 private:
  // What is being written; of the background thread meanwhile.
  struct Batch {
    Lines lines;
    std::optional<StreamPosition> position;  // to be noted
    bool forgets_position = false;
    Result<> outcome;
  };

  void write_line(const json::Item& line, Bytes key = {});
  void end_line(Bytes key);
  Result<> write(Batch& batch);
  void try_to_send(const std::shared_ptr<Batch>& batch, Task done);

  Env& env_;
  OutputOwner& owner_;
  const std::unique_ptr<LineWriter> writer_;
  const std::string position_path_;
  Lines lines_;
  bool has_new_snapshot_ = false;
};

std::string json_line(const Change& change);

}  // namespace banyan::changes
