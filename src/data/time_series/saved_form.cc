// A chunk of ours is saved with a buffer that just holds it, and is loaded as one chunk again. The
// chunks of Redis have buffers of the series' CHUNK_SIZE. They would not fit the allocator's sizes
// together with our header, so their samples are divided anew.
#include "data/time_series/saved_form.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "data/time_series/saved_rule.h"

namespace banyan::time_series {
namespace {

using encodings::FigureReader;
using encodings::FigureWriter;

constexpr std::uint64_t kUncompressed = 1, kCompressed = 2;
static_assert(sizeof(Sample) == 16 && std::endian::native == std::endian::little);

Result<std::string> own_text(FigureReader& in) {
  TRY(const Bytes text, in.text());
  return std::string(text);
}

Result<> load_options(FigureReader& in, std::uint64_t version, Series& series) {
  Options& options = series.options;
  TRY_DO(in.number_into(options.retention));
  TRY_DO(in.number_into(options.chunk_bytes));
  const std::uint64_t bytes = options.chunk_bytes * (version < kWithChunks ? sizeof(Sample) : 1);
  if (bytes == 0 || bytes % 8 != 0) return in.corrupt("the size of the chunks is not valid");
  options.chunk_bytes = static_cast<std::uint32_t>(std::min<std::uint64_t>(bytes, 1 << 28));
  TRY(const std::uint64_t encoding, version >= kWithEncoding ? in.number() : kUncompressed);
  options.is_uncompressed = (encoding & kUncompressed) != 0;
  options.on_duplicate = DuplicatePolicy::unset;
  if (version < kWithChunks) return {};
  TRY_DO(in.number());  // the last sample and the number of samples, which the chunks tell again
  TRY_DO(in.real());
  TRY_DO(in.number());
  TRY(const std::uint64_t policy, version >= kWithPolicy ? in.number() : 0);
  if (policy >= std::size(config::kDuplicatePolicyNames))
    return in.corrupt("the duplicate policy is unknown");
  options.on_duplicate = static_cast<DuplicatePolicy>(policy);
  TRY(const std::uint64_t has_source, in.number());
  if (has_source != 0) {
    TRY(series.links_to_change().source, own_text(in));
  }
  if (version < kWithIgnore) return {};
  TRY_DO(in.number_into(options.ignored_interval));
  TRY(options.ignored_difference, in.real());
  return {};
}

std::string buffer_of(Bytes content, const Options& options) {
  std::string buffer(content);
  while (buffer.empty() || buffer.size() == options.chunk_bytes)
    buffer.append(sizeof(Sample), '\0');
  return buffer;
}

void save_buffer(FigureWriter& out, const std::string& buffer) {
  out.text([&buffer] { return buffer; });
}

// Redis needs a chunk even in a series without samples.
void save_empty_chunk(FigureWriter& out, const Options& options) {
  const std::string buffer = buffer_of({}, options);
  const CodeState state;
  using Figures = std::vector<std::uint64_t>;
  for (const std::uint64_t each :
       options.is_uncompressed
           ? Figures{0, 0, buffer.size()}
           : Figures{buffer.size(), 0, 0, 0, 0, 0, 0, 0, state.leading, state.trailing})
    out.number(each);
  save_buffer(out, buffer);
}

struct SavedChunk {
  std::uint64_t buffer_bytes = 0;
  std::vector<Sample> samples = {};
};

Result<SavedChunk> read_plain_chunk(FigureReader& in) {
  TRY_DO(in.number());
  TRY(const std::uint64_t count, in.number());
  TRY(const std::uint64_t bytes, in.number());
  TRY(const Bytes buffer, in.text());
  if (bytes != buffer.size() || count > bytes / sizeof(Sample))
    return in.corrupt("a chunk does not have the size that it states");
  SavedChunk chunk{bytes, std::vector<Sample>(count)};
  if (count != 0) std::memcpy(chunk.samples.data(), buffer.data(), count * sizeof(Sample));
  return chunk;
}

Result<SavedChunk> read_compressed_chunk(FigureReader& in) {
  constexpr std::size_t kBytesOfSampleMax = 32;
  std::uint64_t figures[10] = {};  // the last five are the state after the last sample
  for (std::uint64_t& each : figures) TRY_DO(in.number_into(each));
  const std::uint64_t bytes = figures[0], count = figures[1], bits = figures[2];
  TRY(const Bytes buffer, in.text());
  if (bytes != buffer.size() || bytes % 8 != 0 || bytes > 4 * config::kChunkBytesMax ||
      bits > 8 * bytes || count > bits / 2 + 1)
    return in.corrupt("a chunk does not have the size that it states");
  const std::string padded = std::string(buffer).append(kBytesOfSampleMax, '\0');
  Decoder decoder(padded.data(),
                  {static_cast<Timestamp>(figures[4]), std::bit_cast<double>(figures[3])});
  SavedChunk chunk{bytes, std::vector<Sample>(count)};
  for (Sample& each : chunk.samples) {
    if (&each != chunk.samples.data()) decoder.advance();
    if (decoder.position() > bits) return in.corrupt("a chunk has fewer samples than it states");
    each = decoder.sample();
  }
  return chunk;
}

Timestamp last_time_of(const Series& series) {
  return series.samples().empty() ? -1 : series.samples().last().time;
}

class SeriesLoader final : public encodings::FigureLoader<Series> {
 public:
  explicit SeriesLoader(std::uint64_t version) : version_(version) {}

  Result<bool> step(FigureReader& in) override {
    if (!left_) {
      TRY(series_, load_head(in, version_));
      TRY(left_, in.number());
      return left_ == 0;
    }
    TRY_DO(version_ >= kWithChunks ? load_chunk(in, series_) : load_sample(in));
    return --*left_ == 0;
  }
  Series take() override { return std::move(series_); }
  // The last sample stays, because the next one must be newer.
  std::size_t forget() override {
    const std::size_t bytes = series_.samples().memory_bytes();
    (void)series_.erase(0, last_time_of(series_) - 1);
    return bytes - series_.samples().memory_bytes();
  }

 private:
  Result<> load_sample(FigureReader& in) {
    Sample sample{};
    TRY_DO(in.number_into(sample.time));
    TRY(sample.value, in.real());
    if (sample.time < last_time_of(series_)) return in.corrupt("the samples are not in order");
    (void)series_.add(sample, DuplicatePolicy::last);
    return {};
  }

  const std::uint64_t version_;
  std::optional<std::uint64_t> left_;  // chunks, or in old versions samples
  Series series_;
};

}  // namespace

void save_head(FigureWriter& out, const Series& series, std::uint64_t version) {
  const Options& options = series.options;
  const Sample last = series.samples().empty() ? Sample{0, 0} : series.samples().last();
  const Links none;
  const Links& links = series.links() != nullptr ? *series.links() : none;
  const auto text = [&out](Bytes it) { out.text([it] { return std::string(it); }); };
  text(series.identity().name());
  out.number(static_cast<std::uint64_t>(options.retention));
  out.number(options.chunk_bytes);
  out.number(options.is_uncompressed ? kUncompressed : kCompressed);
  out.number(static_cast<std::uint64_t>(last.time));
  out.real(last.value);
  out.number(series.samples().size());
  out.number(std::to_underlying(options.on_duplicate));
  out.number(links.source ? 1 : 0);
  if (links.source) text(*links.source);
  out.number(static_cast<std::uint64_t>(options.ignored_interval));
  out.real(options.ignored_difference);
  out.number(series.identity().label_count());
  series.identity().for_each_label([&](const Label& each) { text(each.name), text(each.value); });
  out.number(links.rules.size());
  for (const Rule& rule : links.rules) save_rule(out, rule, version);
}

Result<Series> load_head(FigureReader& in, std::uint64_t version) {
  Series series;
  TRY(const std::string name, own_text(in));
  TRY_DO(load_options(in, version, series));
  TRY(const std::uint64_t label_count, in.number());
  std::string labels;
  for (std::uint64_t i = 0; i / 2 < label_count; ++i) {
    TRY(const Bytes text, in.text());
    if (labels.size() + text.size() > kLabelBytesMax) return in.corrupt("the labels are too long");
    Identity::append_text(labels, text);
  }
  if (name.size() > INT32_MAX) return in.corrupt("the name is too long");
  series.set_name(name);
  series.set_labels(labels);
  TRY(const std::uint64_t rule_count, in.number());
  for (std::uint64_t i = 0; i < rule_count; ++i) {
    TRY(Rule rule, load_rule(in, version));
    series.links_to_change().rules.push_back(std::move(rule));
  }
  return series;
}

void save_chunk(FigureWriter& out, const Chunk& chunk, const Options& options) {
  const auto first_time = static_cast<std::uint64_t>(chunk.first.time);
  if (options.is_uncompressed) {
    std::vector<Sample> all(chunk.count);
    (void)decode(chunk, 0, kTimestampMax, all.data());
    const std::string buffer = buffer_of(
        {reinterpret_cast<const char*>(all.data()), all.size() * sizeof(Sample)}, options);
    for (const std::uint64_t each : {first_time, all.size(), buffer.size()}) out.number(each);
    return save_buffer(out, buffer);
  }
  const std::string buffer = buffer_of(chunk.words(), options);
  for (const std::uint64_t each : std::initializer_list<std::uint64_t>{
           buffer.size(), chunk.count, chunk.bits, std::bit_cast<std::uint64_t>(chunk.first.value),
           first_time, chunk.last_time, chunk.last_interval, chunk.last_value, chunk.leading,
           chunk.trailing})
    out.number(each);
  save_buffer(out, buffer);
}

Result<> load_chunk(FigureReader& in, Series& series) {
  TRY(const SavedChunk chunk,
      series.options.is_uncompressed ? read_plain_chunk(in) : read_compressed_chunk(in));
  if (chunk.samples.empty()) return {};
  for (Timestamp before = last_time_of(series); const Sample& each : chunk.samples)
    if (each.time <= std::exchange(before, each.time))
      return in.corrupt("the samples are not in order");
  if (chunk.buffer_bytes != series.options.chunk_bytes && chunk.samples.size() <= kChunkSamplesMax)
    series.append_loaded(make_chunk(chunk.samples));
  else
    for (const Sample& each : chunk.samples) series.append_loaded(each);
  return {};
}

std::uint64_t Series::saved_version() const {
  return links_ != nullptr && std::ranges::any_of(links_->rules, needs_nan_version) ? kWithNan
                                                                                    : kWithIgnore;
}

void save(FigureWriter& out, const Series& series) {
  const Samples& samples = series.samples();
  save_head(out, series, series.saved_version());
  out.number(std::max(samples.chunk_count(), 1UZ));
  if (samples.empty()) return save_empty_chunk(out, series.options);
  out.rows(samples.chunk_count(), [&](std::size_t i) {
    save_chunk(out, samples.chunk(i), series.options);
    return std::size_t{samples.chunk(i).capacity};
  });
}

encodings::LoaderOf<Series> series_loader(std::uint64_t version) {
  return std::make_unique<SeriesLoader>(version);
}

}  // namespace banyan::time_series
