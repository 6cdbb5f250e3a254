// The commands for time series, which are included like those of commands.inc. Timestamps are in
// milliseconds. time_series.h describes the results.

// ---- Series and rules.
R<bool> ts_create(Word key, const Words& options = {}) {
  return go<bool>({"TS.CREATE", key}, options);
}
// A retention of zero keeps all samples.
template <class Rep, class Period>
R<bool> ts_create(Word key, std::chrono::duration<Rep, Period> retention,
                  const TsLabels& labels = {}, const Words& more = {}) {
  const detail::PairWords<TsLabels::value_type> pairs(labels);
  return go<bool>({"TS.CREATE", key, "RETENTION", detail::to_ms(retention)}, more,
                  detail::after_keyword("LABELS", pairs.words()));
}
R<bool> ts_createrule(Word source, Word destination, Word aggregator, Interval bucket) {
  return go<bool>(
      {"TS.CREATERULE", source, destination, "AGGREGATION", aggregator, detail::to_ms(bucket)});
}
R<bool> ts_deleterule(Word source, Word destination) {
  return go<bool>({"TS.DELETERULE", source, destination});
}

// ---- Writing. All but ts_del() return timestamps. The time "*" is that of the server's clock.
R<std::int64_t> ts_add(Word key, Word time, Word value, const Words& more = {}) {
  return go<std::int64_t>({"TS.ADD", key, time, value}, more);
}
R<std::vector<TsAdded>> ts_madd(const Words& keys_times_and_values) {
  return go<std::vector<TsAdded>>({"TS.MADD"}, keys_times_and_values);
}
R<std::int64_t> ts_incrby(Word key, Word by, const Words& more = {}) {
  return go<std::int64_t>({"TS.INCRBY", key, by}, more);
}
R<std::int64_t> ts_decrby(Word key, Word by, const Words& more = {}) {
  return go<std::int64_t>({"TS.DECRBY", key, by}, more);
}
R<std::int64_t> ts_del(Word key, Word from, Word to) {
  return go<std::int64_t>({"TS.DEL", key, from, to});
}

// ---- Reading one series. A sample has one value, so `aggregator` is one name, such as "avg".
R<std::optional<TsSample>> ts_get(Word key, const Words& more = {}) {
  return go<std::optional<TsSample>>({"TS.GET", key}, more);
}
R<std::vector<TsSample>> ts_range(Word key, Word from = "-", Word to = "+",
                                  const Words& more = {}) {
  return go<std::vector<TsSample>>({"TS.RANGE", key, from, to}, more);
}
R<std::vector<TsSample>> ts_range(Word key, Word from, Word to, Word aggregator, Interval bucket,
                                  const Words& more = {}) {
  return go<std::vector<TsSample>>(
      {"TS.RANGE", key, from, to, "AGGREGATION", aggregator, detail::to_ms(bucket)}, more);
}
R<std::vector<TsSample>> ts_revrange(Word key, Word from = "-", Word to = "+",
                                     const Words& more = {}) {
  return go<std::vector<TsSample>>({"TS.REVRANGE", key, from, to}, more);
}
R<std::vector<TsSample>> ts_revrange(Word key, Word from, Word to, Word aggregator, Interval bucket,
                                     const Words& more = {}) {
  return go<std::vector<TsSample>>(
      {"TS.REVRANGE", key, from, to, "AGGREGATION", aggregator, detail::to_ms(bucket)}, more);
}

// ---- Queries by labels. A filter is a word such as "kind=heat". GROUPBY can follow the filters.
R<std::vector<std::string>> ts_queryindex(const Words& filters) {
  return go<std::vector<std::string>>({"TS.QUERYINDEX"}, filters);
}
R<TsSeriesByKey> ts_mget(const Words& filters, const Words& more = {}) {
  return go<TsSeriesByKey>({"TS.MGET"}, more, detail::after_keyword("FILTER", filters));
}
R<TsSeriesByKey> ts_mrange(const Words& filters, Word from = "-", Word to = "+",
                           const Words& more = {}) {
  return go<TsSeriesByKey>({"TS.MRANGE", from, to}, more, detail::after_keyword("FILTER", filters));
}
R<TsSeriesByKey> ts_mrange(const Words& filters, Word from, Word to, Word aggregator,
                           Interval bucket, const Words& more = {}) {
  return go<TsSeriesByKey>(
      {"TS.MRANGE", from, to, "AGGREGATION", aggregator, detail::to_ms(bucket)}, more,
      detail::after_keyword("FILTER", filters));
}
R<TsSeriesByKey> ts_mrevrange(const Words& filters, Word from = "-", Word to = "+",
                              const Words& more = {}) {
  return go<TsSeriesByKey>({"TS.MREVRANGE", from, to}, more,
                           detail::after_keyword("FILTER", filters));
}
R<TsSeriesByKey> ts_mrevrange(const Words& filters, Word from, Word to, Word aggregator,
                              Interval bucket, const Words& more = {}) {
  return go<TsSeriesByKey>(
      {"TS.MREVRANGE", from, to, "AGGREGATION", aggregator, detail::to_ms(bucket)}, more,
      detail::after_keyword("FILTER", filters));
}
