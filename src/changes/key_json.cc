#include "changes/key_json.h"

#include "data/persist/owned_entry.h"
#include "data/persist/values.h"
#include "data/values/filter_body.h"
#include "data/values/hash_value.h"
#include "data/values/list.h"
#include "data/values/set.h"
#include "data/values/sorted_set.h"
#include "data/values/stream_value.h"

namespace banyan::changes {
namespace {

using encodings::ListpackValue;
using values::StreamIdText;

// How many bytes the character at the front of `text` has; 0 when it is none of UTF-8.
std::size_t character_bytes(Bytes text) {
  const auto byte = [&](std::size_t at) {
    return at < text.size() ? static_cast<unsigned char>(text[at]) : 0U;
  };
  const unsigned first = byte(0);
  if (first < 0x80) return 1;
  const std::size_t size = first < 0xc2   ? 0
                           : first < 0xe0 ? 2
                           : first < 0xf0 ? 3
                           : first < 0xf5 ? 4
                                          : 0;
  for (std::size_t i = 1; i < size; ++i)
    if ((byte(i) & 0xc0) != 0x80) return 0;
  const bool is_too_long = (first == 0xe0 && byte(1) < 0xa0) || (first == 0xf0 && byte(1) < 0x90);
  const bool is_none = (first == 0xed && byte(1) >= 0xa0) || (first == 0xf4 && byte(1) >= 0x90);
  return is_too_long || is_none ? 0 : size;
}

// "[...]" around what `visit` adds, one item after the other.
template <class Visit>
std::string array(const Visit& visit) {
  std::string out = "[";
  visit([&](const std::string& item) {
    if (out.size() > 1) out += ',';
    out += item;
  });
  return out + "]";
}

std::string of_hash(const values::HashView& hash) {
  return array([&](const auto& add) {
    hash.for_each([&](const values::HashField& field) {
      const std::string expiry = field.expiry == kNoExpiry ? "" : fmt::format(",{}", field.expiry);
      add(fmt::format("[{},{}{}]", json_text(field.member), json_text(field.value), expiry));
    });
  });
}

std::string of_sorted_set(const values::SortedSetView& set) {
  return array([&](const auto& add) {
    set.visit_texts({0, set.size()}, values::Direction::up, [&](Bytes member, Bytes score) {
      const bool is_number = !score.ends_with("inf");  // JSON has no other word for it
      add(fmt::format("[{},{}]", json_text(member),
                      is_number ? std::string(score) : json_text(score)));
    });
  });
}

std::string of_group(Bytes name, const values::StreamGroup& group) {
  const std::string consumers = array([&](const auto& add) {
    for (const auto& [consumer, what] : group.consumers()) add(json_text(consumer));
  });
  const std::string pending = array([&](const auto& add) {
    const auto& entries = group.pending();
    for (auto at = entries.begin(); !entries.is_end(at); at = entries.next(at)) {
      const values::StreamPending& entry = entries.at(at);
      add(fmt::format("[\"{}\",{},{},{}]", StreamIdText(entry.id).text(),
                      json_text(entry.consumer->name), entry.delivered, entry.deliveries));
    }
  });
  return fmt::format(
      "{{\"name\":{},\"last_id\":\"{}\",\"entries_read\":{},\"consumers\":{},\"pending\":{}}}",
      json_text(name), StreamIdText(group.last_id).text(), group.entries_read, consumers, pending);
}

std::string of_stream(const values::StreamValue& stream) {
  const std::string entries = array([&](const auto& add) {
    values::StreamReader reader(stream, values::kStreamIdMin, values::kStreamIdMax);
    while (reader.next()) {
      values::StreamEntry& entry = reader.entry();
      std::string item = fmt::format("[\"{}\"", StreamIdText(entry.id).text());
      values::StreamEntry::Room room;
      for (std::uint64_t i = 0; i < entry.pairs; ++i) {
        const auto pair = entry.next_pair(room);
        item += "," + json_text(pair.field) + "," + json_text(pair.value);
      }
      add(item + "]");
    }
  });
  const std::string groups = array([&](const auto& add) {
    for (const auto& [name, group] : stream.groups()) add(of_group(name, group));
  });
  return fmt::format(
      "{{\"last_id\":\"{}\",\"entries_added\":{},\"max_deleted_id\":\"{}\",\"entries\":{},"
      "\"groups\":{}}}",
      StreamIdText(stream.last_id()).text(), stream.entries_added(),
      StreamIdText(stream.max_deleted_id()).text(), entries, groups);
}

// The figures of a filter. Which items it has cannot be told.
std::string of_filter(const sketches::BloomFilter& filter) {
  const std::string layers = array([&](const auto& add) {
    for (const sketches::BloomFilter::Layer& layer : filter.layers())
      add(fmt::format("{{\"capacity\":{},\"items\":{},\"error_rate\":{},\"bytes\":{}}}",
                      layer.figures.capacity, layer.figures.items, layer.figures.error_rate,
                      layer.bits.size()));
  });
  return fmt::format("{{\"items\":{},\"layers\":{}}}", filter.items(), layers);
}

std::string of_filter(const sketches::CuckooFilter& filter) {
  const std::string layers = array([&](const auto& add) {
    for (const sketches::PagedBytes& layer : filter.layers())
      add(fmt::format("{{\"buckets\":{}}}", filter.buckets_in(layer)));
  });
  return fmt::format("{{\"items\":{},\"deleted\":{},\"bucket_size\":{},\"layers\":{}}}",
                     filter.counters().items, filter.counters().deleted,
                     filter.options().bucket_size, layers);
}

std::string of_filter(const sketches::CountMinSketch& sketch) {
  return fmt::format("{{\"width\":{},\"depth\":{},\"count\":{}}}", sketch.width(), sketch.depth(),
                     sketch.count());
}

std::string of_filter(const sketches::TopK& top) {
  const sketches::TopK::Options& options = top.options();
  const std::string items = array([&](const auto& add) {
    for (const sketches::TopK::Kept& kept : top.list())
      add(fmt::format("[{},{}]", json_text(kept.item), kept.count));
  });
  return fmt::format("{{\"k\":{},\"width\":{},\"depth\":{},\"decay\":{},\"items\":{}}}", options.k,
                     options.width, options.depth, options.decay, items);
}

}  // namespace

Result<persist::OwnedEntry> load_entry(const persist::RdbKey& key) {
  const values::EncodingLimits limits;
  persist::RdbReader reader(key.payload, key.payload_offset);
  TRY(store::Entry * loaded,
      persist::load_value(reader, key.type, key.key, {.limits = limits, .keep_expired = true}));
  return persist::OwnedEntry(loaded);
}

Result<std::string> json_key(std::uint64_t database, const persist::RdbKey& key) {
  TRY(const persist::OwnedEntry entry, load_entry(key));
  if (entry == nullptr) return std::string();
  std::string expiry;
  if (key.meta.expires_at) expiry = fmt::format(",\"expires_at\":{}", *key.meta.expires_at);
  return fmt::format("{{\"db\":{},\"key\":{},\"type\":\"{}\"{},\"value\":{}}}", database,
                     json_text(key.key), values::name_of(entry->type()), expiry,
                     json_value(*entry));
}

std::string json_hex(Bytes text) {
  std::string out = "{\"hex\":\"";
  for (const char c : text)
    fmt::format_to(std::back_inserter(out), "{:02x}", static_cast<unsigned char>(c));
  return out + "\"}";
}

std::string json_text(Bytes text) {
  std::string out = "\"";
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t size = character_bytes(text.substr(at));
    if (size == 0) return json_hex(text);
    const char c = text[at];
    if (c == '"' || c == '\\') {
      out.append({'\\', c});
    } else if (static_cast<unsigned char>(c) < 0x20) {
      fmt::format_to(std::back_inserter(out), "\\u{:04x}", static_cast<unsigned>(c));
    } else {
      out += text.substr(at, size);
    }
    at += size;
  }
  return out + "\"";
}

std::string json_value(const store::Entry& entry) {
  IntegerText room;
  switch (entry.type()) {
    case values::Type::string:
      return json_text(entry.text(room));
    case values::Type::list:
      return array([&](const auto& add) {
        values::ListView(entry.body()).visit_all([&](const ListpackValue& item) {
          add(json_text(item.as_text(room)));
        });
      });
    case values::Type::set:
      return array([&](const auto& add) {
        values::Set::of(entry.body()).for_each([&](const ListpackValue& member) {
          add(json_text(member.as_text(room)));
        });
      });
    case values::Type::sorted_set:
      return of_sorted_set(values::SortedSetView(entry.body()));
    case values::Type::hash:
      return of_hash(values::HashView(entry.body()));
    case values::Type::stream:
      return of_stream(*entry.body().as<values::StreamValue>());
    case values::Type::bloom_filter:
      return of_filter(values::BloomBody::of(entry.body()));
    case values::Type::cuckoo_filter:
      return of_filter(values::CuckooBody::of(entry.body()));
    case values::Type::count_min_sketch:
      return of_filter(values::SketchBody::of(entry.body()));
    case values::Type::top_k:
      return of_filter(values::TopKBody::of(entry.body()));
  }
  return "null";
}

}  // namespace banyan::changes
