// The options with which a series is created or altered.
//
// The options come in any order before LABELS, and unknown words there are passed over. The words
// after LABELS are labels, except for the two options that client libraries append to them: IGNORE,
// which with its numbers cannot be taken for pairs, and then ON_DUPLICATE in capitals.
//
// RedisTimeSeries and Banyan 0.5 look for each option among the labels too. A replayed command is
// read in that way, because it may come from them, and we log only what means the same to both.
//
// Threads   None; pure functions.
#pragma once

#include "commands/time_series/access.h"

namespace banyan::series_commands {

class OptionWords {
 public:
  // `first` is the position after the arguments that the command requires.
  OptionWords(const Call& call, std::size_t first);

  // Returns the words after an option that comes before the labels.
  std::optional<time_series::Words> after(Bytes name) const;
  bool has_labels() const { return labels_at_ < words_.size(); }
  // Whether a word after LABELS is the name of an option.
  bool has_ambiguous_labels() const;
  Result<std::string> packed_labels() const;
  // Returns `options` with the changes that the words ask for.
  Result<Options> applied_to(Options options) const;
  Result<std::optional<config::DuplicatePolicy>> on_duplicate() const;
  Result<Series> make_series(const Options& defaults) const;

 private:
  std::size_t find(Bytes name) const;
  std::size_t find_end_of_labels() const;

  const Bytes command_;
  const time_series::Words words_;
  const bool is_replayed_;
  std::size_t labels_at_ = SIZE_MAX, labels_end_ = SIZE_MAX;
};

}  // namespace banyan::series_commands
