#include "data/persist/rdb_head.h"

#include "base/number.h"
#include "data/persist/rdb_parser.h"
#include "data/persist/rdb_unpacker.h"

namespace banyan::persist {

constexpr std::size_t kHeadBytesMax = 8192;  // more than the fields of any known writer

Result<std::string> read_rdb_start(Files& files, const std::string& path) {
  TRY(const std::unique_ptr<File> file, files.open_read(path));
  std::string bytes(kHeadBytesMax, '\0');
  TRY(std::size_t count, file->read(bytes.data(), bytes.size()));
  Bytes input = Bytes(bytes).substr(0, count);
  if (!input.starts_with(kPackedMagic)) return std::string(input);
  RdbUnpacker unpacker;
  std::string start;
  while (start.size() < kHeadBytesMax && !unpacker.at_end() && count > 0) {
    const Result<Bytes> part = unpacker.next(input);
    if (!part && start.empty()) return std::unexpected(part.error());
    if (!part) break;  // the damage comes later
    start += *part;
    if (!part->empty()) continue;
    TRY(count, file->read(bytes.data(), bytes.size()));
    input = Bytes(bytes).substr(0, count);
  }
  return start;
}

Result<RdbHead> read_rdb_head(Files& files, const std::string& path) {
  TRY(const std::string start, read_rdb_start(files, path));
  Bytes rest = start;
  RdbParser parser;
  RdbHead head;
  std::string id;
  while (true) {
    const Result<const RdbItem*> item = parser.next(rest);
    if (!item && parser.version() == 0) return std::unexpected(item.error());
    if (!item) return head;  // it is the first key that is too long, or broken
    const auto* const aux = std::get_if<RdbAux>(*item);
    if (aux == nullptr && !std::holds_alternative<RdbHeader>(**item)) return head;
    if (aux == nullptr) continue;
    if (aux->key == "ctime") head.created_unix_seconds = parse_int(aux->value);
    if (aux->key == kAuxCutMs) head.cut_ms = parse_int(aux->value);
    if (aux->key == kAuxRepaired) head.is_repaired = true;
    if (aux->key == kAuxStoresMembers) head.stores_members = true;
    if (aux->key == kAuxAncestry) head.ancestry = log::Ancestry::parse(aux->value);
    if (aux->key == kAuxLastWrite) head.last_write = log::Position::parse(aux->value);
    if (aux->key == "repl-id") id = aux->value;
    if (aux->key == "repl-offset")
      head.position = log::Position::parse(id + ':' + std::string(aux->value));
    if (aux->key == kAuxHadAof) head.had_aof = aux->value == "1";
  }
}

}  // namespace banyan::persist
