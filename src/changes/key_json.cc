#include "changes/key_json.h"

#include "data/documents/text.h"
#include "data/persist/large_value.h"
#include "data/persist/owned_entry.h"
#include "data/persist/values.h"
#include "data/values/hash_value.h"
#include "data/values/list.h"
#include "data/values/opaque_body.h"
#include "data/values/set.h"
#include "data/values/sorted_set.h"
#include "data/values/stream_value.h"

namespace banyan::changes {
namespace {

using encodings::ListpackValue;
using values::StreamIdText;

void write_hash(json::Writer& out, const values::HashView& hash) {
  out.begin_array();
  hash.for_each([&](const values::HashField& field) {
    out.begin_array();
    out.bytes(field.member);
    out.bytes(field.value);
    if (field.expiry != kNoExpiry) out.value(field.expiry);
    out.end_array();
  });
  out.end_array();
}

void write_sorted_set(json::Writer& out, const values::SortedSetView& set) {
  out.begin_array();
  set.visit_all([&](Bytes member, double score) {
    out.begin_array();
    out.bytes(member);
    out.score(score);
    out.end_array();
  });
  out.end_array();
}

void write_pending(json::Writer& out, const values::StreamGroup& group) {
  out.begin_array();
  const auto& entries = group.pending();
  for (auto at = entries.begin(); !entries.is_end(at); at = entries.next(at)) {
    const values::StreamPending& entry = entries.at(at);
    out.array({StreamIdText(entry.id).text(), json::bytes(entry.consumer->name), entry.delivered,
               entry.deliveries});
  }
  out.end_array();
}

void write_group(json::Writer& out, Bytes name, const values::StreamGroup& group) {
  const auto write_consumer = [](json::Writer& to, const auto& each) { to.bytes(each.first); };
  out.object({{"name", json::bytes(name)},
              {"last_id", StreamIdText(group.last_id).text()},
              {"entries_read", group.entries_read},
              {"consumers", json::list(group.consumers(), write_consumer)},
              {"pending", [&](json::Writer& to) { write_pending(to, group); }}});
}

void write_entries(json::Writer& out, const values::StreamValue& stream) {
  out.begin_array();
  values::StreamReader reader(stream, values::kStreamIdMin, values::kStreamIdMax);
  while (reader.next()) {
    values::StreamEntry& entry = reader.entry();
    out.begin_array();
    out.value(StreamIdText(entry.id).text());
    values::StreamEntry::Room room;
    for (std::uint64_t i = 0; i < entry.pairs; ++i) {
      const auto pair = entry.next_pair(room);
      out.bytes(pair.field);
      out.bytes(pair.value);
    }
    out.end_array();
  }
  out.end_array();
}

void write_stream(json::Writer& out, const values::StreamValue& stream) {
  const auto write_named_group = [](json::Writer& to, const auto& each) {
    write_group(to, each.first, each.second);
  };
  out.object({{"last_id", StreamIdText(stream.last_id()).text()},
              {"entries_added", stream.entries_added()},
              {"max_deleted_id", StreamIdText(stream.max_deleted_id()).text()},
              {"entries", [&](json::Writer& to) { write_entries(to, stream); }},
              {"groups", json::list(stream.groups(), write_named_group)}});
}

template <class Value>
  requires requires(json::Writer& out, const Value& value) { value.write_json(out); }
void write_opaque(json::Writer& out, const Value& value) {
  value.write_json(out);
}

// The other opaque types have an overload here. The items of a filter cannot be listed, so its
// parameters and counters are written.
void write_opaque(json::Writer& out, const sketches::BloomFilter& filter) {
  const auto write_layer = [](json::Writer& to, const sketches::BloomFilter::Layer& layer) {
    to.object({{"capacity", layer.figures.capacity},
               {"items", layer.figures.items},
               {"error_rate", layer.figures.error_rate},
               {"bytes", layer.bits.size()}});
  };
  out.object({{"items", filter.items()}, {"layers", json::list(filter.layers(), write_layer)}});
}

void write_opaque(json::Writer& out, const sketches::CuckooFilter& filter) {
  const auto write_layer = [&](json::Writer& to, const sketches::PagedBytes& layer) {
    to.object({{"buckets", filter.buckets_in(layer)}});
  };
  out.object({{"items", filter.counters().items},
              {"deleted", filter.counters().deleted},
              {"bucket_size", filter.options().bucket_size},
              {"layers", json::list(filter.layers(), write_layer)}});
}

void write_opaque(json::Writer& out, const sketches::CountMinSketch& sketch) {
  out.object({{"width", sketch.width()}, {"depth", sketch.depth()}, {"count", sketch.count()}});
}

void write_opaque(json::Writer& out, const sketches::TopK& top) {
  const sketches::TopK::Options& options = top.options();
  const auto write_kept = [](json::Writer& to, const sketches::TopK::Kept& kept) {
    to.array({json::bytes(kept.item), kept.count});
  };
  out.object({{"k", options.k},
              {"width", options.width},
              {"depth", options.depth},
              {"decay", options.decay},
              {"items", json::list(top.list(), write_kept)}});
}

void write_opaque(json::Writer& out, const vector_sets::VectorSet& set) {
  const auto write_number = [](json::Writer& to, float each) { to.value(double{each}); };
  const auto write_elements = [&](json::Writer& to) {
    to.begin_array();
    set.visit_from("", [&](const vector_sets::Element& each) {
      to.object({{"name", json::bytes(each.name())},
                 {"vector", json::list(set.form().restore(each.vector()), write_number)},
                 {"attributes", json::bytes(each.attributes())}});
      return true;
    });
    to.end_array();
  };
  out.object({{"dimension", set.form().dimension},
              {"quantisation", Bytes(set.form().quantisation_name())},
              {"elements", write_elements}});
}

void write_opaque(json::Writer& out, const suggestions::Suggestions& all) {
  out.begin_array();
  for (std::size_t i = 0; i < all.size(); ++i) {
    const suggestions::Suggestion each = all.at(i);
    out.array({json::bytes(each.text), format_double(each.score), json::bytes(each.payload)});
  }
  out.end_array();
}

// A document is written as a string, so that no reader of the line rounds its numbers.
void write_opaque(json::Writer& out, documents::Value root) { out.bytes(json_of(root)); }

void write_value(json::Writer& out, const store::Entry& entry) {
  IntegerText room;
  const auto write_element = [&](const ListpackValue& each) { out.bytes(each.as_text(room)); };
  switch (shape_of(entry.type())) {
    case values::Shape::string:
      return out.bytes(entry.text(room));
    case values::Shape::list:
      out.begin_array();
      values::ListView(entry.body()).visit_all(write_element);
      return out.end_array();
    case values::Shape::set:
      out.begin_array();
      values::Set::of(entry.body()).for_each(write_element);
      return out.end_array();
    case values::Shape::sorted_set:
      return write_sorted_set(out, values::SortedSetView(entry.body()));
    case values::Shape::hash:
      return write_hash(out, values::HashView(entry.body()));
    case values::Shape::stream:
      return write_stream(out, *entry.body().as<values::StreamValue>());
    case values::Shape::opaque:
      return values::with_opaque(
          entry.type(), [&]<class Handle>(Handle) { write_opaque(out, Handle::of(entry.body())); });
  }
}

}  // namespace

Result<persist::OwnedEntry> load_entry(const persist::RdbKey& key) {
  const values::EncodingLimits limits;
  TRY(store::Entry * loaded, persist::load_value(key, {.limits = limits, .keep_expired = true}));
  return persist::OwnedEntry(loaded);
}

void write_key(json::Writer& out, json::Members first, std::uint64_t database,
               const persist::RdbKey& key, const store::Entry& entry) {
  out.begin_object();
  out.members(first);
  out.members(
      {{"db", database}, {"key", json::bytes(key.key)}, {"type", values::name_of(entry.type())}});
  if (key.meta.expires_at) out.member("expires_at", *key.meta.expires_at);
  out.member("value", [&](json::Writer& to) { write_value(to, entry); });
  out.end_object();
}

void write_unknown_key(json::Writer& out, json::Members first, std::int64_t database, Bytes name,
                       Bytes stored) {
  out.begin_object();
  out.members(first);
  out.members({{"db", database},
               {"key", json::bytes(name)},
               {"type", "unknown"},
               {"value", [&](json::Writer& to) { to.hex(stored); }}});
  out.end_object();
}

}  // namespace banyan::changes
