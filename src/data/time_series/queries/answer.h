// Answer: sorts the findings of a LabelQuery, reduces their groups and writes the reply, in slices.
// A server uses it for its own findings, and a coordinator for those of all shards.
//
// Invariants   The reply does not depend on the order in which the findings are added. A series
//              that is added twice counts once.
// Threads      None.
#pragma once

#include <deque>

#include "data/time_series/queries/findings.h"

namespace banyan::time_series {

// Writes all labels of a series, as a map in RESP3 and as an array of pairs in RESP2.
void write_labels(resp::ReplyWriter& reply, const Identity& series);

class Answer {
 public:
  // The query must outlive the object.
  Answer(const LabelQuery& query, resp::Protocol protocol);

  void add(Finding finding);
  // Call it after the last add(), until it returns true.
  bool advance(std::int64_t& work);
  void write(resp::ReplyWriter& reply) { pass_on(output_, reply); }
  std::size_t memory_bytes() const { return held_bytes_ + rows_.capacity() + output_.size(); }

 private:
  struct Item : Finding {
    Bytes name = {}, group = {};
  };
  // The rows of a member of a group that have not been reduced yet.
  struct Rest {
    Bytes rows;
    std::size_t member;
  };

  Item& take_first();
  void release(Item& item);
  void write_series(Item& item);
  void take_member();
  void reduce_row(std::int64_t& work);
  void write_group();
  void write_head(const Identity& series, std::size_t resp3_parts);
  void write_list(Bytes name, std::span<const Bytes> items);
  void begin_rows();
  bool is_resp3() const { return reply_.protocol() == resp::Protocol::resp3; }

  const LabelQuery& query_;
  resp::Output output_;
  resp::ReplyWriter reply_;
  const resp::ReplyWriter::Deferred all_;
  std::size_t written_ = 0, held_bytes_ = 0;

  std::deque<Item> items_;
  std::vector<Item*> heap_;  // has the first group and name at its top
  std::vector<Item*> members_;
  std::vector<Rest> rests_;  // a heap with the next timestamp at its top
  std::string rows_;         // of the present series or group
  Bytes unwritten_;
};

}  // namespace banyan::time_series
