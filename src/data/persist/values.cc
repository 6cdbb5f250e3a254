#include "data/persist/values.h"

#include <fmt/core.h>

#include "base/check.h"
#include "data/persist/rdb_shape.h"
#include "data/persist/value_hash.h"
#include "data/persist/value_list.h"
#include "data/persist/value_module.h"
#include "data/persist/value_set.h"
#include "data/persist/value_sorted_set.h"
#include "data/persist/value_stream.h"
#include "data/values/stream.h"

namespace banyan::persist {

using store::Entry;

namespace {

bool append_text(std::string& out, const Entry& entry, Compression compression,
                 ValueProgress& progress) {
  if (entry.is_integer()) {
    progress.spend(sizeof entry.integer());
    append_int_string(out, entry.integer());
    return true;
  }
  IntegerText room;
  const Bytes text = entry.text(room);
  // To compress a very long one takes so much time that others would notice: in pieces, it is
  // written as it is.
  constexpr std::size_t kOneElementMax = 4UL * 1024 * 1024;
  if (text.size() <= kOneElementMax || progress.work == ValueProgress::kAllWork) {
    progress.spend(text.size());
    append_string(out, text, compression);
    return true;
  }
  if (progress.next == 0) append_length(out, text.size());
  const Bytes piece = text.substr(progress.next, progress.work);
  out += piece;
  progress.next += piece.size();
  progress.spend(piece.size());
  return progress.next == text.size();
}

Result<Entry*> load_text(RdbReader& reader, Bytes key) {
  std::string scratch;
  TRY(const Bytes text, reader.string(scratch));
  return Entry::make(key, store::StringValue::of(text));
}

Result<Entry*> load_stream_entry(RdbReader& reader, RdbType type, Bytes key,
                                 const LoadOptions& options) {
  TRY(values::StreamValue stream, load_stream(reader, type, options.remark, options.limits));
  Entry* entry = Entry::make_collection(key, values::Type::stream);
  values::Stream::of(entry->body()) = std::move(stream);
  return entry;
}

}  // namespace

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
      return RdbType::module_2;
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

static Result<Entry*> load_checked(RdbReader& reader, RdbType type, Bytes key,
                                   const LoadOptions& options) {
  if (type == RdbType::string) return load_text(reader, key);
  if (is_list(type)) return load_list(reader, type, key, options.limits);
  if (type == RdbType::set || type == RdbType::set_intset || type == RdbType::set_listpack)
    return load_set(reader, type, key, options.limits);
  if (is_sorted_set(type)) return load_sorted_set(reader, type, key, options.limits);
  if (is_hash(type)) return load_hash(reader, type, key, options);
  if (is_stream(type)) return load_stream_entry(reader, type, key, options);
  return fail(Errc::corrupt, fmt::format("value type {} is not supported", type_byte(type)));
}

Result<Entry*> load_value(RdbReader& reader, RdbType type, Bytes key, const LoadOptions& options) {
  if (type == RdbType::module_2) {
    TRY(const std::uint64_t id, reader.length());
    return load_module_value(reader, id, key, options.limits.table_secret);
  }
  Result<Entry*> loaded = load_checked(reader, type, key, options);
  if (loaded) return loaded;
  return std::unexpected(
      std::move(loaded).error().in(fmt::format("{} integrity check failed", checked_name(type))));
}

}  // namespace banyan::persist
