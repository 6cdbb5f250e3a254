#include "search/index/extractor.h"

#include "search/requests/options.h"

namespace banyan::search {

Extractor::Extractor(Definition definition) : definition_(std::move(definition)) {
  const Definition& its = definition_;
  for (const Field& field : its.fields) sources_.emplace_back(field.path, its.is_json);
  if (!its.language_path().empty()) language_source_.emplace(its.language_path(), its.is_json);
  if (!its.score_path().empty()) score_source_.emplace(its.score_path(), its.is_json);
  if (!its.payload_path().empty()) payload_source_.emplace(its.payload_path(), its.is_json);
  if (its.filter.empty()) return;
  Result<Expression> filter = parse_expression(its.filter, [&](Bytes name) -> Result<std::size_t> {
    const Load load = load_of(name, &its);
    filter_loads_.emplace_back(load, Source(load.path, its.is_json));
    return filter_loads_.size() - 1;
  });
  CHECK(filter.has_value());  // parse_definition() has accepted it
  filter_ = *std::move(filter);
}

void Extractor::capture(const store::Entry& entry, std::string& out) const {
  for (std::size_t i = 0; i < sources_.size(); ++i)
    search::capture(sources_[i], definition_.fields[i], entry, out);
  if (language_source_) search::capture(*language_source_, Field(), entry, out);
}

std::string Extractor::read(Bytes captured, UnixMs as_of, std::span<Captured> fields) const {
  CHECK(!captured.empty());
  for (Captured& field : fields) field = take_captured(captured, as_of);
  if (!language_source_) return {};
  const Captured name = take_captured(captured, as_of);
  if (name.state != Captured::State::present) return {};
  return parse_language(Unpacker(name.values).text()).value_or("");
}

bool Extractor::passes_filter(const store::Entry& entry, UnixMs as_of) const {
  if (!filter_) return true;
  Row row;
  for (const auto& [load, source] : filter_loads_) row.push_back(source.load(load, entry, as_of));
  return admits(*filter_, row);
}

std::optional<float> Extractor::score(const store::Entry& entry, UnixMs as_of) const {
  if (!score_source_) return std::nullopt;
  const double score = score_source_->load({}, entry, as_of).as_number().value_or(NAN);
  return static_cast<float>(std::abs(score) <= 1e30 ? score : definition_.score);
}

std::shared_ptr<const Extractor> Extractors::of(Definition definition) {
  if (by_words_.size() >= next_clean_up_) {
    std::erase_if(by_words_, [](const auto& each) { return each.second.expired(); });
    next_clean_up_ = 2 * by_words_.size();
  }
  definition.prefixes = {""};
  std::weak_ptr<const Extractor>& known = by_words_[definition.words()];
  std::shared_ptr<const Extractor> extractor = known.lock();
  if (extractor == nullptr) known = extractor = std::make_shared<Extractor>(std::move(definition));
  return extractor;
}

}  // namespace banyan::search
