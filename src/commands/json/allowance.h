// Allowance: keeps what one JSON write allocates and logs in proportion to its input.
//
// Vocabulary   The *input* of a command is its arguments and the text of the documents that it
//              opens. The *spare memory* is what a command may take beyond its arguments, once for
//              its matches and once for the values that it repeats: a quarter of maxmemory, but at
//              least 32 MiB. Admission does not protect that memory, because the command is short.
// Invariants   Only clients have limits. A write that another server has made is never refused.
// Threads      See Call.
// Failure      The errors tell the client to change fewer values at a time.
#pragma once

#include <set>

#include "commands/json/arguments.h"

namespace banyan::json_commands {

class Allowance {
 public:
  explicit Allowance(const Call& call);

  void count_document(Bytes key, Value root);
  // The trails of the matches are valid as long as this object.
  Result<Matches> locate(Selector& selector, Selector::Rest segments);
  // Counts text that the command is going to store, in equal parts at this many places.
  Result<> claim_text(std::size_t bytes, std::size_t places);

  // What each target of a command makes an active site log, apart from its location.
  struct Edits {
    std::size_t count = 1;
    std::size_t bytes = 0;  // of all their keys and values
  };
  // Other servers log a changed value instead of too many edits (change.h), but an active site
  // cannot, because the concurrent edits of other sites would be lost.
  Result<> claim_edits(const Matches& targets, Edits each);

 private:
  std::size_t input_bytes() const { return argument_bytes_ + document_bytes_; }
  std::size_t spare_bytes() const;

  const Call& call_;
  json_path::Trails trails_;
  std::set<Bytes> counted_keys_;
  std::size_t argument_bytes_ = 0, document_bytes_ = 0;
  std::size_t text_bytes_ = 0, repeated_bytes_ = 0, edit_bytes_ = 0;
};

}  // namespace banyan::json_commands
