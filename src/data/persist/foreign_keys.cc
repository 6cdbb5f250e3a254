#include "data/persist/foreign_keys.h"

#include <fmt/core.h>

#include "data/persist/rdb_reader.h"
#include "data/persist/rdb_shape.h"
#include "data/persist/value_module.h"

namespace banyan::persist {

std::optional<std::string> foreign_type(RdbType type, Bytes payload) {
  if (opaque_type_of(type, payload)) return std::nullopt;
  if (type == RdbType::valkey_path_hash) return "pathhash";
  if (type != RdbType::module_2) return std::nullopt;
  const Result<std::uint64_t> id = RdbReader(payload).length();
  if (!id) return std::nullopt;
  return module_name(*id);
}

bool ForeignKeys::note(std::uint64_t database, const RdbKey& key) {
  const std::optional<std::string> type = foreign_type(key.type, key.payload);
  if (!type) return false;
  if (++count_ > kNamedMax) return true;
  std::string name(key.key.substr(0, 64));
  for (char& letter : name)
    if (letter < ' ' || letter > '~') letter = '?';
  const bool is_module = key.type == RdbType::module_2;
  std::string& keys =
      keys_by_type_[fmt::format("unsupported {}type '{}'", is_module ? "module " : "", *type)];
  keys += fmt::format("{}'{}' in DB {}", keys.empty() ? "" : ", ", name, database);
  return true;
}

Result<> ForeignKeys::verdict() const {
  if (!any()) return {};
  std::string text;
  for (const auto& [type, keys] : keys_by_type_)
    text += fmt::format("{}{} for {}", text.empty() ? "" : "; ", type, keys);
  return fail(Errc::corrupt,
              fmt::format("The snapshot contains {}data that Banyan cannot load: "
                          "{}{}. Delete these keys on the source server",
                          text.contains("module type") ? "module " : "", text,
                          has_enough() ? ", and perhaps more" : ""),
              {ErrorKind::foreign_data});
}

}  // namespace banyan::persist
