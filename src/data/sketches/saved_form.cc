#include "data/sketches/saved_form.h"

#include <vector>

namespace banyan::sketches {

namespace {

void save_array(FigureWriter& out, const PagedBytes& bytes) {
  static_assert(PagedBytes::kPageBytes == FigureWriter::kPageBytes);
  out.pages(bytes.size(), [&](std::string& to, std::size_t page) { to += bytes.page(page); });
}

constexpr std::size_t kHeapRecordBytes = 24;
constexpr std::size_t kRandomStateAt = 8;  // of the first record: there RedisBloom has a pointer
constexpr std::size_t kHeapCountAt = 16;
constexpr Bytes kBadFigures = "the parameters are invalid or exceed the limits of this server";

std::string heap_records(const TopK& top) {
  std::string records(top.options().k * kHeapRecordBytes, '\0');
  char* at = records.data();
  store_to(at + kRandomStateAt, top.random_state());
  for (const TopK::Kept& kept : top.heap()) {
    store_to(at, kept.fingerprint);
    store_to(at + sizeof kept.fingerprint, static_cast<std::uint32_t>(kept.item.size()));
    store_to(at + kHeapCountAt, kept.count);
    at += kHeapRecordBytes;
  }
  return records;
}

// Reads the arrays of a filter, each in many steps. The filter reads what lies between them.
template <class Filter>
class FilterLoader : public encodings::FigureLoader<Filter> {
 public:
  Result<bool> step(FigureReader& in) final {
    if (arrays_.empty() || filled_ == arrays_.back().size()) {
      TRY_DO(read_figures(in));
      return filter_.has_value();
    }
    TRY(const Bytes part, in.next_part());
    arrays_.back().write(filled_, part);
    filled_ += part.size();
    return false;
  }
  Filter take() final { return *std::move(filter_); }
  std::size_t forget() final {
    if (arrays_.empty() || filter_) return 0;
    PagedBytes& array = arrays_.back();
    const std::size_t bytes = std::exchange(array, PagedBytes(array.size())).memory_bytes();
    return bytes - array.memory_bytes();
  }

 protected:
  // Reads the figures up to the next array and calls begin_array(), or the last ones and finish().
  virtual Result<> read_figures(FigureReader& in) = 0;

  Result<> begin_array(FigureReader& in) {
    TRY(const std::uint64_t size, in.begin_parts());
    if (size == 0 || size > PagedBytes::kBytesMax) return in.corrupt(kBadFigures);
    arrays_.emplace_back(size);
    filled_ = 0;
    return {};
  }
  Result<> finish(const FigureReader& in, std::optional<Filter> filter) {
    if (!filter) return in.corrupt(kBadFigures);
    filter_ = std::move(filter);
    return {};
  }
  std::vector<PagedBytes>& arrays() { return arrays_; }

 private:
  std::vector<PagedBytes> arrays_;
  std::size_t filled_ = 0;  // of the last array
  std::optional<Filter> filter_;
};

class BloomLoader final : public FilterLoader<BloomFilter> {
 public:
  explicit BloomLoader(std::uint64_t version) : version_(version) {}

 private:
  Result<> read_figures(FigureReader& in) override {
    if (!count_) return read_head(in);
    if (!arrays().empty()) return end_layer(in);
    if (layers_.size() < *count_) return begin_layer(in);
    return finish(in, BloomFilter::from_layers(options_, growth_, std::move(layers_)));
  }
  Result<> read_head(FigureReader& in) {
    TRY_DO(in.number());  // the number of items: that of each layer follows
    TRY(const std::uint64_t count, in.number());
    if (version_ >= 2) TRY_DO(in.number_into(options_));
    if (version_ >= 4) TRY_DO(in.number_into(growth_));
    count_ = count;
    return {};
  }
  Result<> begin_layer(FigureReader& in) {
    figures_ = {};
    TRY_DO(in.number_into(figures_.capacity));
    TRY(figures_.error_rate, in.real());
    TRY_DO(in.number_into(figures_.hashes));
    TRY(figures_.bits_per_item, in.real());
    if (version_ > 0) {
      TRY_DO(in.number_into(figures_.bits));
      TRY_DO(in.number_into(figures_.bits_log2));
    } else {
      constexpr double kBitsMax = double{PagedBytes::kBytesMax} * 8;
      const double bits = static_cast<double>(figures_.capacity) * figures_.bits_per_item;
      if (!(bits >= 1 && bits <= kBitsMax)) return in.corrupt(kBadFigures);
      figures_.bits = static_cast<std::uint64_t>(bits);
    }
    return begin_array(in);
  }
  Result<> end_layer(FigureReader& in) {
    TRY_DO(in.number_into(figures_.items));
    auto layer = BloomFilter::layer(figures_, arrays().back().size());
    if (!layer) return in.corrupt(kBadFigures);
    layer->bits = std::move(arrays().back());
    arrays().clear();
    layers_.push_back(*std::move(layer));
    return {};
  }

  const std::uint64_t version_;
  std::optional<std::uint64_t> count_;  // of the layers
  std::uint32_t options_ = 0, growth_ = 2;
  BloomFilter::Figures figures_;
  std::vector<BloomFilter::Layer> layers_;
};

class CuckooLoader final : public FilterLoader<CuckooFilter> {
 public:
  explicit CuckooLoader(std::uint64_t version) : is_old_(version < 4) {}

 private:
  Result<> read_figures(FigureReader& in) override {
    if (!count_) return read_head(in);
    if (arrays().size() == *count_)
      return finish(in, CuckooFilter::from_layers(options_, counters_, std::move(arrays())));
    if (!is_old_) TRY_DO(in.number_into(buckets_));
    TRY_DO(begin_array(in));
    const std::size_t slots = arrays().back().size();
    if (options_.bucket_size == 0 || slots % options_.bucket_size != 0 ||
        slots / options_.bucket_size != buckets_)
      return in.corrupt(kBadFigures);
    return {};
  }
  Result<> read_head(FigureReader& in) {
    TRY(const std::uint64_t count, in.number());
    TRY(buckets_, in.number());
    TRY_DO(in.number_into(counters_.items));
    if (!is_old_) {
      TRY_DO(in.number_into(counters_.deleted));
      TRY_DO(in.number_into(options_.bucket_size));
      TRY_DO(in.number_into(options_.iterations));
      TRY_DO(in.number_into(options_.expansion));
    }
    count_ = count;
    return {};
  }

  const bool is_old_;
  std::optional<std::uint64_t> count_;  // of the layers
  std::uint64_t buckets_ = 0;
  CuckooFilter::Counters counters_;
  CuckooFilter::Options options_;
};

class SketchLoader final : public FilterLoader<CountMinSketch> {
  Result<> read_figures(FigureReader& in) override {
    if (arrays().empty()) {
      TRY(width_, in.number());
      TRY(depth_, in.number());
      TRY(count_, in.number());
      return begin_array(in);
    }
    auto sketch = CountMinSketch::make(width_, depth_);
    if (!sketch || arrays()[0].size() != sketch->counters().size()) return in.corrupt(kBadFigures);
    sketch->load(count_, std::move(arrays()[0]));
    return finish(in, std::move(sketch));
  }

  std::uint64_t width_ = 0, depth_ = 0, count_ = 0;
};

class TopKLoader final : public FilterLoader<TopK> {
  Result<> read_figures(FigureReader& in) override {
    if (arrays().empty()) {
      TRY_DO(in.number_into(options_.k));
      TRY_DO(in.number_into(options_.width));
      TRY_DO(in.number_into(options_.depth));
      TRY(options_.decay, in.real());
      return begin_array(in);
    }
    if (!top_) return read_records(in);
    if (next_record_ < records_.size()) return read_item(in);
    top_->load(std::move(arrays()[0]), std::move(heap_),
               load<std::uint64_t>(records_.data() + kRandomStateAt));
    return finish(in, std::move(top_));
  }
  Result<> read_records(FigureReader& in) {
    TRY(records_, in.text());
    top_ = TopK::make(options_);
    const bool is_decay = options_.decay > 0 && options_.decay <= 1;
    if (!top_ || !is_decay || options_.k == 0 || arrays()[0].size() != top_->cells().size() ||
        records_.size() != options_.k * kHeapRecordBytes)
      return in.corrupt(kBadFigures);
    return {};
  }
  // Places that are not used have a count of 0, and may stand anywhere.
  Result<> read_item(FigureReader& in) {
    TRY(const Bytes item, in.text());
    if (item.empty() || item.back() != '\0')
      return in.corrupt("an item lacks its terminating zero byte");
    const auto count = load<std::uint32_t>(records_.data() + next_record_ + kHeapCountAt);
    next_record_ += kHeapRecordBytes;
    const Bytes text = item.substr(0, item.size() - 1);
    if (count != 0) heap_.push_back({TopK::fingerprint_of(text), count, std::string(text)});
    return {};
  }

  TopK::Options options_;
  std::optional<TopK> top_;
  std::string records_;
  std::size_t next_record_ = 0;
  std::vector<TopK::Kept> heap_;
};

}  // namespace

void save(FigureWriter& out, const BloomFilter& filter) {
  out.number(filter.items());
  out.number(filter.layers().size());
  out.number(filter.options());
  out.number(filter.growth());
  for (const BloomFilter::Layer& layer : filter.layers()) {
    out.number(layer.figures.capacity);
    out.real(layer.figures.error_rate);
    out.number(layer.figures.hashes);
    out.real(layer.figures.bits_per_item);
    out.number(layer.figures.bits);
    out.number(layer.figures.bits_log2);
    save_array(out, layer.bits);
    out.number(layer.figures.items);
  }
}

void save(FigureWriter& out, const CuckooFilter& filter) {
  out.number(filter.layers().size());
  out.number(filter.buckets());
  out.number(filter.counters().items);
  out.number(filter.counters().deleted);
  out.number(filter.options().bucket_size);
  out.number(filter.options().iterations);
  out.number(filter.options().expansion);
  for (const PagedBytes& layer : filter.layers()) {
    out.number(filter.buckets_in(layer));
    save_array(out, layer);
  }
}

void save(FigureWriter& out, const CountMinSketch& sketch) {
  out.number(sketch.width());
  out.number(sketch.depth());
  out.number(sketch.count());
  save_array(out, sketch.counters());
}

void save(FigureWriter& out, const TopK& top) {
  out.number(top.options().k);
  out.number(top.options().width);
  out.number(top.options().depth);
  out.real(top.options().decay);
  save_array(out, top.cells());
  out.text([&] { return heap_records(top); });
  for (std::uint64_t i = 0; i < top.options().k; ++i)  // each with a zero behind it
    out.text([&] { return (i < top.heap().size() ? top.heap()[i].item : "") + '\0'; });
}

encodings::LoaderOf<BloomFilter> bloom_loader(std::uint64_t version) {
  return std::make_unique<BloomLoader>(version);
}

encodings::LoaderOf<CuckooFilter> cuckoo_loader(std::uint64_t version) {
  return std::make_unique<CuckooLoader>(version);
}

encodings::LoaderOf<CountMinSketch> sketch_loader(std::uint64_t) {
  return std::make_unique<SketchLoader>();
}

encodings::LoaderOf<TopK> top_k_loader(std::uint64_t) { return std::make_unique<TopKLoader>(); }

}  // namespace banyan::sketches
