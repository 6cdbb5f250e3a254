// The options with which a series is created or altered.
//
// As in RedisTimeSeries, each option may stand anywhere, even among the labels, and unknown words
// are passed over.
//
// Threads   None; pure functions.
#pragma once

#include "commands/time_series/access.h"

namespace banyan::series_commands {

// `words` are those after the arguments that the command requires.
class OptionWords {
 public:
  OptionWords(Bytes command, time_series::Words words);

  // Returns the words after an option that comes before the labels.
  std::optional<time_series::Words> after(Bytes name) const;
  bool has_labels() const { return labels_at_ < words_.size(); }
  Result<std::string> packed_labels() const;
  // Returns `options` with the changes that the words ask for.
  Result<Options> applied_to(Options options) const;
  Result<std::optional<config::DuplicatePolicy>> on_duplicate() const;
  Result<Series> make_series(const Options& defaults) const;

 private:
  std::size_t find(Bytes name) const;

  const Bytes command_;
  const time_series::Words words_;
  const std::size_t labels_at_;
};

}  // namespace banyan::series_commands
