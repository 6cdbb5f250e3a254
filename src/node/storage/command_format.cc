#include "node/storage/command_format.h"

#include <algorithm>

#include "data/persist/aof_record.h"
#include "node/search/search_driver.h"
#include "resp/request_writer.h"

namespace banyan::node {

CommandFormat::CommandFormat(Node& node, const RdbWalk::Options& options,
                             const encodings::Division& division, std::string head)
    : division_(division), head_(std::move(head)), json_indexes_(node.search().json_definitions()) {
  for (const std::string& library : options.functions)
    add_command(head_, {"FUNCTION", "LOAD", library});
  for (const auto& [database, encoded] : node.search().catalogs()) {
    select(head_, database);
    add_command(head_, {"PING", encoded});
  }
  if (!options.info.replication) return;
  const auto id = log::ReplicationId::parse(options.info.replication->id);
  const auto offset = log::Offset::from_wire(options.info.replication->offset);
  if (!id || !offset) return;
  tail_.append(persist::kAofHistoryMark).append(id->text()).append("\r\n");
  tail_.append(persist::aof_record_line(*id, *offset, {}));
}

void CommandFormat::add_command(std::string& out, std::initializer_list<Bytes> words) {
  resp::append_command(out, words);
  count(1);
}

void CommandFormat::select(std::string& out, unsigned database) {
  add_command(out, {"SELECT", std::to_string(database)});
}

// An index reads all of a document again after each change, so such a document is not divided.
bool CommandFormat::append(std::string& out, const store::Entry& entry,
                           persist::ValueProgress& progress) {
  const bool is_indexed =
      entry.type() == values::Type::document &&
      std::ranges::any_of(json_indexes_, [&](const auto& it) { return it->covers(entry.key()); });
  persist::CommandForm form{.division = division_, .cuts_commands = true};
  if (is_indexed) form.division.bytes_min = SIZE_MAX;
  const std::uint64_t before = progress.commands;
  const bool is_last = persist::append_as_commands(out, entry, entry.key(), form, progress);
  count(progress.commands - before);
  return is_last;
}

}  // namespace banyan::node
