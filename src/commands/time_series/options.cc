#include "commands/time_series/options.h"

#include <algorithm>

namespace banyan::series_commands {
namespace {

using time_series::Words;

std::optional<std::int64_t> first_integer(Words rest) {
  return rest.empty() ? std::nullopt : parse_int(rest[0]);
}

Result<> read_retention(Bytes, Words rest, Options& options) {
  const std::optional<std::int64_t> retention = first_integer(rest);
  if (!retention) return refuse("Couldn't parse RETENTION");
  if (*retention < 0) return fail(Errc::custom, "TSDB: Couldn't parse RETENTION");
  options.retention = *retention;
  return {};
}

Result<> read_chunk_size(Bytes, Words rest, Options& options) {
  const std::optional<std::int64_t> bytes = first_integer(rest);
  if (!bytes) return refuse("Couldn't parse CHUNK_SIZE");
  if (*bytes < config::kChunkBytesMin || *bytes > config::kChunkBytesMax || *bytes % 8 != 0)
    return refuse("CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]");
  options.chunk_bytes = static_cast<std::uint32_t>(*bytes);
  return {};
}

Result<> read_encoding(Bytes command, Words rest, Options& options) {
  if (rest.empty()) return wrong_word_count(command);
  const bool is_uncompressed = equals_ignoring_case(rest[0], "UNCOMPRESSED");
  if (!is_uncompressed && !equals_ignoring_case(rest[0], "COMPRESSED"))
    return refuse("unknown ENCODING parameter");
  options.is_uncompressed = is_uncompressed;
  return {};
}

template <bool kIsUncompressed>
Result<> read_bare_encoding(Bytes, Words, Options& options) {
  options.is_uncompressed = kIsUncompressed;
  return {};
}

Result<> read_policy(Bytes, Words rest, Options& options) {
  if (rest.empty()) return refuse("Couldn't parse DUPLICATE_POLICY");
  const auto policy = config::parse_duplicate_policy(rest[0]);
  if (!policy) return refuse("Unknown DUPLICATE_POLICY");
  options.on_duplicate = *policy;
  return {};
}

Result<> read_ignore(Bytes, Words rest, Options& options) {
  const std::optional<std::int64_t> interval = first_integer(rest);
  const std::optional<double> difference = rest.size() < 2 ? std::nullopt : parse_double(rest[1]);
  if (!interval || !difference) return refuse("Couldn't parse IGNORE");
  if (*interval < 0 || *difference < 0) return refuse("IGNORE arguments cannot be negative");
  options.ignored_interval = *interval;
  options.ignored_difference = *difference;
  return {};
}

struct OptionReader {
  Bytes name;
  Result<> (*read)(Bytes command, Words rest, Options& options);
};
constexpr OptionReader kOptionReaders[] = {{"RETENTION", read_retention},
                                           {"CHUNK_SIZE", read_chunk_size},
                                           {"UNCOMPRESSED", read_bare_encoding<true>},
                                           {"COMPRESSED", read_bare_encoding<false>},
                                           {"ENCODING", read_encoding},
                                           {"DUPLICATE_POLICY", read_policy},
                                           {"IGNORE", read_ignore}};

}  // namespace

OptionWords::OptionWords(const Call& call, std::size_t first)
    : command_(call.spec.name),
      words_(call.words.subspan(first)),
      is_replayed_(call.is_replayed()) {
  labels_at_ = find("LABELS");
  labels_end_ = is_replayed_ || !has_labels() ? words_.size() : find_end_of_labels();
}

std::size_t OptionWords::find(Bytes name) const {
  for (std::size_t at = 0; at < words_.size(); ++at) {
    const bool is_label = !is_replayed_ && at > labels_at_ && at < labels_end_;
    if (!is_label && equals_ignoring_case(words_[at], name)) return at;
  }
  return words_.size();
}

std::size_t OptionWords::find_end_of_labels() const {
  Words labels = words_.subspan(labels_at_ + 1);
  if (command_ == "ts.add" && labels.size() >= 2 && labels.last(2)[0] == "ON_DUPLICATE" &&
      config::parse_duplicate_policy(labels.back()))
    labels = labels.first(labels.size() - 2);
  if (labels.size() >= 3 && labels.size() % 2 == 1 &&
      equals_ignoring_case(labels.last(3)[0], "IGNORE"))
    labels = labels.first(labels.size() - 3);
  return labels_at_ + 1 + labels.size();
}

bool OptionWords::has_ambiguous_labels() const {
  return std::ranges::any_of(words_.subspan(labels_at_), [](Bytes word) {
    return std::ranges::any_of(kOptionReaders, [word](const OptionReader& option) {
      return equals_ignoring_case(word, option.name);
    });
  });
}

std::optional<Words> OptionWords::after(Bytes name) const {
  const std::size_t at = find(name);
  return at < labels_at_ ? std::optional(words_.subspan(at + 1)) : std::nullopt;
}

Result<std::string> OptionWords::packed_labels() const {
  if (has_labels() && !is_replayed_ && (labels_end_ - labels_at_) % 2 == 0)
    return refuse("LABELS needs a value for each name, and must come after the other options");
  std::string packed;
  for (std::size_t at = labels_at_ + 1; at + 1 < labels_end_; at += 2) {
    const Bytes name = words_[at], value = words_[at + 1];
    if (name.empty() || value.empty() || value.find_first_of("(),") != Bytes::npos)
      return refuse("Couldn't parse LABELS");
    if (packed.size() + name.size() + value.size() > time_series::kLabelBytesMax / 2)
      return refuse("the labels of a series can have at most 8 MB");
    time_series::Identity::append_text(packed, name);
    time_series::Identity::append_text(packed, value);
  }
  return packed;
}

Result<Options> OptionWords::applied_to(Options options) const {
  for (const auto& [name, read] : kOptionReaders) {
    const std::size_t at = find(name);
    if (at != words_.size()) TRY_DO(read(command_, words_.subspan(at + 1), options));
  }
  return options;
}

Result<std::optional<config::DuplicatePolicy>> OptionWords::on_duplicate() const {
  const std::size_t at = find("ON_DUPLICATE");
  if (at == words_.size()) return std::nullopt;
  Options options;
  TRY_DO(read_policy(command_, words_.subspan(at + 1), options));
  return options.on_duplicate;
}

Result<Series> OptionWords::make_series(const Options& defaults) const {
  Series series;
  TRY(const std::string labels, packed_labels());
  series.set_labels(labels);
  TRY(series.options, applied_to(defaults));
  return series;
}

}  // namespace banyan::series_commands
