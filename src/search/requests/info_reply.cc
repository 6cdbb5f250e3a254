// The reply of FT.INFO. Some libraries read it by position, so it has the members of RediSearch 2.4
// in their order, including those for structures that Banyan does not have.
#include "search/requests/replies.h"

namespace banyan::search {
namespace {

// Counts the members of a map while they are written.
class MapWriter {
 public:
  explicit MapWriter(resp::ReplyWriter& reply) : reply_(reply), map_(reply.begin_map()) {}
  ~MapWriter() { reply_.end_map(map_, pairs_); }
  MapWriter(const MapWriter&) = delete;
  MapWriter& operator=(const MapWriter&) = delete;

  resp::ReplyWriter& member(Bytes name) {
    ++pairs_;
    reply_.simple(name);
    return reply_;
  }
  void count(Bytes name, double value) { member(name).integer(static_cast<std::int64_t>(value)); }
  void megabytes(Bytes name, double bytes) { member(name).real(bytes / (1 << 20)); }
  void texts(Bytes name, const Words& all) {
    member(name).array(all.size());
    for (const std::string& each : all) reply_.bulk(each);
  }

 private:
  resp::ReplyWriter& reply_;
  const resp::ReplyWriter::Deferred map_;
  std::size_t pairs_ = 0;
};

void write_rule(resp::ReplyWriter& reply, const Definition& definition) {
  MapWriter map(reply);
  map.member("key_type").simple(definition.is_json ? "JSON" : "HASH");
  map.texts("prefixes", definition.prefixes);
  if (!definition.filter.empty()) map.member("filter").bulk(definition.filter);
  if (definition.language != "english") map.member("default_language").bulk(definition.language);
  if (!definition.language_field.empty())
    map.member("language_field").bulk(definition.language_field);
  map.member("default_score").real(definition.score);
  if (!definition.score_field.empty()) map.member("score_field").bulk(definition.score_field);
  if (!definition.payload_field.empty()) map.member("payload_field").bulk(definition.payload_field);
}

void write_vector_options(resp::ReplyWriter& reply, const VectorOptions& options) {
  const auto text = [&](Bytes name, Bytes value) { reply.simple(name), reply.simple(value); };
  const auto count = [&](Bytes name, std::uint32_t value) {
    reply.simple(name), reply.integer(value);
  };
  const vectors::Space& space = options.graph.space;
  text("algorithm", options.is_flat() ? "FLAT" : "HNSW");
  text("data_type", vectors::kElementNames[std::to_underlying(space.element)]);
  count("dim", space.dimension);
  text("distance_metric", vectors::kMetricNames[std::to_underlying(space.metric)]);
  if (options.is_flat()) return;
  count("M", options.graph.links);
  count("ef_construction", options.graph.build_width);
  count("ef_runtime", options.extra_width);
}

// In RESP2, the flags follow the pairs as single words.
void write_attribute(resp::ReplyWriter& reply, const Field& field) {
  std::vector<Bytes> flags = field.flags();
  if (!field.phonetic_matcher.empty()) flags.emplace_back("PHONETIC");
  const std::size_t pairs = field.type <= FieldType::tag || field.type == FieldType::shape ? 4
                            : field.type != FieldType::vector                              ? 3
                            : field.vector.is_flat()                                       ? 7
                                                                                           : 10;
  const bool is_map = reply.protocol() == resp::Protocol::resp3;
  is_map ? reply.map(pairs + 1) : reply.array(2 * pairs + flags.size());
  reply.simple("identifier");
  reply.bulk(field.path);
  reply.simple("attribute");
  reply.bulk(field.name);
  reply.simple("type");
  reply.simple(name_of(field.type));
  if (field.type == FieldType::text) {
    reply.simple("WEIGHT");
    reply.real(field.weight);
  } else if (field.type == FieldType::tag) {
    reply.simple("SEPARATOR");
    reply.bulk({&field.separator, field.separator == 0 ? 0U : 1U});
  } else if (field.type == FieldType::vector) {
    write_vector_options(reply, field.vector);
  } else if (field.type == FieldType::shape) {
    reply.simple("coord_system");
    reply.simple(field.is_spherical ? "SPHERICAL" : "FLAT");
  }
  if (is_map) {
    reply.simple("flags");
    reply.array(flags.size());
  }
  for (const Bytes flag : flags) reply.simple(flag);
}

void write_sizes(MapWriter& map, const Figures& figures) {
  const auto ratio = [](double a, double b) { return b == 0 ? 0 : a / b; };
  map.count("num_docs", figures.documents);
  map.count("max_doc_id", figures.documents);
  map.count("num_terms", figures.terms);
  map.count("num_records", figures.records);
  map.megabytes("inverted_sz_mb", figures.posting_bytes);
  map.megabytes("vector_index_sz_mb", figures.vector_bytes);
  map.count("total_inverted_index_blocks", 0);
  map.megabytes("offset_vectors_sz_mb", 0);
  map.megabytes("doc_table_size_mb", figures.document_bytes);
  map.megabytes("sortable_values_size_mb", 0);
  map.megabytes("key_table_size_mb", 0);
  map.member("records_per_doc_avg").real(ratio(figures.records, figures.documents));
  map.member("bytes_per_record_avg").real(ratio(figures.posting_bytes, figures.records));
  map.member("offsets_per_term_avg").real(0);
  map.member("offset_bits_per_record_avg").real(0);
}

// Client libraries need these members, although Banyan does not count them for each index.
void write_figures_of_redis(MapWriter& map) {
  for (const char* const name : {"cleaning", "number_of_uses"}) map.count(name, 0);
  for (const char* const name :
       {"geoshapes_sz_mb", "tag_overhead_sz_mb", "text_overhead_sz_mb", "total_indexing_time"})
    map.member(name).real(0);
  {
    MapWriter collector(map.member("gc_stats"));
    for (const char* const name :
         {"bytes_collected", "total_ms_run", "total_cycles", "average_cycle_time_ms",
          "last_run_time_ms", "gc_numeric_trees_missed", "gc_blocks_denied"})
      collector.member(name).real(0);
  }
  MapWriter cursors(map.member("cursor_stats"));
  for (const char* const name : {"global_idle", "global_total", "index_capacity", "index_total"})
    cursors.count(name, 0);
}

void write_errors(resp::ReplyWriter& reply, const Figures& figures) {
  MapWriter errors(reply);
  errors.count("indexing failures", figures.failures);
  const bool has_failed = !figures.last_error.empty();
  errors.member("last indexing error").bulk(has_failed ? figures.last_error : "N/A");
  errors.member("last indexing error key").bulk(has_failed ? figures.last_error_key : "N/A");
  errors.member("background indexing status")
      .bulk(figures.build_error.empty() ? "OK" : "OOM failure");
}

}  // namespace

void write_info(resp::ReplyWriter& reply, const Catalog::Named& index, const Figures& figures) {
  const Definition& definition = *index.second.definition;
  MapWriter map(reply);
  map.member("index_name").bulk(index.first);
  const std::vector<Bytes> savings = definition.savings();
  map.texts("index_options", {savings.begin(), savings.end()});
  write_rule(map.member("index_definition"), definition);
  map.member("attributes").array(definition.fields.size());
  for (const Field& field : definition.fields) write_attribute(reply, field);
  write_sizes(map, figures);
  map.count("hash_indexing_failures", figures.failures);
  map.count("indexing", figures.scanned_share < 1 && figures.build_error.empty() ? 1 : 0);
  map.member("percent_indexed").real(figures.scanned_share);
  write_figures_of_redis(map);
  if (definition.stop_words != StopWords::english())
    map.texts("stopwords_list", definition.stop_words.words());
  map.megabytes("total_index_memory_sz_mb", figures.memory_bytes());
  map.count("unlinked_vectors", figures.unlinked_vectors);
  write_errors(map.member("Index Errors"), figures);
  MapWriter dialects(map.member("dialect_stats"));
  for (unsigned dialect = 1; dialect <= 4; ++dialect)
    dialects.count("dialect_" + std::to_string(dialect), figures.dialects >> dialect & 1);
}

}  // namespace banyan::search
