// This file has the commands for t-digests, and is included in the same way as commands.inc. The
// estimates of an empty t-digest are NaN.

R<bool> tdigest_create(Word key, const Words& options = {}) {
  return go<bool>({"TDIGEST.CREATE", key}, options);
}
R<bool> tdigest_add(Word key, const Words& values) {
  return go<bool>({"TDIGEST.ADD", key}, values);
}
R<bool> tdigest_merge(Word destination, const Words& sources, const Words& more = {}) {
  return go<bool>({"TDIGEST.MERGE", destination, sources.size()}, sources, more);
}
R<bool> tdigest_reset(Word key) { return go<bool>({"TDIGEST.RESET", key}); }

R<std::vector<double>> tdigest_quantile(Word key, const Words& fractions) {
  return go<std::vector<double>>({"TDIGEST.QUANTILE", key}, fractions);
}
R<std::vector<double>> tdigest_cdf(Word key, const Words& values) {
  return go<std::vector<double>>({"TDIGEST.CDF", key}, values);
}
R<double> tdigest_min(Word key) { return go<double>({"TDIGEST.MIN", key}); }
R<double> tdigest_max(Word key) { return go<double>({"TDIGEST.MAX", key}); }
R<double> tdigest_trimmed_mean(Word key, Word low_fraction, Word high_fraction) {
  return go<double>({"TDIGEST.TRIMMED_MEAN", key, low_fraction, high_fraction});
}
