#include "data/persist/values.h"

#include <fmt/core.h>

#include "base/check.h"
#include "data/persist/rdb_shape.h"
#include "data/persist/stream_loader.h"
#include "data/persist/value_hash.h"
#include "data/persist/value_list.h"
#include "data/persist/value_module.h"
#include "data/persist/value_set.h"
#include "data/persist/value_sorted_set.h"
#include "data/persist/value_stream.h"
#include "data/persist/value_string.h"
#include "data/values/stream.h"

namespace banyan::persist {

using store::Entry;

RdbType rdb_type(const Entry& entry, config::RdbFormat format) {
  switch (shape_of(entry.type())) {
    case values::Shape::string:
      return RdbType::string;
    case values::Shape::list:
      return kListType;
    case values::Shape::set:
      return set_rdb_type(entry);
    case values::Shape::sorted_set:
      return sorted_set_rdb_type(entry);
    case values::Shape::hash:
      return hash_rdb_type(entry, format);
    case values::Shape::stream:
      return stream_rdb_type(values::Stream::of(entry.body()), format);
    case values::Shape::opaque:
      return opaque_rdb_type(entry.type());
  }
  return RdbType::string;
}

void append_value(std::string& out, const Entry& entry, ValueForm form) {
  ValueProgress progress;
  CHECK(append_value(out, entry, form, progress));
}

bool append_value(std::string& out, const Entry& entry, ValueForm form, ValueProgress& progress) {
  const Compression compression = form.compression;
  switch (shape_of(entry.type())) {
    case values::Shape::string:
      return append_text(out, entry, compression, progress);
    case values::Shape::list:
      return append_list(out, entry, compression, progress);
    case values::Shape::set:
      return append_set(out, entry, compression, progress);
    case values::Shape::sorted_set:
      return append_sorted_set(out, entry, compression, progress);
    case values::Shape::hash:
      return append_hash(out, entry, form, progress);
    case values::Shape::stream:
      return append_stream(out, values::Stream::of(entry.body()), form, progress);
    case values::Shape::opaque:
      return append_module_value(out, entry, compression, progress);
  }
  return true;
}

void go_on_with(const Entry& copy, const Entry& entry, ValueProgress& progress) {
  if (entry.type() == values::Type::stream)
    go_on_with(values::Stream::of(copy.body()), values::Stream::of(entry.body()), progress);
}

// These names precede "integrity check failed", a phrase that Redis's tests look for.
static std::string_view checked_name(RdbType type) {
  constexpr std::pair<RdbType, std::string_view> kNames[] = {
      {RdbType::hash_zipmap, "Zipmap"},        {RdbType::list_ziplist, "List ziplist"},
      {RdbType::set_intset, "Intset"},         {RdbType::zset_ziplist, "Zset ziplist"},
      {RdbType::hash_ziplist, "Hash ziplist"},
  };
  for (const auto& [known, name] : kNames)
    if (known == type) return name;
  return is_stream(type) ? "Stream listpack" : type_name(type);
}

Error failed_check(RdbType type, Error cause) {
  if (type == RdbType::module_2) return cause;  // it names the module's type
  return std::move(cause).in(fmt::format("{} integrity check failed", checked_name(type)));
}

std::unique_ptr<ValueLoader> loader_for(RdbType type, Bytes key, const LoadOptions& options) {
  if (type == RdbType::string) return text_loader(key);
  if (is_list(type)) return list_loader(type, key, options.limits);
  if (type == RdbType::set) return set_loader(key, options.limits);
  if (type == RdbType::zset || type == RdbType::zset_2)
    return sorted_set_loader(type, key, options.limits);
  if (is_stream(type)) return stream_loader(type, key, options);
  if (is_hash(type) && !is_packed_hash(type)) return hash_loader(type, key, options);
  return opaque_loader(type, key, options.limits.table_secret);
}

static Result<Entry*> load_checked(RdbReader& reader, RdbType type, Bytes key,
                                   const LoadOptions& options) {
  if (type == RdbType::string) return load_text(reader, key);
  if (is_packed_hash(type)) return load_packed_hash(reader, type, key, options);
  if (type == RdbType::set_intset || type == RdbType::set_listpack)
    return load_packed_set(reader, type, key, options.limits);
  if (type == RdbType::zset_ziplist || type == RdbType::zset_listpack)
    return load_packed_sorted_set(reader, type, key, options.limits);
  const std::unique_ptr<ValueLoader> loader = loader_for(type, key, options);
  if (loader == nullptr)
    return fail(Errc::corrupt, fmt::format("value type {} is not supported", type_byte(type)));
  for (bool is_last = false; !is_last;) {
    TRY(is_last, loader->step(reader));
  }
  return loader->take();
}

Result<Entry*> load_value(RdbReader& reader, RdbType type, Bytes key, const LoadOptions& options) {
  Result<Entry*> loaded = load_checked(reader, type, key, options);
  if (loaded) return loaded;
  return std::unexpected(failed_check(type, std::move(loaded).error()));
}

}  // namespace banyan::persist
