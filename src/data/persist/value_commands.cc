#include "data/persist/value_commands.h"

#include "base/check.h"
#include "base/crc.h"
#include "data/persist/dump.h"
#include "data/persist/stream_commands.h"
#include "data/persist/value_elements.h"
#include "data/persist/values.h"
#include "data/values/opaque_body.h"
#include "data/values/stream.h"

namespace banyan::persist {
namespace {

using store::Entry;

// Writes the last argument of a command from the byte `progress.next` on. Returns true at its end.
bool write_long_word(CommandWriter& out, Bytes text, const CommandForm& form) {
  ValueProgress& progress = out.progress();
  const Bytes part = text.substr(progress.next, form.cuts_commands ? progress.work : Bytes::npos);
  out.part(part);
  progress.next += part.size();
  if (progress.next == text.size()) out.end_word();
  return progress.next == text.size();
}

bool write_string(CommandWriter& out, const Entry& entry, const CommandForm& form) {
  IntegerText room;
  const Bytes text = entry.text(room);
  if (out.progress().commands == 0) {
    out.begin("SET", 1);
    out.begin_word(text.size());
  }
  return write_long_word(out, text, form);
}

// The expiry times follow all the fields.
bool write_hash(CommandWriter& out, const values::Body& body) {
  ValueProgress& progress = out.progress();
  if (!progress.is_second_pass) {
    const auto add = [&](const values::HashField& f) { out.item("HSET", {f.member, f.value}); };
    if (!visit_hash(body, progress, add)) return false;
    if (values::HashView(body).soonest_expiry() == kNoExpiry) return true;
    progress.is_second_pass = true;
    progress.next = 0;
  }
  return visit_hash(body, progress, [&](const values::HashField& field) {
    if (field.expiry != kNoExpiry)
      out.command("HPEXPIREAT", {std::to_string(field.expiry), "FIELDS", "1", field.member});
  });
}

bool write_sorted_set(CommandWriter& out, const values::Body& body) {
  return visit_ranks(body, out.progress(), [&](const auto& set, const values::RankRange& range) {
    set.visit_texts(range, values::Direction::up, [&](Bytes member, Bytes score) {
      out.item("ZADD", {score, member});
      out.spend(member.size() + score.size());
    });
  });
}

// RESTORE needs the size of its payload first, so that is made in a pass of its own.
bool write_restore(CommandWriter& out, const Entry& entry, const CommandForm& form) {
  struct Dump {
    std::string payload;
    std::uint64_t checksum = 0;
    ValueProgress progress;
  };
  auto& dump = out.notes<Dump>();
  if (!out.progress().is_second_pass) {
    const std::size_t before = dump.payload.size();
    if (before == 0) begin_dump(dump.payload, rdb_type(entry));
    dump.progress.work = out.work_left();
    const bool is_whole = append_value(dump.payload, entry, Compression::lzf, dump.progress);
    out.progress().work = dump.progress.work;
    dump.checksum = crc64(dump.checksum, Bytes(dump.payload).substr(before));
    if (!is_whole) return false;
    end_summed_dump(dump.payload, dump.checksum, rdb_version_for(rdb_type(entry)));
    out.progress().is_second_pass = true;
    out.begin("RESTORE", 2);
    out.word("0");
    out.begin_word(dump.payload.size());
  }
  return write_long_word(out, dump.payload, form);
}

bool write_opaque(CommandWriter& out, const Entry& entry, const CommandForm& form) {
  std::optional<bool>& has_recipe = out.progress().is_divided;
  if (!has_recipe) has_recipe = !is_one_command(entry, form.division);
  return values::with_opaque(entry.type(), [&]<class Handle>(Handle) {
    if constexpr (requires { write_recipe(out, Handle::of(entry.body())); })
      if (*has_recipe) return write_recipe(out, Handle::of(entry.body()));
    return write_restore(out, entry, form);
  });
}

bool write_value(CommandWriter& out, const Entry& entry, const CommandForm& form) {
  switch (shape_of(entry.type())) {
    case values::Shape::string:
      return write_string(out, entry, form);
    case values::Shape::list:
      return visit_list(entry.body(), out.progress(), [&](Bytes v) { out.item("RPUSH", {v}); });
    case values::Shape::set:
      return visit_set(entry.body(), out.progress(), [&](Bytes v) { out.item("SADD", {v}); });
    case values::Shape::sorted_set:
      return write_sorted_set(out, entry.body());
    case values::Shape::hash:
      return write_hash(out, entry.body());
    case values::Shape::stream:
      return write_stream_commands(out, values::Stream::of(entry.body()));
    case values::Shape::opaque:
      break;
  }
  return write_opaque(out, entry, form);
}

}  // namespace

void append_as_commands(std::string& out, const Entry& entry) {
  ValueProgress progress;
  const bool is_whole = append_as_commands(out, entry, entry.key(), {}, progress);
  CHECK(is_whole);
}

bool append_as_commands(std::string& out, const Entry& entry, Bytes key, const CommandForm& form,
                        ValueProgress& progress) {
  CommandWriter writer(out, key, form.division, progress);
  if (!write_value(writer, entry, form)) return false;
  if (entry.has_expiry()) writer.command("PEXPIREAT", {std::to_string(entry.expiry())});
  return true;
}

bool is_one_command(const Entry& entry, const encodings::Division& division) {
  if (!is_opaque(entry.type())) return entry.is_string();
  return values::with_opaque(entry.type(), [&]<class Handle>(Handle) {
    if constexpr (requires { is_divided(Handle::of(entry.body()), division); })
      return !is_divided(Handle::of(entry.body()), division);
    return true;
  });
}

}  // namespace banyan::persist
