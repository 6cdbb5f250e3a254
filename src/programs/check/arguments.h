// The arguments of banyan-check, under each of its names.
//
// Threads   None; values.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "options/table.h"

namespace banyan::check {

struct Arguments {
  enum class What : std::uint8_t { rdb, aof, version };
  What what = What::rdb;
  std::string program;  // as it was called, without its folder
  std::string file;
  bool fix = false;
  bool json = false;                        // rdb
  std::optional<std::int64_t> truncate_to;  // aof: in place
  std::optional<std::int64_t> until;        // aof: a copy, in the directory `to`
  std::string to;
};

// Returns the declaration from which the help text and the man page are made. `program` is the name
// by which the program was called.
options::Program describe_program(Bytes program = "banyan-check");

// arguments[0] is the name of the program. The error is what to print.
Result<Arguments> parse_arguments(std::span<const std::string> arguments);

}  // namespace banyan::check
