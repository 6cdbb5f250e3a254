#include "data/persist/saved_indexes.h"

#include "base/number.h"
#include "data/persist/rdb_append.h"
#include "data/persist/redis_indexes.h"
#include "data/persist/valkey_indexes.h"

namespace banyan::persist {
namespace {

constexpr Bytes kAuxIndexes = "search-indexes-", kAuxGraphs = "search-graphs-";
constexpr Bytes kRedisIndexes = "ft_index0", kRedisSpelling = "scdtype00",
                kValkeyIndexes = "Vk-Search";

Result<std::vector<IndexCommand>> read_operands_of_search(const RdbModuleAux& aux,
                                                          ModuleReader& in) {
  constexpr std::uint64_t kBeforeKeys = 1;
  TRY(const std::uint64_t when, in.number());
  const std::string name = module_name(aux.module_id);
  if (name == kRedisIndexes) return read_redis_indexes(in, module_version(aux.module_id));
  if (name == kValkeyIndexes) return read_valkey_indexes(in, module_version(aux.module_id));
  if (when == kBeforeKeys) return {};  // the dictionaries follow the keys
  TRY(const std::uint64_t dictionaries, in.number());
  if (dictionaries != 0) return fail("the dictionaries of FT.DICTADD are not supported");
  return {};
}

}  // namespace

std::string aux_of_indexes(std::uint64_t database) {
  return std::string(kAuxIndexes) + std::to_string(database);
}

std::optional<std::uint64_t> database_of_indexes(Bytes aux) {
  if (!aux.starts_with(kAuxIndexes)) return std::nullopt;
  return parse_unsigned(aux.substr(kAuxIndexes.size()));
}

void append_graph_field(std::string& out, std::uint64_t database, Bytes value) {
  out += static_cast<char>(RdbOpcode::aux);
  append_string(out, std::string(kAuxGraphs) + std::to_string(database), Compression::off);
  append_string(out, value, Compression::off);
}

std::optional<std::uint64_t> database_of_graphs(Bytes aux) {
  if (!aux.starts_with(kAuxGraphs)) return std::nullopt;
  return parse_unsigned(aux.substr(kAuxGraphs.size()));
}

bool is_search_module(Bytes name) {
  return name == kRedisIndexes || name == kRedisSpelling || name == kValkeyIndexes;
}

Result<std::vector<IndexCommand>> read_foreign_indexes(const RdbModuleAux& aux) {
  RdbReader reader(aux.operands);
  ModuleReader in(reader, {});
  TRY(std::vector<IndexCommand> commands, read_operands_of_search(aux, in));
  TRY_DO(in.end());
  return commands;
}

}  // namespace banyan::persist
