#include "data/sketches/dump_chunks.h"

#include <algorithm>

namespace banyan::sketches {

namespace {

// The first bytes of the input as a number.
template <class T>
T take(Bytes& from) {
  const T value = load<T>(from.data());
  from.remove_prefix(sizeof value);
  return value;
}

template <class T>
void put(std::string& out, T value) {
  out.append(reinterpret_cast<const char*>(&value), sizeof value);
}

constexpr std::size_t kBloomHeadBytes = 20, kBloomLayerBytes = 53;
constexpr std::size_t kCuckooHeaderBytes = 38;
constexpr std::size_t kOldCuckooHeaderBytes = 46;  // with a pointer behind it

const PagedBytes& array_of(const BloomFilter::Layer& layer) { return layer.bits; }
const PagedBytes& array_of(const PagedBytes& layer) { return layer; }

template <class Layers>
std::size_t bytes_in(const Layers& layers) {
  std::size_t bytes = 0;
  for (const auto& layer : layers) bytes += array_of(layer).size();
  return bytes;
}

template <class Filter>
bool write_chunks(encodings::RecipeWriter& out, Bytes command, const Filter& filter) {
  struct Place {
    std::size_t layer = 0, page = 0, position = 0;
  };
  auto& at = out.notes<Place>();
  if (at.position == 0) {
    out.command(command, {"1", header_of(filter)});
    at.position = 1;
  }
  while (at.layer < filter.layers().size() && out.work_left() > 0) {
    const PagedBytes& array = array_of(filter.layers()[at.layer]);
    at.position += array.page(at.page).size();
    if (array.is_zero(at.page))
      out.spend(1);
    else
      out.command(command, {std::to_string(at.position), array.page(at.page)});
    if (++at.page == array.page_count()) at = {at.layer + 1, 0, at.position};
  }
  return at.layer == filter.layers().size();
}

template <class Layers>
Chunk chunk_of(const Layers& layers, std::uint64_t position) {
  constexpr std::uint64_t kChunkBytesMax = 1 << 20;
  if (position == 0) return {};
  std::uint64_t at = position - 1;
  for (const auto& layer : layers) {
    const PagedBytes& array = array_of(layer);
    if (at >= array.size()) {
      at -= array.size();
      continue;
    }
    const std::uint64_t end = std::min<std::uint64_t>(array.size(), at + kChunkBytesMax);
    Chunk chunk{.next = position + end - at};
    while (at < end) {
      const Bytes page = array.page(at / PagedBytes::kPageBytes);
      const Bytes piece = page.substr(at % PagedBytes::kPageBytes, end - at);
      chunk.bytes += piece;
      at += piece.size();
    }
    return chunk;
  }
  return {};
}

}  // namespace

std::string header_of(const BloomFilter& filter) {
  std::string out;
  put(out, filter.items());
  put(out, static_cast<std::uint32_t>(filter.layers().size()));
  put(out, filter.options());
  put(out, filter.growth());
  for (const BloomFilter::Layer& layer : filter.layers()) {
    put<std::uint64_t>(out, layer.bits.size());
    put(out, layer.figures.bits);
    put(out, layer.figures.items);
    put(out, layer.figures.error_rate);
    put(out, layer.figures.bits_per_item);
    put(out, layer.figures.hashes);
    put(out, layer.figures.capacity);
    put(out, layer.figures.bits_log2);
  }
  return out;
}

std::optional<BloomFilter> bloom_of_header(Bytes header) {
  if (header.size() < kBloomHeadBytes) return std::nullopt;
  take<std::uint64_t>(header);  // the number of items: that of each layer follows
  const auto count = take<std::uint32_t>(header);
  const auto options = take<std::uint32_t>(header);
  const auto growth = take<std::uint32_t>(header);
  if (header.size() != std::size_t{count} * kBloomLayerBytes) return std::nullopt;
  std::vector<BloomFilter::Layer> layers;
  std::uint64_t left = PagedBytes::kBytesMax;
  while (!header.empty()) {
    const auto bytes = take<std::uint64_t>(header);
    BloomFilter::Figures figures;
    figures.bits = take<std::uint64_t>(header);
    figures.items = take<std::uint64_t>(header);
    figures.error_rate = take<double>(header);
    figures.bits_per_item = take<double>(header);
    figures.hashes = take<std::uint32_t>(header);
    figures.capacity = take<std::uint64_t>(header);
    figures.bits_log2 = take<std::uint8_t>(header);
    if (bytes > left) return std::nullopt;
    left -= bytes;
    auto layer = BloomFilter::layer(figures, bytes);
    if (!layer) return std::nullopt;
    layers.push_back(*std::move(layer));
  }
  return BloomFilter::from_layers(options, growth, std::move(layers));
}

std::string header_of(const CuckooFilter& filter) {
  std::string out;
  put(out, filter.counters().items);
  put(out, filter.buckets());
  put(out, filter.counters().deleted);
  put<std::uint64_t>(out, filter.layers().size());
  put(out, filter.options().bucket_size);
  put(out, filter.options().iterations);
  put(out, filter.options().expansion);
  return out;
}

std::optional<CuckooFilter> cuckoo_of_header(Bytes header) {
  if (header.size() != kCuckooHeaderBytes && header.size() != kOldCuckooHeaderBytes)
    return std::nullopt;
  CuckooFilter::Counters counters;
  counters.items = take<std::uint64_t>(header);
  const auto buckets = take<std::uint64_t>(header);
  counters.deleted = take<std::uint64_t>(header);
  const auto layers = take<std::uint64_t>(header);
  CuckooFilter::Options options;
  options.bucket_size = take<std::uint16_t>(header);
  options.iterations = take<std::uint16_t>(header);
  options.expansion = take<std::uint16_t>(header);
  return CuckooFilter::empty(buckets, layers, options, counters);
}

Chunk chunk_at(const BloomFilter& filter, std::uint64_t position) {
  return chunk_of(filter.layers(), position);
}

Chunk chunk_at(const CuckooFilter& filter, std::uint64_t position) {
  return chunk_of(filter.layers(), position);
}

bool is_divided(const BloomFilter& filter, const encodings::Division& division) {
  return bytes_in(filter.layers()) >= division.bytes_min;
}

bool is_divided(const CuckooFilter& filter, const encodings::Division& division) {
  return bytes_in(filter.layers()) >= division.bytes_min;
}

bool write_recipe(encodings::RecipeWriter& out, const BloomFilter& filter) {
  return write_chunks(out, "BF.LOADCHUNK", filter);
}

bool write_recipe(encodings::RecipeWriter& out, const CuckooFilter& filter) {
  return write_chunks(out, "CF.LOADCHUNK", filter);
}

}  // namespace banyan::sketches
