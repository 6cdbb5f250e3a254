#include "data/time_series/series.h"

#include <cmath>
#include <cstring>
#include <limits>

#include "base/check.h"
#include "base/number.h"
#include "data/time_series/cursor.h"
#include "json/writer.h"

namespace banyan::time_series {
namespace {

// Returns the value that a timestamp keeps, or nullopt if the policy refuses the new one.
std::optional<double> resolve(DuplicatePolicy policy, double old, double given) {
  const bool computes = policy >= DuplicatePolicy::min;
  if (policy == DuplicatePolicy::block || (computes && std::isnan(old) != std::isnan(given)))
    return std::nullopt;
  if (std::isnan(old) || std::isnan(given)) return std::isnan(given) ? old : given;
  if (policy == DuplicatePolicy::sum) return old + given;
  const bool keeps_old = policy == DuplicatePolicy::first ||
                         (policy == DuplicatePolicy::min && old < given) ||
                         (policy == DuplicatePolicy::max && old > given);
  return keeps_old ? old : given;
}

// Processors differ in the bits of a NaN that they compute.
double with_plain_nan(double value) {
  return std::isnan(value) ? std::numeric_limits<double>::quiet_NaN() : value;
}

}  // namespace

Shared<IdentityBlock> IdentityBlock::make(Bytes packed) {
  CHECK(packed.size() <= UINT32_MAX);
  void* const memory = std::malloc(sizeof(IdentityBlock) + packed.size());
  CHECK(memory != nullptr);
  auto* const block = new (memory) IdentityBlock{1, static_cast<std::uint32_t>(packed.size())};
  std::memcpy(reinterpret_cast<char*>(block + 1), packed.data(), packed.size());
  return Shared<IdentityBlock>(block);
}

void IdentityBlock::destroy(IdentityBlock* block) { std::free(block); }

void Series::set_identity(Bytes name, Bytes packed_labels) {
  CHECK(postings_ == nullptr);
  std::string packed;
  Identity::append_text(packed, name);
  block_ = IdentityBlock::make(packed.append(packed_labels));
}

void Series::set_name(Bytes name) {
  if (!block_ || name != identity().name()) set_identity(name, identity().packed_labels());
}

void Series::set_labels(Bytes packed_labels) { set_identity(identity().name(), packed_labels); }

// A large chunk leaves room for its header, so that the allocator need not round it up.
ChunkLimit Series::chunk_limit() const {
  constexpr std::uint32_t kLargeBytes = 1024;
  const std::uint32_t bytes = options.chunk_bytes;
  if (options.is_uncompressed)
    return {.samples = std::clamp<std::uint32_t>(bytes / sizeof(Sample), 1, kChunkSamplesMax)};
  return {.bits = 8 * (bytes < kLargeBytes ? bytes : bytes - kChunkOverhead)};
}

Added Series::add(Sample sample, DuplicatePolicy policy) {
  sample.value = with_plain_nan(sample.value);
  if (!samples_.empty()) {
    const Sample last = samples_.last();
    if (policy == DuplicatePolicy::last && sample.time >= last.time &&
        sample.time - last.time <= options.ignored_interval &&
        std::fabs(sample.value - last.value) <= options.ignored_difference)
      return Added::ignored;
    if (sample.time <= last.time) return add_late(sample, policy);
  }
  if (samples_.append(sample, chunk_limit()) && options.retention != 0) {
    const std::size_t bytes = samples_.memory_bytes();
    samples_.drop_chunks_before(horizon());
    leave_to_readers(bytes);
  }
  return Added::appended;
}

Added Series::add_late(Sample sample, DuplicatePolicy policy) {
  if (sample.time < horizon()) return Added::expired;
  const std::size_t number = samples_.find_chunk(sample.time);
  const ChunkPlace place(samples_.chunk(number), sample.time);
  const bool is_taken = place.is_taken();
  if (is_taken) {
    const std::optional<double> value = resolve(policy, place.value(), sample.value);
    if (!value) return Added::refused;
    sample.value = with_plain_nan(*value);
    if (std::bit_cast<std::uint64_t>(sample.value) == std::bit_cast<std::uint64_t>(place.value()))
      return Added::kept;
  }
  samples_.replace_chunk(number, place.with_value(sample.value), chunk_limit());
  return is_taken ? Added::replaced : Added::inserted;
}

std::size_t Series::erase(Timestamp from, Timestamp to) {
  const std::size_t bytes = samples_.memory_bytes();
  const std::size_t count = samples_.erase(from, to);
  leave_to_readers(bytes);
  return count;
}

// The readers hold the chunks by themselves, so the loan only accounts for the memory.
void Series::leave_to_readers(std::size_t bytes_before) {
  if (loan() != nullptr && bytes_before > samples_.memory_bytes())
    loan()->keep_value([] {}, bytes_before - samples_.memory_bytes());
}

Links& Series::links_to_change() {
  if (links_ == nullptr) links_ = std::make_unique<Links>();
  return *links_;
}

Series Series::copy() const {
  Series other;
  other.options = options;
  other.samples_ = samples_.deep_copy();
  other.block_ = IdentityBlock::make(identity().packed());
  if (links_ != nullptr) other.links_to_change() = *links_;
  return other;
}

std::uint64_t Series::defragment(BlockMover& mover, std::uint64_t cursor) {
  if (cursor == 0) block_.offer(mover);
  return samples_.defragment(mover, cursor);
}

std::size_t Series::memory_bytes() const {
  std::size_t bytes = sizeof(Series) + samples_.memory_bytes() + sizeof(IdentityBlock) +
                      identity().packed().size() + identity().label_count() * sizeof(Posting);
  if (links_ == nullptr) return bytes;
  for (const Rule& rule : links_->rules) bytes += sizeof rule + rule.destination.size();
  return bytes + sizeof(Links) + (links_->source ? links_->source->size() : 0);
}

std::shared_ptr<encodings::Loan> Series::share_with(Series& reader) {
  reader.options = options;
  reader.samples_ = samples_;
  reader.block_ = block_;
  if (links_ != nullptr) reader.links_to_change() = *links_;
  encodings::Loan::begin(loan_);
  return loan_;
}

void Series::write_json(json::Writer& out) const {
  const auto write_labels = [this](json::Writer& to) {
    to.begin_array();
    identity().for_each_label(
        [&to](const Label& each) { to.array({json::bytes(each.name), json::bytes(each.value)}); });
    to.end_array();
  };
  const auto write_rule = [](json::Writer& to, const Rule& rule) {
    to.object({{"destination", json::bytes(rule.destination)},
               {"aggregator", name_of(rule.gathered.aggregator)},
               {"bucket_ms", rule.duration},
               {"alignment", rule.alignment}});
  };
  const auto write_samples = [this](json::Writer& to) {
    to.begin_array();
    Cursor cursor(samples_, {.from = horizon()});
    for (std::span<Sample> some = cursor.next(); !some.empty(); some = cursor.next())
      for (const Sample& each : some)
        to.array({each.time, std::isnan(each.value) ? "nan" : format_double(each.value)});
    to.end_array();
  };
  const std::vector<Rule> none;
  out.object({{"retention_ms", options.retention},
              {"labels", write_labels},
              {"rules", json::list(links_ != nullptr ? links_->rules : none, write_rule)},
              {"samples", write_samples}});
}

}  // namespace banyan::time_series
