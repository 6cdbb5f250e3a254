// Also XDELEX and XACKDEL.
#include "commands/streams/stream_delete.h"

#include <algorithm>
#include <string>
#include <vector>

#include "commands/streams/stream_handlers.h"
#include "data/values/stream.h"

namespace banyan::streams {

using namespace commands;

namespace {

// The reply for one ID.
enum class Deletion : std::int8_t { not_found = -1, done = 1, still_needed = 2 };

void log_with_ids(Call& call, std::initializer_list<Bytes> head, std::span<const StreamId> ids) {
  if (ids.empty()) return;
  call.effects().changed(ids.size());
  std::vector<std::string> texts;
  for (const StreamId id : ids) texts.emplace_back(values::StreamIdText(id).text());
  std::vector<Bytes> words(head);
  words.insert(words.end(), texts.begin(), texts.end());
  call.effects().instead(words);
}

void acknowledge_everywhere(Call& call, values::StreamValue& stream,
                            std::span<const StreamId> ids) {
  for (const auto& [name, unchanged] : stream.groups()) {
    values::StreamGroup& group = *stream.find_group(name);
    std::vector<StreamId> acknowledged;
    for (const StreamId id : ids)
      if (group.acknowledge(id)) acknowledged.push_back(id);
    log_with_ids(call, {"XACK", call.key().text, name}, acknowledged);
  }
}

struct DeleteOptions {
  std::optional<References> references;
  std::span<const Bytes> ids;
};

Result<DeleteOptions> parse_delete_options(const Call& call, std::size_t first) {
  DeleteOptions options;
  for (std::size_t i = first; i < call.size(); ++i) {
    if (const auto references = references_arg(call, i); references && !options.references) {
      options.references = references;
      continue;
    }
    if (!call.is(i, "IDS") || ++i == call.size()) return fail(Errc::syntax);
    const std::int64_t count = parse_int(call.arg(i)).value_or(0);
    if (count < 1) return fail("Number of IDs must be a positive integer");
    if (static_cast<std::uint64_t>(count) >= call.size() - i)
      return fail("The `numids` parameter must match the number of arguments");
    options.ids = call.words.subspan(i + 1, static_cast<std::size_t>(count));
    i += options.ids.size();
  }
  if (options.ids.empty()) return fail("IDS option is required");
  return options;
}

// `group`: of XACKDEL, which deletes only what is pending there; null for XDELEX.
void delete_entries(Call& call, values::StreamValue& stream, values::StreamGroup* group,
                    References references, std::span<const StreamId> ids) {
  std::vector<StreamId> acknowledged, chosen, deleted;
  for (const StreamId id : ids) {
    Deletion outcome = Deletion::done;
    if (group != nullptr && group->acknowledge(id)) {
      acknowledged.push_back(id);
    } else if (group != nullptr) {
      outcome = Deletion::not_found;
    }
    if (outcome == Deletion::done && references == References::respect && stream.is_referenced(id))
      outcome = Deletion::still_needed;
    if (outcome == Deletion::done) {
      chosen.push_back(id);
      if (stream.erase({&id, 1}) > 0) {
        deleted.push_back(id);
      } else if (group == nullptr) {
        outcome = Deletion::not_found;
      }
    }
    call.reply.integer(static_cast<std::int64_t>(outcome));
  }
  call.effects().nothing();  // but for what follows
  if (group != nullptr) log_with_ids(call, {"XACK", call.key().text, call.arg(2)}, acknowledged);
  if (references == References::drop) acknowledge_everywhere(call, stream, chosen);
  log_with_ids(call, {"XDEL", call.key().text}, deleted);
  if (!deleted.empty()) call.db.notify(call.key(), EventKind::stream, "xdel");
}

Result<> delete_by_ids(Call& call, bool has_group) {
  TRY(const Database::Place place, call.db.place(call.key(), values::Type::stream));
  TRY(const DeleteOptions options, parse_delete_options(call, has_group ? 3 : 2));
  if (!place || (has_group && !values::Stream::of(place.entry()->body()).find_group(call.arg(2)))) {
    call.reply.array(options.ids.size());
    for (std::size_t i = 0; i < options.ids.size(); ++i)
      call.reply.integer(static_cast<std::int64_t>(Deletion::not_found));
    return {};
  }
  const auto first = static_cast<std::size_t>(options.ids.data() - call.words.data());
  TRY(const std::vector<StreamId> ids, stream_id_args(call, first, options.ids.size()));
  values::StreamValue& stream = values::Stream::of(call.db.writable(place)->body());
  call.reply.array(ids.size());
  delete_entries(call, stream, has_group ? stream.find_group(call.arg(2)) : nullptr,
                 options.references.value_or(References::keep), ids);
  return {};
}

}  // namespace

// ACKED may drop entries after one that stays. The log has only XDEL for those, which raises the
// highest deleted ID on replicas; so it is raised here too. Redis does not raise it.
std::uint64_t trim_with_references(Call& call, values::StreamValue& stream,
                                   const values::StreamTrim& trim, References references) {
  std::vector<StreamId> ids;
  std::size_t leading = 0;
  if (references == References::keep) {
    leading = stream.trim(trim);
  } else {
    ids = stream.choose_trimmed(trim, references == References::respect);
    values::StreamReader reader(stream, values::kStreamIdMin, values::kStreamIdMax);
    while (leading < ids.size() && reader.next() && reader.entry().id == ids[leading]) ++leading;
    if (references == References::drop) acknowledge_everywhere(call, stream, ids);
  }
  const std::span<const StreamId> scattered = std::span(ids).subspan(std::min(leading, ids.size()));
  call.is_replayed() ? stream.erase_trimmed(scattered) : void(stream.erase(scattered));
  log_with_ids(call, {"XDEL", call.key().text}, scattered);
  if (leading == 0) return scattered.size();
  if (references != References::keep)
    (void)stream.trim({.by = values::StreamTrim::By::length, .length = stream.size() - leading});
  call.effects().changed(leading);
  call.effects().instead({"XTRIM", call.key().text, "MAXLEN", std::to_string(stream.size())});
  return leading + scattered.size();
}

Result<> xdelex(Call& call) { return delete_by_ids(call, false); }
Result<> xackdel(Call& call) { return delete_by_ids(call, true); }

}  // namespace banyan::streams
