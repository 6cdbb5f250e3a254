// What the handlers for vector sets share: the set of a key, and the vector in a command.
//
// Threads   See Call.
#pragma once

#include "commands/call.h"
#include "data/values/opaque_body.h"

namespace banyan::vector_commands {

using vector_sets::Element;
using vector_sets::Form;
using vector_sets::VectorSet;

// Completes an entry of a command table.
constexpr commands::CommandSpec on_vector_set(commands::CommandSpec spec) {
  using enum commands::KeyFlag;
  spec.group = commands::Group::vector_set;
  spec.keys = {commands::key_at(
      1, has(spec.flags, commands::Flag::write) ? rw | access | update : ro | access)};
  return spec;
}

// Returns null if the key is missing.
Result<const VectorSet*> find_set(commands::Call& call);

// Reads FP32 or VALUES and the vector, and moves `at` behind them.
Result<std::vector<float>> read_vector(const commands::Call& call, std::size_t& at);
// Returns the stored form of a vector that has the dimension of the set.
Result<std::string> store_checked(const commands::Call& call, const Form& form,
                                  std::vector<float> vector);
// The error is "invalid" and the name of the option, which is the word before.
Result<std::size_t> read_option(const commands::Call& call, std::size_t at, std::int64_t least,
                                std::int64_t most);
inline constexpr std::int64_t kWidthMax = 1'000'000;

std::unexpected<Error> wrong_dimension(std::size_t given, const Form& form);
std::unexpected<Error> wrong_input_dimension(std::size_t given, const Form& form);
std::unexpected<Error> wrong_word_count(const commands::Call& call);

inline double score_of(float distance) { return 1 - double{distance} / 2; }

}  // namespace banyan::vector_commands
