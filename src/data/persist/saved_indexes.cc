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

Result<std::vector<IndexCommand>> read_dictionaries(ModuleReader& in) {
  std::vector<IndexCommand> commands;
  const auto read_word = [&](std::vector<std::string>& words) -> Result<> {
    TRY(const Bytes text, in.text());
    words.emplace_back(text.substr(0, text.size() - (text.ends_with('\0') ? 1 : 0)));
    return {};
  };
  TRY(std::uint64_t dictionaries, in.number());
  for (; dictionaries > 0; --dictionaries) {
    std::vector<std::string> words{"FT.DICTADD"};
    TRY_DO(read_word(words));
    TRY(std::uint64_t count, in.number());
    for (; count > 0; --count) {
      TRY_DO(read_word(words));
      TRY_DO(in.real());
    }
    if (words.size() > 2) commands.push_back({0, std::move(words)});
  }
  return commands;
}

Result<std::vector<IndexCommand>> read_operands_of_search(const RdbModuleAux& aux,
                                                          ModuleReader& in) {
  constexpr std::uint64_t kBeforeKeys = 1;
  TRY(const std::uint64_t when, in.number());
  const std::string name = module_name(aux.module_id);
  if (name == kRedisIndexes) return read_redis_indexes(in, module_version(aux.module_id));
  if (name == kValkeyIndexes) return read_valkey_indexes(in, module_version(aux.module_id));
  if (when == kBeforeKeys) return {};  // the dictionaries follow the keys
  return read_dictionaries(in);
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

bool is_unused_module(const RdbModuleAux& aux) {
  constexpr Bytes kOfRedisStack[] = {"graphdata", "graphmeta", "GearsType"};
  if (std::ranges::count(kOfRedisStack, module_name(aux.module_id)) == 0) return false;
  RdbReader reader(aux.operands);
  ModuleReader in(reader, {});
  if (!in.number()) return false;  // whether it stands before the keys
  for (RdbReader ahead = reader; ahead.length() != kModuleEnd; ahead = reader)
    if (in.number() != 0) return false;
  return true;
}

Result<std::vector<IndexCommand>> read_foreign_indexes(const RdbModuleAux& aux) {
  RdbReader reader(aux.operands);
  ModuleReader in(reader, {});
  TRY(std::vector<IndexCommand> commands, read_operands_of_search(aux, in));
  TRY_DO(in.end());
  return commands;
}

}  // namespace banyan::persist
