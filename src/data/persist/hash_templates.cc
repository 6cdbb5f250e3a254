#include "data/persist/hash_templates.h"

#include <fmt/core.h>

#include "base/number.h"
#include "data/encodings/disputed_lengths.h"
#include "data/encodings/listpack.h"
#include "data/persist/rdb_append.h"

namespace banyan::persist {
namespace {

using TextList = std::vector<std::string>;

Result<TextList> read_texts(RdbReader& reader, std::uint64_t count) {
  TextList texts;
  std::string scratch;
  while (texts.size() < count) {
    TRY(const Bytes text, reader.string(scratch));
    texts.emplace_back(text);
  }
  return texts;
}

Result<TextList> read_packed_texts(RdbReader& reader) {
  std::string scratch;
  TRY(Bytes bytes, reader.string(scratch));
  if (!encodings::accept_listpack(bytes, scratch))
    return reader.corrupt("the listpack of a hash with a template is invalid");
  const encodings::ListpackView pack(bytes.data());
  TextList texts;
  IntegerText room;
  for (auto at = pack.begin(); at != pack.end(); at = pack.after(at))
    texts.emplace_back(pack.text(at, room));
  return texts;
}

Result<TextList> read_own_names(RdbReader& reader) {
  TRY(const std::uint64_t form, reader.length());
  if (form == 0) return read_packed_texts(reader);
  if (form != 1) return reader.corrupt(fmt::format("unknown form {} of a hash template", form));
  TRY(const std::uint64_t count, reader.length());
  return read_texts(reader, count);
}

}  // namespace

Result<> HashTemplates::define(RdbReader& reader) {
  TRY(const std::uint64_t number, reader.length());
  TRY(const std::uint64_t count, reader.length());
  TRY(Texts names, read_texts(reader, count));
  if (names_.emplace(number, std::move(names)).second) return {};
  return reader.corrupt(fmt::format("the hash template {} is defined twice", number));
}

Result<const HashTemplates::Texts*> HashTemplates::find(const RdbReader& reader,
                                                        std::uint64_t number) const {
  if (const auto found = names_.find(number); found != names_.end()) return &found->second;
  return reader.corrupt(fmt::format("a hash refers to the undefined template {}", number));
}

Result<std::string> HashTemplates::expand(RdbReader& reader, std::uint8_t type) const {
  const bool has_names = type == 29 || type == 31, is_packed = type <= 30;
  Texts own_names, values;
  const Texts* names = &own_names;
  if (has_names) {
    TRY(own_names, read_own_names(reader));
  } else if (!is_packed) {
    TRY(const std::uint64_t number, reader.length());
    TRY(names, find(reader, number));
  }
  TRY(values, is_packed ? read_packed_texts(reader) : read_texts(reader, names->size()));
  if (is_packed) {
    const auto number = values.empty() ? std::nullopt : parse_unsigned(values.front());
    if (!number) return reader.corrupt("a hash lacks the number of its template");
    values.erase(values.begin());
    if (!has_names) {
      TRY(names, find(reader, *number));
    }
  }
  if (names->size() != values.size())
    return reader.corrupt(fmt::format("a hash has {} values for the {} fields of its template",
                                      values.size(), names->size()));
  std::string payload;
  append_length(payload, values.size());
  for (std::size_t i = 0; i < values.size(); ++i) {
    append_string(payload, (*names)[i], Compression::off);
    append_string(payload, values[i], Compression::off);
  }
  return payload;
}

}  // namespace banyan::persist
