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

template <class Filter>
Result<Filter> checked(const FigureReader& in, std::optional<Filter> filter) {
  if (!filter) return in.corrupt(kBadFigures);
  return *std::move(filter);
}

Result<BloomFilter::Layer> read_layer(FigureReader& in, std::uint64_t version) {
  BloomFilter::Figures figures;
  TRY_DO(in.number_into(figures.capacity));
  TRY(figures.error_rate, in.real());
  TRY_DO(in.number_into(figures.hashes));
  TRY(figures.bits_per_item, in.real());
  if (version > 0) {
    TRY_DO(in.number_into(figures.bits));
    TRY_DO(in.number_into(figures.bits_log2));
  } else {
    constexpr double kBitsMax = double{PagedBytes::kBytesMax} * 8;
    const double bits = static_cast<double>(figures.capacity) * figures.bits_per_item;
    if (!(bits >= 1 && bits <= kBitsMax)) return in.corrupt(kBadFigures);
    figures.bits = static_cast<std::uint64_t>(bits);
  }
  TRY(const Bytes bits, in.text());
  auto layer = BloomFilter::layer(figures, bits);
  if (!layer) return in.corrupt(kBadFigures);
  TRY_DO(in.number_into(layer->figures.items));
  return *std::move(layer);
}

// Places that are not used have a count of 0, and may stand anywhere.
Result<std::vector<TopK::Kept>> read_heap(FigureReader& in, const std::string& records) {
  std::vector<TopK::Kept> heap;
  for (std::size_t at = 0; at < records.size(); at += kHeapRecordBytes) {
    TRY(const Bytes item, in.text());
    if (item.empty() || item.back() != '\0')
      return in.corrupt("an item lacks its terminating zero byte");
    const auto count = load<std::uint32_t>(records.data() + at + kHeapCountAt);
    if (count == 0) continue;
    const Bytes text = item.substr(0, item.size() - 1);
    heap.push_back({TopK::fingerprint_of(text), count, std::string(text)});
  }
  return heap;
}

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

Result<BloomFilter> load_bloom(FigureReader& in, std::uint64_t version) {
  TRY_DO(in.number());  // the number of items: that of each layer follows
  TRY(std::uint64_t left, in.number());
  std::uint32_t options = 0, growth = 2;
  if (version >= 2) TRY_DO(in.number_into(options));
  if (version >= 4) TRY_DO(in.number_into(growth));
  std::vector<BloomFilter::Layer> layers;
  for (; left > 0; --left) {
    TRY(BloomFilter::Layer layer, read_layer(in, version));
    layers.push_back(std::move(layer));
  }
  return checked(in, BloomFilter::from_layers(options, growth, std::move(layers)));
}

Result<CuckooFilter> load_cuckoo(FigureReader& in, std::uint64_t version) {
  const bool is_old = version < 4;
  TRY(std::uint64_t left, in.number());
  TRY(std::uint64_t buckets, in.number());
  CuckooFilter::Counters counters;
  CuckooFilter::Options options;
  TRY_DO(in.number_into(counters.items));
  if (!is_old) {
    TRY_DO(in.number_into(counters.deleted));
    TRY_DO(in.number_into(options.bucket_size));
    TRY_DO(in.number_into(options.iterations));
    TRY_DO(in.number_into(options.expansion));
  }
  std::vector<PagedBytes> layers;
  for (; left > 0; --left) {
    if (!is_old) TRY_DO(in.number_into(buckets));
    TRY(const Bytes slots, in.text());
    if (options.bucket_size == 0 || slots.size() % options.bucket_size != 0 ||
        slots.size() / options.bucket_size != buckets || slots.size() > PagedBytes::kBytesMax)
      return in.corrupt(kBadFigures);
    layers.emplace_back(slots);
  }
  return checked(in, CuckooFilter::from_layers(options, counters, std::move(layers)));
}

Result<CountMinSketch> load_sketch(FigureReader& in, std::uint64_t) {
  TRY(const std::uint64_t width, in.number());
  TRY(const std::uint64_t depth, in.number());
  TRY(const std::uint64_t count, in.number());
  TRY(const Bytes counters, in.text());
  auto sketch = CountMinSketch::make(width, depth);
  if (!sketch || counters.empty() || counters.size() != sketch->counters().size())
    return in.corrupt(kBadFigures);
  sketch->load(count, counters);
  return *std::move(sketch);
}

Result<TopK> load_top_k(FigureReader& in, std::uint64_t) {
  TopK::Options options;
  TRY_DO(in.number_into(options.k));
  TRY_DO(in.number_into(options.width));
  TRY_DO(in.number_into(options.depth));
  TRY(options.decay, in.real());
  TRY(const Bytes view, in.text());
  const std::string cells(view);
  auto top = TopK::make(options);
  const bool is_decay = options.decay > 0 && options.decay <= 1;
  if (!top || !is_decay || options.k == 0 || cells.empty() || cells.size() != top->cells().size())
    return in.corrupt(kBadFigures);
  TRY(const Bytes heap_view, in.text());
  const std::string records(heap_view);
  if (records.size() != options.k * kHeapRecordBytes) return in.corrupt(kBadFigures);
  TRY(std::vector<TopK::Kept> heap, read_heap(in, records));
  top->load(cells, std::move(heap), load<std::uint64_t>(records.data() + kRandomStateAt));
  return *std::move(top);
}

}  // namespace banyan::sketches
