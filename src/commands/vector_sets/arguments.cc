#include "commands/vector_sets/arguments.h"

#include <fmt/core.h>

#include <cfloat>
#include <cmath>

namespace banyan::vector_commands {

using commands::Call;

Result<const VectorSet*> find_set(Call& call) {
  TRY(const store::Entry* entry, call.db.find(call.key(), values::Type::vector_set));
  return entry == nullptr ? nullptr : &values::VectorSetBody::of(entry->body());
}

Result<std::vector<float>> read_vector(const Call& call, std::size_t& at) {
  const auto invalid = [] { return fail("invalid vector specification"); };
  if (at + 2 > call.size()) return invalid();
  std::vector<float> vector;
  if (const Bytes blob = call.arg(at + 1); call.is(at, "FP32")) {
    const std::size_t count = blob.size() / sizeof(float);
    if (blob.size() % sizeof(float) != 0 || count == 0 || count > vector_sets::kDimensionMax)
      return invalid();
    vector.resize(count);
    std::memcpy(vector.data(), blob.data(), blob.size());
    at += 2;
    return vector;
  }
  const std::int64_t count = parse_int(call.arg(at + 1)).value_or(0);
  if (!call.is(at, "VALUES") || count < 1 || count > vector_sets::kDimensionMax ||
      std::cmp_greater(count, call.size() - at - 2))
    return invalid();
  for (at += 2; std::ssize(vector) < count; ++at) {
    const std::optional<double> number = parse_double(call.arg(at));
    if (!number) return invalid();
    vector.push_back(
        static_cast<float>(std::abs(*number) <= FLT_MAX ? *number : *number * HUGE_VAL));
  }
  return vector;
}

// Redis accepts such vectors, so a replica must too.
Result<std::string> store_checked(const Call& call, const Form& form, std::vector<float> vector) {
  std::string stored = form.store(std::move(vector));
  if (!std::isfinite(vector_sets::scale_of(stored).length) && !call.is_replayed())
    return fail(
        "the vector contains NaN or infinity, or its squared length exceeds a 32-bit float");
  return stored;
}

Result<std::size_t> read_option(const Call& call, std::size_t at, std::int64_t least,
                                std::int64_t most) {
  const std::optional<std::int64_t> number = parse_int(call.arg(at));
  if (!number || *number < least || *number > most)
    return fail("invalid " + upper(call.arg(at - 1)));
  return static_cast<std::size_t>(*number);
}

std::unexpected<Error> wrong_dimension(std::size_t given, const Form& form) {
  return fail(
      fmt::format("Vector dimension mismatch - got {} but set has {}", given, form.dimension));
}

std::unexpected<Error> wrong_input_dimension(std::size_t given, const Form& form) {
  return fail(
      fmt::format("Input dimension mismatch for projection - got {} but projection expects {}",
                  given, form.input_dimension));
}

std::unexpected<Error> wrong_word_count(const Call& call) {
  return fail(fmt::format("wrong number of arguments for '{}' command", call.spec.name));
}

}  // namespace banyan::vector_commands
