// Combines sets and sorted sets that have been read from several servers, as one server would.
//
// Threads   These are pure functions.
// Failure   Wrong options get the errors of a server.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"

namespace banyan::proxy {

struct Combination {
  enum class Operation : std::uint8_t { unite, intersect, subtract };
  enum class Aggregate : std::uint8_t { sum, min, max, count };

  Operation operation = Operation::unite;
  bool is_sorted = false;
  bool is_count = false;  // the reply is the number of members
  bool with_scores = false;
  Aggregate aggregate = Aggregate::sum;
  std::vector<double> weights = {};  // one for each operand
  std::uint64_t limit = 0;           // of the count; 0 for none
};

// `name` is that of the command in lower case, and `options` are the words after its keys.
Result<Combination> parse_combination(Bytes name, std::size_t key_count,
                                      std::span<const Bytes> options);

struct ScoredMember {
  Bytes text;
  double score = 1;
};
using Operand = std::vector<ScoredMember>;

// Returns the members of a reply in either protocol. They point into the reply.
Operand parse_operand(Bytes reply, bool has_scores);
// Returns the encoded reply to the command.
std::string combine(const Combination& how, std::span<const Operand> operands, int protocol);

}  // namespace banyan::proxy
