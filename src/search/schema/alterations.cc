#include "search/schema/alterations.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "base/check.h"
#include "base/crc.h"
#include "base/packing.h"

namespace banyan::search {

Alterations::Alterations(const Definition& created, std::uint64_t version)
    : definition_(created), since_(version), version_(version) {
  add_fields_from(0);
}

void Alterations::add_fields_from(std::size_t first) {
  for (std::size_t place = first; place < definition_.fields.size(); ++place)
    fields_[{version_, place, definition_.fields[place].words()}] = version_;
}

void Alterations::alter(const Definition& altered, std::uint64_t version) {
  version_ = version;
  for (auto& [addition, included] : fields_) included = version;
  add_fields_from(std::exchange(definition_, altered).fields.size());
}

void Alterations::absorb(const Alterations* other, std::uint64_t version) {
  if (other != nullptr && other->definition_.has_options_of(definition_)) {
    since_ = std::max(since_, other->since_);
    for (const auto& [addition, included] : other->fields_)
      fields_[addition] = std::max(fields_[addition], included);
  } else {
    const bool wins_ties = other != nullptr && other->rank() > rank();
    since_ = std::clamp(version + (wins_ties ? 1 : 0), since_, version_);
  }
  std::erase_if(fields_, [&](const auto& each) { return each.second < since_; });
  CHECK(choose_fields().has_value());
}

Result<> Alterations::choose_fields() {
  std::set<std::string> names;
  std::vector<Field> chosen;
  for (const auto& [addition, included] : fields_ | std::views::reverse) {
    const std::vector<Bytes> words = views_of(addition.field);
    Arguments arguments(words);
    TRY(Field field, parse_field(definition_, arguments));
    if (names.insert(field.name).second) chosen.push_back(std::move(field));
  }
  std::ranges::reverse(chosen);
  chosen.resize(std::min(chosen.size(), kFieldsMax));
  definition_.fields = std::move(chosen);
  return {};
}

std::uint64_t Alterations::rank() const {
  std::string options;
  for (const std::string& word : definition_.option_words()) pack_text(options, word);
  return crc64(0, options);
}

Words Alterations::words() const {
  std::string record;
  std::uint64_t weight = 0;
  pack_number(record, since_);
  for (const auto& [addition, included] : fields_) {
    for (const std::uint64_t number : {included, addition.version, addition.place})
      pack_number(record, number);
    pack_number(record, addition.field.size());
    for (const std::string& word : addition.field) pack_text(record, word);
    weight += included - since_ + 1;
  }
  const std::string order = fmt::format("{:016x}{:016x}{:016x}", rank(), since_, weight);
  return {"SCORE_FIELD", order, "SCORE_FIELD", record, "SCORE_FIELD", ""};
}

Result<Alterations> Alterations::parse(Arguments& arguments, std::uint64_t version) {
  std::array<Bytes, 3> texts;
  for (Bytes& text : texts)
    if (arguments.take("SCORE_FIELD")) text = arguments.text().value_or("");
  Alterations read({}, version);
  TRY(read.definition_, parse_definition(arguments));
  Unpacker in(texts[1]);
  read.since_ = in.number(version);
  bool has_version = false;
  while (!in.is_at_end()) {
    const std::uint64_t included = in.number(version);
    Addition addition{in.number(included), in.number(kFieldsMax), Words(in.count())};
    for (std::string& word : addition.field) word = in.text();
    if (included < read.since_ || !read.fields_.emplace(std::move(addition), included).second)
      in.spoil();
    has_version = has_version || included == version;
  }
  if (!in.is_good() || !has_version) return fail("the record of an altered index is damaged");
  TRY_DO(read.choose_fields());
  return read;
}

}  // namespace banyan::search
